/** The operator's machine in an ensemble from `zab init`. Its folders are values, and it uses the simulated network. */
import { type Either, left, right } from 'fp-ts/lib/Either.js'
import { rights } from 'fp-ts/lib/ReadonlyArray.js'
import type { MemberRequest } from './member-loop.js'
import type { LiveEnsemble } from '../../../src/operator/members/live-ensemble.js'
import { REPORT_WORD, type Report, reportCodec } from '../../../src/admin/report.js'
import { lineOf } from '../../../src/configuration/server-lines.js'
import type { Member, ServerId } from '../../../src/core/configuration.js'
import type { Network } from '../../../src/host/host.js'
import { configurationFrom } from '../../../src/service/configuration/text.js'
import { readJson } from '../../../src/wire/json.js'
import { shuffle } from '../../world/random.js'
import { ask, Client } from '../clients/clients.js'
import { replaceData } from '../ensemble/damage.js'
import type { Ensemble } from '../ensemble/ensemble.js'
import { ADMIN, memberAt, membershipOf } from '../ensemble/installation.js'
import type { Server } from '../ensemble/server.js'

/** The parts of a server's zoo.cfg that `zab member` maintains. */
export interface Folder {
  readonly members: readonly Member[]
  readonly removed: readonly Member[]
  readonly ensembleId: string | undefined
  /** Only the original folder of a founder lacks `db.autocreate=false`. */
  readonly isOriginal?: true
}

const SURVEY_LIMIT_MS = 2000
const REQUEST_LIMIT_MS = 10_000

export class SimulatedWorkstation {
  readonly folders = new Map<ServerId, Folder>()
  /** The members at the last refresh. */
  private members: readonly Member[]
  private removed: readonly Member[] = []
  /** The highest id that a folder has had. */
  private lastId: ServerId

  constructor(private readonly ensemble: Ensemble) {
    const { id: ensembleId, membership } = ensemble
    const members = ensemble
      .members()
      .map(({ id, machine }) =>
        memberAt(id, membership.voters.includes(id) ? 'participant' : 'observer', machine.node.name),
      )
    for (const { id } of members) this.folders.set(id, { members, removed: [], ensembleId, isOriginal: true })
    this.members = members
    this.lastId = members.length
  }

  /** Asks the hosts that have folders, and then the other members that those list. */
  async survey(network: Network): Promise<readonly Report[]> {
    const askAll = async (hosts: readonly string[]): Promise<readonly Report[]> => {
      const texts = await Promise.all(hosts.map((host) => ask(network, host, REPORT_WORD, SURVEY_LIMIT_MS)))
      return rights(texts.map((text) => readJson(reportCodec, text)))
    }
    const known = hostsOf([...this.folders].flatMap(([own, { members }]) => members.filter(({ id }) => id === own)))
    const first = await askAll(known)
    const listed = first.flatMap(({ configurations: [text = ''] }) => configurationFrom(text)?.members ?? [])
    return [...first, ...(await askAll(hostsOf(listed).filter((host) => !known.includes(host))))]
  }

  /** Each id has its own machine, so the schedule's joiners limit the number of folders. */
  issue(live: LiveEnsemble, leaving: Member | undefined, host: string): Either<string, Member> {
    if (this.lastId === this.ensemble.servers.length) return left('the schedule has too few joiners')
    const newcomer = memberAt((this.lastId += 1), 'observer', host)
    this.folders.set(newcomer.id, {
      members: membersAfter(live, { joining: newcomer, leaving: leaving?.id }),
      removed: leaving === undefined ? this.removed : [...this.removed, leaving],
      ensembleId: live.leader.ensembleId,
    })
    return right(newcomer)
  }

  refresh({ configuration: { members }, leader: { ensembleId } }: LiveEnsemble): void {
    const isMember = (server: ServerId): boolean => members.some(({ id }) => id === server)
    this.removed = [...this.removed, ...this.members.filter(({ id }) => !isMember(id))]
    this.members = members
    for (const id of this.folders.keys())
      if (isMember(id)) this.folders.set(id, { members, removed: this.removed, ensembleId })
    for (const { id } of this.removed) this.folders.delete(id)
  }

  /** Sends the request through any ready server, because a learner can delay it for longer than the leader does. */
  async request(
    network: Network,
    live: LiveEnsemble,
    { joining, leaving }: MemberRequest,
    onSend: () => void,
  ): Promise<Either<string, void>> {
    const { ensemble } = this
    const ready = live.reports.filter(({ problem }) => problem === undefined).map(({ id }) => id)
    const servers = shuffle(ensemble.loop.random, ensemble.select(ready))
    const client = new Client(network, { servers, sessionTimeoutMs: REQUEST_LIMIT_MS })
    const timer = setTimeout(() => client.abandon(), REQUEST_LIMIT_MS)
    await client.request({ op: 'auth', scheme: 'digest', auth: new TextEncoder().encode(ADMIN) })
    const replied = client.request({
      op: 'reconfig',
      joining: joining === undefined ? null : lineOf(joining),
      leaving: leaving === undefined ? null : String(leaving),
      newMembers: null,
      fromConfig: live.configuration.version,
    })
    onSend()
    const reply = await replied
    clearTimeout(timer)
    client.close()
    return reply?.body === undefined ? left(`error ${reply?.error ?? 'unknown'}`) : right(undefined)
  }

  /** Erases a stopped server's data and installs its folder, if it has one. */
  async install(server: Server): Promise<void> {
    const { ensemble } = this
    const folder = this.folders.get(server.id)
    if (folder === undefined) return
    const { ensembleId, isOriginal, members, removed } = folder
    await replaceData(server)
    await ensemble.install(server, {
      ensembleId,
      removed,
      membership: membershipOf(members),
      hosts: ensemble.servers.map((each) => members.find(({ id }) => id === each.id)?.host ?? ''),
      settings: [...ensemble.schedule.settings, ...(isOriginal ? [] : ['db.autocreate=false'])],
    })
  }
}

const hostsOf = (members: readonly Member[]): readonly string[] => [...new Set(members.map(({ host }) => host))]

/** Returns the members that the request would commit. */
export const membersAfter = (
  { configuration }: LiveEnsemble,
  { joining, leaving }: MemberRequest,
): readonly Member[] => [
  ...configuration.members.filter(({ id }) => id !== leaving && id !== joining?.id),
  ...(joining === undefined ? [] : [joining]),
]
