/** Follows the members that the leaders commit, and checks each change. */
import type { Configuration, Member, ServerId } from '../../../src/core/configuration.js'
import * as Zxids from '../../../src/core/zxid.js'
import type { Ensemble } from '../ensemble/ensemble.js'
import { isListed, memberAt, membershipOf } from '../ensemble/installation.js'
import type { HostHooks, HostStep } from '../ensemble/observe.js'

/** Reports a broken promise. `what` continues a sentence whose subject is the command. */
export const reportBreach = ({ log }: Ensemble, what: string): void => log.report('ZAB-MEMBER', `zab member ${what}`)

export type Commit = Pick<Configuration, 'members' | 'version'>

/** As a hook, this keeps `ensemble.membership` at the last commit. */
export class Commits implements HostHooks {
  /** The founders, and then every commit in order. */
  readonly all: Commit[]
  latest: Commit

  constructor(private readonly ensemble: Ensemble) {
    const roleOf = (id: ServerId) => (ensemble.membership.voters.includes(id) ? 'participant' : 'observer')
    const members = ensemble.members().map(({ id, machine }) => memberAt(id, roleOf(id), machine.node.name))
    this.latest = { members, version: Zxids.ZERO }
    this.all = [this.latest]
  }

  /** Returns the servers that have ever been members, each once per commit. */
  get everMembers(): readonly Member[] {
    return this.all.flatMap(({ members }) => members)
  }

  /** Returns the host of a present or former member. */
  hostOf(server: ServerId): string | undefined {
    return this.everMembers.find(({ id }) => id === server)?.host
  }

  /** Records the members of a restored ensemble, which no leader has committed. */
  restart(members: readonly Member[]): void {
    this.all.push((this.latest = { members, version: Zxids.ZERO }))
    this.ensemble.adopt(membershipOf(members))
  }

  beforeEffects({ after, before, id }: HostStep): void {
    const { ensemble } = this
    const { committed } = after.peer.configuration
    if (![before, after].some(({ service }) => service.kind === 'Leader')) return
    if (!Zxids.isAfter(committed.version, this.latest.version)) return
    const next = ensemble.memberships().find((each) => isListed(each, committed))
    if (next === undefined) return reportBreach(ensemble, `has not requested the members that server ${id} commits`)
    const demoted = ensemble.membership.voters.find((voter) => next.observers.includes(voter))
    if (demoted !== undefined) reportBreach(ensemble, `demotes voter ${demoted}`)
    ensemble.membership = next
    this.all.push((this.latest = committed))
  }
}
