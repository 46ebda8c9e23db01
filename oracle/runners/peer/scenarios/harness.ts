/**
 * Runs the server under test (the subject) among scripted peers. A scenario chooses every message that the server
 * receives, so it can reach any protocol state. The recorder checks the resulting traffic.
 */
import { rmSync } from 'node:fs'
import type { Server, Socket } from 'node:net'
import { connect, createServer } from 'node:net'
import { join } from 'node:path'
import { once } from 'node:events'
import { setTimeout as pause } from 'node:timers/promises'
import { makeDirectorySync } from '../../../../src/host/node/make-directory.js'
import { CURRENT_EPOCH, DRAFT, SUPERBLOCK, VERSION_DIRECTORY } from '../../../../src/storage/files/names.js'
import type { Configuration, ServerId } from '../../../../src/core/configuration.js'
import { renderConfigurationText } from '../../../../src/membership/configuration-text.js'
import { encodeHandshake, encodeNotification } from '../../../../src/wire/election.js'
import type { Address } from '../../../../src/transport/address.js'
import type { Destination, Side } from '../../../traffic/connection.js'
import type { Verdict, Violation } from '../../../verdict.js'
import { all, inconclusive } from '../../../verdict.js'
import { matchFailedRestart } from '../../apache-bugs.js'
import { Recorder } from '../recorder.js'
import { checkDisks, inShell, Member } from '../member.js'
import { ScriptedPeer } from './scripted-peer.js'
import { fillDisk } from './full-disk.js'
import type { Packet } from '../../../../src/server/packet.js'
import { logFile } from '../../../../src/launcher/node/directory.js'
import { HOST, loopbackSpecs } from '../../../../src/launcher/plan.js'
import { ensembleOf } from '../../../../src/operator/folders/server-specs.js'
import { bytesOf, PeerConnection, STEP_TIMEOUT_MS, ScenarioAborted } from './peer-connection.js'
import { ScriptedElection, voteOf } from './election.js'

export interface HarnessOptions {
  readonly directory: string
  /** Three ports per member. */
  readonly ports: readonly number[]
  readonly subjectCommand: (zooCfg: string) => string
  /** Clauses whose violations are already known and do not stop the run. */
  readonly except: readonly string[]
  /** Ends the waits for the server to start or connect. */
  readonly stop?: AbortSignal
}

/** Records packets that one scripted peer sends to another. */
export type PeerLink = (from: ScriptedPeer, ...packets: readonly Packet[]) => void

/** The number of voters and observers in a scenario. */
export interface Membership {
  readonly voters: number
  readonly observers?: number
  /** Whether the server under test is an observer. */
  readonly isSubjectObserver?: true
}

/** The id of the server under test. The peers have higher ids, so they open the election connections and win ties. */
export const SUBJECT: ServerId = 1
/** The timeouts are long, so that the server does not time out during a scenario. */
const SETTINGS = { tickTime: 2000, initLimit: 10, syncLimit: 5, snapCount: 1000 }
const POLL_INTERVAL_MS = 15
const SETTLE_MS = 250
/** The time for which a failing server may keep running after it has closed its connections. */
const EXIT_DELAY_MS = 2000
/** A single failed start may have a transient cause, such as a port that is still in use. */
const RESTART_ATTEMPTS = 2

export class ScenarioHarness {
  readonly recorder: Recorder
  readonly peers: readonly ScriptedPeer[]
  private readonly subject: Member
  private readonly election: ScriptedElection
  private readonly servers = new Map<ServerId, Server>()
  private readonly acceptedSockets = new Map<ServerId, Socket[]>()
  private readonly connections = new Set<PeerConnection>()
  private readonly configuration: Configuration
  private readonly configurationText: string
  /** The election round of the last vote between scripted peers. Each such vote has a new round. */
  private recordedRound = 0n
  /** The first violation found while the scenario runs. */
  private violation: Verdict | undefined
  /** The exit code or signal, if the server under test exited unexpectedly. */
  exitReason: string | undefined
  /** Whether the scenario has filled the disk. A correct server may then exit. */
  isDiskFull = false
  /** Whether the server under test has had a quorum connection, as a leader or as a learner. */
  hasConnected = false

  /** Prepares the subject's directory, the scripted peers and the recorder. Does not start the subject. */
  constructor(
    private readonly options: HarnessOptions,
    { voters, observers = 0, isSubjectObserver }: Membership,
  ) {
    const { directory, ports, except, subjectCommand } = options
    // Servers are numbered from 1. The observers have the highest ids, unless the subject is the observer.
    const isVoter = (id: ServerId): boolean => (isSubjectObserver === true ? id !== SUBJECT : id <= voters)
    const specs = loopbackSpecs(voters + observers, ports, isVoter)
    const [spec, ...others] = specs
    if (spec === undefined) throw new Error('a scenario needs at least one server')
    const configuration = ensembleOf(specs)
    this.configuration = configuration
    this.configurationText = renderConfigurationText(configuration)
    this.peers = others.map(({ id }) => new ScriptedPeer(id))
    this.subject = new Member({
      spec,
      directory,
      configuration,
      settings: SETTINGS,
      command: (zooCfg) => inShell(subjectCommand(zooCfg)),
      onExit: (how) => (this.exitReason ??= how),
    })
    this.recorder = new Recorder({
      configuration,
      except,
      directory,
      onViolation: (verdict) => {
        this.violation ??= verdict
        this.disconnectAll()
      },
    })
    this.election = new ScriptedElection(
      {
        electionPort: this.endpoint(SUBJECT, 'electionPort'),
        addressOf: (id) => this.endpoint(id, 'electionPort'),
        configurationText: this.configurationText,
        open: () => this.recorder.open({ server: SUBJECT, port: 'electionPort' }),
      },
      this.peers,
    )
  }

  private endpoint(server: ServerId, port: Destination['port']): Address {
    return { host: HOST, port: this.configuration.members.find(({ id }) => id === server)?.[port] ?? 0 }
  }

  // --- controlling the server under test

  /** Starts the server and waits for its first election message. Rejects with `ScenarioAborted` if none arrives. */
  async start(): Promise<void> {
    if (!(await this.tryStart())) throw new ScenarioAborted('the server did not start')
  }

  /**
   * Starts the server. Resolves to true at its first election message, or to false on exit, timeout or interruption.
   */
  private async tryStart(): Promise<boolean> {
    const { election, subject } = this
    const before = election.receivedCount
    this.exitReason = undefined
    subject.start()
    for (
      let leftMs = STEP_TIMEOUT_MS;
      leftMs > 0 && subject.isRunning() && !this.isStopped;
      leftMs -= POLL_INTERVAL_MS
    ) {
      if (election.receivedCount > before) return true
      await pause(POLL_INTERVAL_MS)
    }
    return false
  }

  /** Starts the server after a crash. An exit is a violation, but a timeout only ends the scenario. */
  async restart(): Promise<void> {
    for (let attempt = 0; attempt < RESTART_ATTEMPTS && this.violation === undefined; attempt += 1) {
      if (await this.tryStart()) return
      // A server that is still up has timed out rather than exited, so another attempt would not help.
      if (this.subject.isRunning()) break
    }
    if (this.exitReason !== undefined) {
      const violation = failedRestart(this.exitReason, logFile(this.subject.location))
      if (!this.isExcepted(violation)) this.violation ??= { ...violation, ...matchFailedRestart(this.subject.log()) }
    }
    throw new ScenarioAborted('the server did not restart')
  }

  /**
   * Runs `synchronize` while the server cannot replace `currentEpoch`, then kills and restarts the server. The disk is
   * then as a crash just before that write would leave it, regardless of timing. A directory blocks the temporary file,
   * so a server that uses another name for that file is killed after the write instead.
   */
  async restartBeforeEpoch(isSnapshot: boolean, synchronize: () => Promise<void>): Promise<void> {
    // This implementation stores the epoch in its superblock first, but also needs that file to install a snapshot.
    const names = isSnapshot ? [CURRENT_EPOCH] : [CURRENT_EPOCH, SUPERBLOCK]
    const blocking = names.map((name) => join(this.subject.location.dataDirectory, VERSION_DIRECTORY, `${name}.tmp`))
    for (const directory of blocking) makeDirectorySync(directory)
    await synchronize()
    await this.subject.kill()
    for (const directory of blocking) rmSync(directory, { recursive: true, force: true })
    // The server is already down, so `crash` only checks its disk.
    await this.crash()
    await this.restart()
  }

  /** Kills the server and checks the state on its disk. */
  async crash(): Promise<void> {
    await this.subject.killAndInspect(this.recorder, () => this.disconnectAll())
  }

  /** Limits the files that the server writes to `bytes` bytes. */
  fillDisk(bytes: number): void {
    if (!this.subject.isRunning() || !fillDisk(this.subject.pid, bytes))
      throw new ScenarioAborted('cannot simulate a full disk (requires prlimit and a running server)')
    // With its draft, this implementation could store an epoch without writing a byte.
    rmSync(join(this.subject.location.dataDirectory, VERSION_DIRECTORY, DRAFT), { force: true })
    this.isDiskFull = true
  }

  /** Closes all quorum connections. */
  disconnectAll(): void {
    for (const connection of this.connections) connection.close()
    this.connections.clear()
  }

  // --- elections and connections

  /** Makes `voters` vote for `leader` from now on. With `isSettled`, they report that they already follow it. */
  elect(leader: ScriptedPeer | 'subject', voters: readonly ScriptedPeer[] = this.peers, isSettled = false): void {
    this.election.elect({ leader, voters, isSettled })
    // Drop the queued connections to peers that are no longer the chosen leader.
    for (const [id, acceptedSockets] of this.acceptedSockets)
      if (!this.election.isChosen(id)) for (const socket of acceptedSockets.splice(0)) socket.destroy()
  }

  /** Waits for the server under test to connect to the given peer as its learner. */
  async acceptAs(peer: ScriptedPeer): Promise<PeerConnection> {
    const acceptedSockets = await this.listenAs(peer)
    for (let leftMs = STEP_TIMEOUT_MS; leftMs > 0 && this.isRunning; leftMs -= POLL_INTERVAL_MS) {
      const socket = acceptedSockets.shift()
      if (socket !== undefined && !socket.destroyed) return this.connectionOf(socket, peer, 'listener')
      await pause(POLL_INTERVAL_MS)
    }
    throw new ScenarioAborted(`the server did not follow server ${peer.id}`)
  }

  /** Listens on the peer's quorum port, once per peer. Returns the queue to which accepted sockets are added. */
  private async listenAs(peer: ScriptedPeer): Promise<Socket[]> {
    const known = this.acceptedSockets.get(peer.id)
    if (known !== undefined) return known
    const acceptedSockets: Socket[] = []
    this.acceptedSockets.set(peer.id, acceptedSockets)
    const server = createServer({ noDelay: true, pauseOnConnect: true }, (socket) => {
      // A delayed vote can send the server to a former leader, which must refuse the connection.
      if (this.election.isChosen(peer.id)) acceptedSockets.push(socket)
      else socket.destroy()
    })
    this.servers.set(peer.id, server)
    server.listen(this.endpoint(peer.id, 'quorumPort'))
    await once(server, 'listening')
    return acceptedSockets
  }

  /** Connects the given peer to the quorum port of the server under test. */
  async connectAs(peer: ScriptedPeer): Promise<PeerConnection> {
    for (let leftMs = STEP_TIMEOUT_MS; leftMs > 0 && this.isRunning; leftMs -= POLL_INTERVAL_MS) {
      // A peer must not follow a leader before all voters have voted.
      const socket = this.election.isDecided() ? await this.dial() : undefined
      if (socket !== undefined) return this.connectionOf(socket, peer, 'dialler')
      await pause(POLL_INTERVAL_MS)
    }
    throw new ScenarioAborted('the server did not become leader')
  }

  /** Connects to the subject's quorum port. Resolves to undefined if the attempt fails. */
  private dial(): Promise<Socket | undefined> {
    const socket = connect({ ...this.endpoint(SUBJECT, 'quorumPort'), noDelay: true })
    return new Promise((resolve) => {
      socket.once('connect', () => resolve(socket)).once('error', () => resolve(undefined))
    })
  }

  /**
   * Wraps a quorum socket in a recorded connection. `side` is the scripted peer's end: the dialler is the learner, and
   * the listener is the leader.
   */
  private connectionOf(socket: Socket, peer: ScriptedPeer, side: Side): PeerConnection {
    const record = this.recorder.open({ server: side === 'dialler' ? SUBJECT : peer.id, port: 'quorumPort' })
    const context = { self: peer.id, configurationText: this.configurationText }
    const connection = new PeerConnection(socket, side, record, context)
    this.connections.add(connection)
    this.hasConnected = true
    socket.resume()
    return connection
  }

  /** Records a notification to `voter` in which the scripted `leader` votes for itself. */
  recordVote(leader: ScriptedPeer, voter: ScriptedPeer): void {
    const { host, port } = this.endpoint(leader.id, 'electionPort')
    const record = this.recorder.open({ server: voter.id, port: 'electionPort' })
    record('dialler', encodeHandshake({ id: leader.id, addresses: [`${host}:${port}`] }))
    this.recordedRound += 1n
    record('dialler', encodeNotification(voteOf(leader, this.recordedRound), this.configurationText))
  }

  /** Records a quorum connection between two scripted peers. */
  linkPeers(learner: ScriptedPeer, leader: ScriptedPeer): PeerLink {
    const record = this.recorder.open({ server: leader.id, port: 'quorumPort' })
    const { configurationText } = this
    return (from, ...packets) =>
      record(from === learner ? 'dialler' : 'listener', bytesOf(packets, { self: from.id, configurationText }))
  }

  /** Waits long enough for a faulty server to send a premature message. */
  async settle(): Promise<void> {
    await pause(SETTLE_MS)
  }

  // --- shutdown

  /** Gives a server that has stopped responding the time to exit, so that `exitReason` explains why it stopped. */
  async awaitExit(): Promise<void> {
    for (let leftMs = EXIT_DELAY_MS; leftMs > 0 && this.isRunning; leftMs -= POLL_INTERVAL_MS)
      await pause(POLL_INTERVAL_MS)
  }

  /** Whether the server under test has sent any election traffic since it first started. */
  get hasStarted(): boolean {
    return this.election.receivedCount > 0
  }

  private get isStopped(): boolean {
    return this.options.stop?.aborted === true
  }

  /** Whether the server is up and has not violated the protocol yet, and the run has not been interrupted. */
  get isRunning(): boolean {
    return this.subject.isRunning() && this.violation === undefined && !this.isStopped
  }

  /** Kills the server, closes all sockets and returns the verdict. The files stay on disk. */
  async finish(): Promise<Verdict> {
    await this.crash()
    this.election.close()
    for (const server of this.servers.values()) server.close()
    const traffic = this.recorder.end()
    if (traffic.kind === 'Violation') return traffic
    if (this.violation?.kind === 'Violation') return this.violation
    const disks = await this.checkDisks()
    // Most directories are synthetic, so only a violation counts. `crash` has recorded any damage to the real one.
    if (disks.kind !== 'Violation') return traffic
    return this.isExcepted(disks) ? all([traffic, inconclusive(`ignored as requested: ${disks.what}`)]) : disks
  }

  private isExcepted({ clauses: [first = ''] }: Violation): boolean {
    return this.options.except.includes(first)
  }

  /** Compares the server's data directory with directories generated from the scripted peers' state. */
  private checkDisks(): Promise<Verdict> {
    const others = this.peers.flatMap((peer) => {
      const directory = join(this.options.directory, `played.${peer.id}`)
      return peer.writeTo(directory) ? [directory] : []
    })
    // Scenarios script only part of the traffic between peers, so a committed entry may seem to lack a quorum.
    const countsQuorums = false
    return checkDisks([this.subject.location.dataDirectory, ...others], countsQuorums)
  }
}

const failedRestart = (how: string, file: string): Violation => ({
  kind: 'Violation',
  property: 'RESTART',
  clauses: ['RECV-10', 'SYNC-14', 'LIVE-1'],
  what: `Server ${SUBJECT} does not start after a crash. It exited ${RESTART_ATTEMPTS} times without voting (${how}). See its output in ${file}.`,
  instead: ['recovering the history and the epochs from disk, and joining the election'],
  evidence: [],
})
