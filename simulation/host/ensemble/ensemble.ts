/** The servers of one ensemble, the links between them and the members that its operator knows. */
import type { ServerId } from '../../../src/core/configuration.js'
import type { Links } from '../../world/network/links.js'
import { makeLinks, MAX_DELAY_MS } from '../../world/network/links.js'
import { countTo } from '../../world/options.js'
import { syncLimitMsOf } from '../../world/timeouts.js'
import type { EventLoop } from '../system/event-loop.js'
import type { Installation, Membership } from './installation.js'
import { hostNameOf, install, membersOf, PORTS, zooCfgOf } from './installation.js'
import type { Link } from '../system/link.js'
import { type Hardware, Machine } from '../system/machine.js'
import type { Node, SimulatedNetwork } from '../system/network.js'
import type { HostHooks } from './observe.js'
import type { Recorder } from './run-log.js'
import type { HostSchedule } from '../schedule/schedule.js'
import { STEADY_SLOW_SYNC_MS } from '../schedule/schedule.js'
import type { HostPatch } from './server.js'
import { Server } from './server.js'

export class Ensemble {
  readonly loop: EventLoop
  readonly servers: readonly Server[]
  readonly links: Links
  /** The checkers that watch the servers from inside. Add them before the first server starts. */
  readonly hooks: HostHooks[] = []
  /** True without reconfiguration. */
  readonly isStatic: boolean
  /** True once a server has got other timeouts than those of the installation. */
  hasChangedTimeouts = false
  /** The `ensembleId` in zoo.cfg. */
  id: string | undefined
  membership: Membership
  /** The last membership with which all members have served. */
  servedMembership: Membership | undefined
  /** The memberships that the operator is requesting, in order. Each may take effect at any time. `zab member` appends to it. */
  requested: Membership[] = []

  /** @param domain the suffix of the host names */
  constructor(
    readonly network: SimulatedNetwork,
    readonly schedule: HostSchedule,
    readonly log: Recorder,
    readonly domain: string,
    patch: HostPatch = (host) => host,
  ) {
    const { voters, observers, joiners = 0, syncMicros = 1000, memoryKiB = 1 << 20 } = schedule
    const hardwareOf = (id: ServerId): Hardware => ({
      syncMs: id === schedule.slowDiskOf ? STEADY_SLOW_SYNC_MS : syncMicros / 1000,
      memoryBytes: 1024 * memoryKiB,
      tearsSectors: schedule.tearsSectors === true,
      limits: schedule.limits,
      admitsOnlyMembers: schedule.isGenerated === true,
    })
    this.loop = network.loop
    this.isStatic = zooCfgOf(schedule)['reconfigEnabled'] !== 'true'
    this.id = schedule.lacksId ? undefined : domain
    this.links = makeLinks(this.loop.random)
    this.membership = { voters: countTo(voters), observers: countTo(voters + observers).slice(voters) }
    this.servers = countTo(voters + observers + joiners).map(
      (id) => new Server(id, new Machine(network, hostNameOf(id, domain), hardwareOf(id)), this, patch),
    )
  }

  /** The shortest syncLimit of a member. Every link and disk must suffice for it. */
  get shortestSyncLimitMs(): number {
    return Math.min(...this.members().map(({ timeouts }) => syncLimitMsOf(timeouts)))
  }

  /** Returns the servers with these ids. Unknown ids are ignored, because shrinking can remove a server. */
  select(ids: readonly ServerId[]): readonly Server[] {
    return this.servers.filter(({ id }) => ids.includes(id))
  }

  members(): readonly Server[] {
    return this.select(membersOf(this.membership))
  }

  voters(): readonly Server[] {
    return this.select(this.membership.voters)
  }

  /** Returns whether the servers include a majority of the voters. */
  isQuorum(servers: readonly Server[]): boolean {
    return 2 * this.voters().filter((each) => servers.includes(each)).length > this.membership.voters.length
  }

  /** Returns the memberships that may be in effect. */
  memberships(): readonly Membership[] {
    return [this.membership, ...this.requested]
  }

  /** Returns the servers that the operator may start. Only reconfiguration lets a non-member follow. */
  deployed(): readonly Server[] {
    return this.isStatic ? this.members() : this.servers
  }

  /** Records that a membership has taken effect. */
  adopt(membership: Membership): void {
    this.membership = membership
    this.requested = []
  }

  /** Returns the current host names, in the order of the ids. */
  hosts(): readonly string[] {
    return this.servers.map(({ machine }) => machine.node.name)
  }

  /** Writes a server's configuration, by default with the current members. */
  install({ id, machine }: Server, edits: Partial<Installation> = {}): Promise<void> {
    const { domain, membership, schedule } = this
    return install(machine, { ...schedule, id, ensembleId: this.id, domain, hosts: this.hosts(), membership, ...edits })
  }

  /** Ends the checks inside the servers, which assume that no committed write is given up. */
  endInsideChecks(): void {
    this.hooks.length = 0
    for (const { machine } of this.servers) machine.onChange = () => undefined
  }

  /** Returns the links from and to a server, or by default those between all servers. */
  linksOf(id?: ServerId): readonly Link[] {
    return this.servers.flatMap((from) =>
      this.servers
        .filter((to) => to !== from && (id === undefined || id === from.id || id === to.id))
        .map((to) => from.machine.node.linkTo(to.machine.node)),
    )
  }

  /** The network's `Slowdown`. Faults affect only the links between two servers. */
  readonly slowdown = (fromNode: Node, toNode: Node, port: number): number => {
    if (!this.links.hasFaults()) return 1
    const [from, to] = [fromNode, toNode].map((node) => this.servers.find(({ machine }) => machine.node === node)?.id)
    if (from === undefined || to === undefined) return 1
    const isCut = this.links.isCut(from, to, port === PORTS.election ? 'election' : 'quorum')
    return isCut ? Infinity : this.links.delayMs(from, to) / MAX_DELAY_MS
  }
}
