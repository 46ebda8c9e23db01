/**
 * Checks progress after the last command of a schedule, as TigerBeetle's VOPR does. It heals one quorum, leaves the other
 * servers as they are, and times what the clients of that quorum see. The quorum's disks and links no longer
 * fail, so a deadline depends only on their speed and on the settings.
 */
import type { ClientOperation } from '../../../src/client/protocol.js'
import { defaultTiming } from '../../../src/core/config.js'
import * as Zxids from '../../../src/core/zxid.js'
import { errorCode } from '../../../src/service/error.js'
import { pluralize } from '../../../src/text/quantities.js'
import type { Network } from '../../../src/host/host.js'
import { cutsBetween } from '../../world/network/links.js'
import { syncLimitMsOf } from '../../world/timeouts.js'
import { shuffle } from '../../world/random.js'
import { Client, create, EPHEMERAL } from '../clients/clients.js'
import { checkCounters } from './counters.js'
import { superblockOf } from '../ensemble/damage.js'
import type { Ensemble } from '../ensemble/ensemble.js'
import { POLL_MS } from '../system/event-loop.js'
import { inject, leastBandwidth, restoreNetwork } from '../ensemble/inject.js'
import { PORTS, zooCfgOf } from '../ensemble/installation.js'
import { intervene } from '../operator/operator.js'
import { completeMembers, recoveryLimitMs } from '../ensemble/promises.js'
import { type FinalConditions, MAX_WRITE_BYTES } from '../schedule/schedule.js'
import { showServers, STOPS } from '../schedule/show.js'
import type { Server } from '../ensemble/server.js'
import type { Workload } from '../clients/workload.js'

/** Real firewalls forget a connection after minutes, which would only cost more heartbeats. */
export const FIREWALL_IDLE_MS = 10_000
/** An idle period outlasts a firewall's memory, the longest generated lease, and the rate limits of the election port. */
const IDLE_MS = FIREWALL_IDLE_MS + 3000

/**
 * The most that one server sends to another in that period. It tests two ports twice, may replace an election link, and
 * reports its last commit. Each heartbeat and each transaction causes a few more packets.
 */
const IDLE_TRAFFIC = { connections: 10, packets: 200, packetsPerCause: 8 }

/** A slow fsync takes this share of the shortest syncLimit. That is 3 s with the timeouts of ZooKeeper's sample zoo.cfg. */
const SLOW_SYNC_SHARE = 0.3
/** The share until the failover, if tiny limits apply. Their back-pressure makes heartbeats wait for several fsyncs. */
const THROTTLED_SYNC_SHARE = 1 / 20
/** With this delay, a round trip takes less than a quarter of the shortest generated syncLimit. */
const SLOW_LINK_MS = 30
/** The turns of the event loop and the disk operations other than fsync that accompany a round trip. */
const OVERHEAD_MS = 2

/**
 * The deadlines, in *rounds*. A round is one round trip on the slowest link, and one fsync. A write
 * may wait for a new log and for the superblock, and a new epoch needs four fsyncs per server.
 */
const ROUNDS = { firstBatch: 12, nextBatch: 4, failover: 30 }
/** The waits of a failover: two repeated votes (ELEC-11), finalizeWait, and the reconnects of a follower and a client. */
const ELECTION_MS = 1500
const BURST_REQUESTS = 40
/** A burst of reads of this size fills a socket. */
const VALUE_BYTES = 2000
/** On the narrowest link, these writes take longer than a lease. */
const LARGE_WRITES = 18
/** docs/data-directory.md: "The server records a write within a second of learning that it is committed." */
const RECORD_MS = 1000
const SESSION_TIMEOUT_MS = 40_000

export class FinalPhase {
  /** The servers whose faults have ended. */
  private readonly healed: Server[] = []

  /** @param network the view of the clients' machine */
  constructor(
    private readonly ensemble: Ensemble,
    private readonly network: Network,
    private readonly workload: Workload,
    private readonly conditions: FinalConditions,
  ) {}

  /** Call it only with a quorum of complete voters, or if all members serve. It leaves some servers stopped. */
  async run(): Promise<void> {
    const { ensemble } = this
    this.applyConditions()
    await this.heal(this.chooseQuorum())
    if (ensemble.members().some(({ isServing }) => !isServing))
      ensemble.log.reach('the final phase leaves a member impaired')
    await this.checkService()
    await this.heal(this.unhealedVoters().slice(0, 1))
    await checkCounters(ensemble, this.network, this.healed)
    await this.checkFailover()
    for (const { machine } of ensemble.servers) machine.syncMs = machine.hardware.syncMs
  }

  // --- Healing

  private applyConditions(): void {
    const { conditions, ensemble } = this
    ensemble.loop.hasStalls = false
    restoreNetwork(ensemble)
    // All disks get the same speed, because a leader may drop a follower that lags behind the others (BCAST-8).
    const usualMs = Math.min(...ensemble.servers.map(({ machine }) => machine.syncMs))
    const needsRoom = isThrottled(ensemble) || (conditions.hasNarrowLinks === true && wouldLag(ensemble))
    const share = needsRoom ? THROTTLED_SYNC_SHARE : SLOW_SYNC_SHARE
    for (const { machine } of ensemble.servers)
      machine.syncMs = conditions.hasSlowDisks ? share * ensemble.shortestSyncLimitMs : usualMs
    if (conditions.hasSlowLinks) for (const link of ensemble.linksOf()) link.distanceMs = SLOW_LINK_MS
  }

  /** Returns a bare majority of complete voters, and perhaps some observers. */
  private chooseQuorum(): readonly Server[] {
    const { ensemble } = this
    const complete = completeMembers(ensemble)
    return this.bareQuorumOf(ensemble.isQuorum(complete) ? complete : ensemble.members())
  }

  /** Draws servers until they are a quorum. */
  private bareQuorumOf(servers: readonly Server[]): readonly Server[] {
    const { ensemble } = this
    return shuffle(ensemble.loop.random, servers).filter((_, index, all) => !ensemble.isQuorum(all.slice(0, index)))
  }

  private unhealedVoters(): readonly Server[] {
    return this.ensemble.voters().filter((each) => !this.healed.includes(each))
  }

  private healedLeader(): Server | undefined {
    return this.healed.find(({ state }) => state?.service.kind === 'Leader')
  }

  /** Ends the faults of these servers, and of each voter that can end their epoch. All healed servers must then serve. */
  private async heal(servers: readonly Server[]): Promise<void> {
    const { ensemble, healed, workload } = this
    const { log, loop } = ensemble
    if (servers.length === 0) return
    log.note('essential', `the final phase heals ${showServers(servers.map(({ id }) => id))}`)
    healed.push(...servers)
    this.healLinks()
    for (const server of servers) {
      inject(ensemble, { kind: 'repair', server: server.id })
      await intervene(ensemble, server)
      server.start()
    }
    // A pause ends only by itself, and a fault may cause a timeout after it has ended.
    const isPaused = ({ machine }: Server): boolean => (machine.process?.pausedUntilMs ?? 0) > loop.nowMs
    await loop.waitFor(() => workload.writers === 0 && !ensemble.servers.some(isPaused), Infinity)
    await loop.sleep(detectionMsOf(ensemble.servers))
    const missing = () => this.unhealedVoters().filter((each) => this.canEndEpoch(each))
    const elected = loop.waitFor(() => this.healedLeader() !== undefined || missing().length > 0, Infinity)
    await this.within(recoveryLimitMs(ensemble), 'NO-RECOVERY', 'the election among the healed servers', elected)
    if (missing().length === 0) await workload.expectService(healed)
    await this.heal(missing())
  }

  /** Connects the healed servers, and each server that has any path to one of them. The others remain isolated. */
  private healLinks(): void {
    const { links, servers } = this.ensemble
    const side = new Set(this.healed)
    // The loop also visits the servers that it adds.
    for (const { id } of side)
      for (const other of servers) if (cutsBetween(links, id, other.id).includes(false)) side.add(other)
    for (const from of side) for (const to of side) links.repair(from.id, to.id)
  }

  /** Returns whether the voter leads a healed server, or has a later promise, for which a leader steps down (DISC-2). */
  private canEndEpoch({ id, isEnabled, machine }: Server): boolean {
    const promise = superblockOf(machine.disk)?.acceptedEpoch ?? 0
    return this.healed.some(({ state }) => {
      if (state === undefined || state.service.kind === 'NotServing') return false
      const { service } = state
      return (service.kind !== 'Leader' && service.leader === id) || (isEnabled && promise > service.epoch)
    })
  }

  // --- Deadlines

  private get roundMs(): number {
    const { ensemble, healed } = this
    const distanceMs = Math.max(0, ...ensemble.linksOf().map((link) => link.distanceMs))
    const syncMs = Math.max(...healed.map(({ machine }) => machine.syncMs))
    return 2 * (ensemble.network.latencyMs + distanceMs) + syncMs + OVERHEAD_MS
  }

  /** Reports a violation unless the work ends in time. */
  private within<A>(limitMs: number, clause: string, what: string, work: Promise<A>): Promise<A> {
    const { log, loop } = this.ensemble
    const report = (): void => log.report(clause, `${what} takes more than ${Math.round(limitMs)} ms`)
    return work.finally(loop.schedule(loop.main, limitMs, report))
  }

  /** Times requests to each healed server. An election or a lost lease would close the connections of its clients. */
  private async checkService(): Promise<void> {
    const { conditions, ensemble, healed } = this
    const sessions = await Promise.all(healed.map((server) => this.openSession(server)))
    for (const session of sessions) await this.checkWrites(session, 1, VALUE_BYTES)
    // A leader stops reading from a learner whose waiting requests exceed `queueItems`, so heartbeats would wait too.
    const canForward = ensemble.schedule.limits?.queueItems === undefined
    for (const session of sessions.filter(({ server }) => canForward || server === this.healedLeader()).slice(0, 1)) {
      await this.checkReads(session)
      await this.checkWrites(session, BURST_REQUESTS, 1)
      if (conditions.hasNarrowLinks !== true) continue
      for (const { id } of healed) inject(ensemble, { kind: 'narrowLinks', server: id })
      await this.checkWrites(session, LARGE_WRITES, MAX_WRITE_BYTES, leastBandwidth(ensemble))
      restoreNetwork(ensemble)
    }
    await Promise.all([this.stayIdle(), ...healed.map((server) => this.checkRecord(server))])
    for (const { client } of sessions) {
      client.onChange = () => undefined
      client.close()
    }
  }

  /** Waits, and limits the traffic among the healed servers. Only the holders of locks still cause transactions. */
  private async stayIdle(): Promise<void> {
    const { ensemble, healed } = this
    const { log, loop } = ensemble
    log.note('essential', `the clients are idle for ${IDLE_MS} ms`)
    const countCommits = (): number => healed[0]?.state?.database.lastProcessed.counter ?? 0
    const paths = healed.flatMap((from) =>
      healed.filter((to) => to !== from).map((to) => ({ from, to, link: from.machine.node.linkTo(to.machine.node) })),
    )
    const earlier = paths.map((path) => ({ ...path, accepted: path.link.accepted, packets: path.link.packets }))
    const commits = countCommits()
    await loop.sleep(IDLE_MS)
    const heartbeats = (2 * IDLE_MS) / Math.min(...healed.map(({ timeouts }) => timeouts.tickTimeMs))
    const maxPackets =
      IDLE_TRAFFIC.packets + IDLE_TRAFFIC.packetsPerCause * (heartbeats + Math.abs(countCommits() - commits))
    for (const { accepted, from, link, packets, to } of earlier) {
      const [opened, sent] = [link.accepted - accepted, link.packets - packets]
      const what = `server ${from.id} opens ${opened} connections and sends ${sent} packets to server ${to.id}`
      if (opened > IDLE_TRAFFIC.connections || sent > maxPackets)
        log.report('DISRUPTION', `${what} in an idle period of ${IDLE_MS} ms`)
    }
  }

  private async openSession(server: Server): Promise<Session> {
    const { ensemble, network } = this
    const timeouts = { sessionTimeoutMs: SESSION_TIMEOUT_MS, connectTimeoutMs: SESSION_TIMEOUT_MS }
    const client = new Client(network, { servers: [server], ...timeouts })
    const path = `/final${server.id}`
    client.onChange = () => {
      if (client.state !== 'connected')
        ensemble.log.report('DISRUPTION', `server ${server.id} disconnects a client, although its quorum is healthy`)
    }
    const created = client.request(create(path, undefined, EPHEMERAL))
    await this.within(recoveryLimitMs(ensemble), 'NO-RECOVERY', `a new session on server ${server.id}`, created)
    return { client, path, server }
  }

  /** Sends the writes at once. Each may cross three narrow links in turn: as a request, a proposal and an INFORM. */
  private async checkWrites(session: Session, count: number, bytes: number, bytesPerSecond = Infinity): Promise<void> {
    const { ensemble } = this
    const { client, path, server } = session
    const what = `writing ${pluralize(count, 'value')} of ${pluralize(bytes, 'byte')} through server ${server.id}`
    ensemble.log.note('helpful', what)
    const write: ClientOperation = { op: 'setData', path, data: new Uint8Array(bytes).fill(1), version: -1 }
    const transferMs = (1000 * count * bytes) / bytesPerSecond
    const batches = bytes > 1 ? count : batchesOf(ensemble, count)
    // The fourth transfer is a margin.
    const limitMs = (ROUNDS.firstBatch + ROUNDS.nextBatch * (batches - 1)) * this.roundMs + 4 * transferMs
    await this.checkRequests(client, write, count, limitMs, what)
  }

  /** Times a burst of reads. Each may take one round, because a server with a full backlog waits for its disk. */
  private checkReads({ client, path, server }: Session): Promise<void> {
    const what = `reading ${BURST_REQUESTS} values from server ${server.id}`
    const limitMs = BURST_REQUESTS * this.roundMs
    return this.checkRequests(client, { op: 'getData', path, watch: false }, BURST_REQUESTS, limitMs, what)
  }

  private async checkRequests(client: Client, request: ClientOperation, count: number, limitMs: number, what: string) {
    const replies = Promise.all(Array.from({ length: count }, () => client.request(request)))
    for (const reply of await this.within(limitMs, 'SLOW-REQUESTS', what, replies))
      if (reply?.error !== errorCode.OK) this.ensemble.log.report('DISRUPTION', `${what} fails`)
  }

  /** Checks that the superblock records the last commit in time. Until then, recovery would not notice its loss. */
  private async checkRecord({ id, machine, state }: Server): Promise<void> {
    const applied = state?.database.lastProcessed ?? Zxids.ZERO
    const isRecorded = (): boolean => !Zxids.isBefore(superblockOf(machine.disk)?.committed ?? Zxids.ZERO, applied)
    const what = `recording the commit of ${Zxids.show(applied)} on server ${id}`
    const limitMs = RECORD_MS + POLL_MS + ROUNDS.firstBatch * this.roundMs
    await this.within(limitMs, 'RECV-15', what, this.ensemble.loop.waitFor(isRecorded, Infinity))
  }

  /** Stops the leader, and leaves a bare quorum. An extra voter could win despite its fault, or split the vote. */
  private async checkFailover(): Promise<void> {
    const { conditions, ensemble, healed, workload } = this
    const voters = ensemble.voters()
    const leader = this.healedLeader()
    const service = leader?.state?.service
    // The voters' reports keep the election links busy, but a firewall that restarts forgets those too.
    for (const link of ensemble.linksOf())
      if (link.idleLimitMs < Infinity) link.clearedAtMs.set(PORTS.election, ensemble.loop.nowMs)
    // Healing has used the election links. Their rate limits must end again, as they do before a real failure.
    await this.stayIdle()
    if (leader === undefined || leader.state?.service !== service) {
      ensemble.log.report('DISRUPTION', 'the healed servers have lost their leader')
      return
    }
    const survivors = this.bareQuorumOf(voters.filter((each) => healed.includes(each) && each !== leader))
    // One or two voters survive no failure.
    if (!ensemble.isQuorum(survivors)) return
    const { stop: how = 'kill' } = conditions
    const ids = showServers(survivors.map(({ id }) => id))
    ensemble.log.note('essential', `${STOPS[how]} leader ${leader.id}, and leave only ${ids} to vote`)
    if (conditions.hasSlowDisks)
      for (const { machine } of survivors) machine.syncMs = SLOW_SYNC_SHARE * ensemble.shortestSyncLimitMs
    if (conditions.lacksDns) inject(ensemble, { kind: 'failDns' })
    for (const each of voters) if (each !== leader && !survivors.includes(each)) each.stop('kill')
    leader.stop(how === 'signal' ? undefined : how)
    const detectionMs = how === 'powerCut' ? detectionMsOf(survivors) : 0
    const limitMs = detectionMs + ELECTION_MS + ROUNDS.failover * this.roundMs
    const recovered = ensemble.loop
      .waitFor(() => !leader.isRunning, Infinity)
      .then(() => workload.expectService(survivors))
    await this.within(limitMs, 'SLOW-FAILOVER', `the failover to ${ids}`, recovered)
    ensemble.log.reach('a failover is timed')
  }
}

interface Session {
  readonly server: Server
  readonly client: Client
  readonly path: string
}

/** Returns the time after which each of these servers has noticed a silent peer. */
const detectionMsOf = (servers: readonly Server[]): number =>
  Math.max(...servers.map(({ timeouts }) => syncLimitMsOf(timeouts) + timeouts.tickTimeMs))

const isThrottled = ({ schedule }: Ensemble): boolean =>
  zooCfgOf(schedule)['globalOutstandingLimit'] !== undefined || schedule.limits !== undefined

/**
 * Returns whether a follower with the slowest disk could exceed the timeout for an ACK behind a full link. A proposal waits
 * for that link, for the running fsync and for its own. BCAST-8.1 then makes the leader disconnect the follower. With a
 * short syncLimit, that timeout spans many fsyncs.
 */
const wouldLag = (ensemble: Ensemble): boolean => ensemble.shortestSyncLimitMs >= defaultTiming.minAckTimeoutMs

/** Returns the number of batches into which the settings may split a burst. Each snapshot starts a new log. */
const batchesOf = (ensemble: Ensemble, count: number): number => {
  const { snapCount = Infinity } = zooCfgOf(ensemble.schedule)
  return isThrottled(ensemble) ? count : 1 + Math.ceil((2 * count) / Number(snapCount))
}
