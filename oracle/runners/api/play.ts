/** Plays one scenario against one server, and writes down what the server does. */
import { randomBytes } from 'node:crypto'
import { setTimeout as delay } from 'node:timers/promises'
import { fromBigInt, MAX_EPOCH, zxid } from '../../../src/core/zxid.js'
import { OPEN } from '../../../src/service/acl.js'
import { watchedParentOf } from '../../../src/service/path.js'
import type { ConnectRequest, Request } from '../../../src/service/request.js'
import type { Socket } from '../../../src/host/socket.js'
import { differencesIn } from '../../api/causes.js'
import type { Claim, Fields, Scenario, ScenarioStep } from '../../api/scenario.js'
import { fieldsIn, isList, isTimed, LOGINS, mapPaths, mapStats, mapTexts, pairsOf } from '../../api/scenario.js'
import { resultsIn, ROOT_NAME, textIn } from '../../api/scenario.js'
import { traitsOf } from '../../api/traits.js'
import type { DecodedReply, Entry, Outage, Transcript } from '../../api/transcript.js'
import { statsIn } from '../../api/transcript.js'
import type { Unsolicited } from './connection.js'
import { Connection } from './connection.js'
import type { WaitLimits } from './timekeeper.js'
import { BRIEF_TIMEOUT_MS, exclusionOf, LONG_TIMEOUT_MS, seconds, Timekeeper } from './timekeeper.js'

export interface Limits extends WaitLimits {
  /** The wait for an event that is already due. */
  readonly eventMs: number
  /** The wait for a server that has crashed or hangs. */
  readonly returnMs: number
}

/** The wait for duplicate events after a scenario's last reply. */
const SETTLE_MS = 50
/** The wait for the end of a session whose closeSession got no reply. */
const CLOSING_MS = 1000
const DISCONNECT_MS = 5000
/** Limits the cleanup, because a faulty server can list children without end. */
const MAX_CLEANUP_REQUESTS = 1500
/** The number of copies of a repeated request that are in flight together. */
const MAX_COPIES = 50
const PASSWORD_BYTES = 16
const UNKNOWN_SESSION = 0x0123456789n
/** The steps that the client performs. The others are expectations. */
const ACTIONS: readonly ScenarioStep['kind'][] = ['connect', 'send', 'cut', 'heartbeat', 'wait']

/** No delay explains these differences. The wait for an overdue deletion does not count the stalls. */
const TIMELESS = /^(?:reply|frame)\.|\/(?:overdue|session-survives)$/

type SendStep = Extract<ScenarioStep, { readonly kind: 'send' }>

export type Played =
  /** `doubt` says why the transcript supports no verdict, as a clause that follows "because". */
  | { readonly kind: 'Played'; readonly transcript: Transcript; readonly doubt: string | undefined }
  /** The scenario did not start. */
  | { readonly kind: 'NoSession' | 'NoRoot' | 'Excluded'; readonly reason: string }

export class Play {
  /** When the latest request or handshake was sent. */
  sentAtMs = 0
  private readonly rootName = `zab-conform-${randomBytes(6).toString('hex')}`
  private readonly entries: Entry[] = []
  private readonly connections = new Map<number, Connection>()
  /** The number of events that each connection should have received. */
  private readonly dueEvents = new Map<number, number>()
  /** The nodes that the cleanup must delete. A faulty server may create nodes outside the root. */
  private readonly created = new Set<string>()
  /** The name that the server gave to each node of the scenario. Sequence numbers may differ. */
  private readonly names = new Map<string, string>()
  /** The longest time for which a session had no connection. */
  private longestAbsenceMs = 0
  private readonly pairs: ReadonlyMap<number, number>

  constructor(
    private readonly scenario: Scenario,
    /** Connects to the scenario's server, or to another one. */
    private readonly dial: (isElsewhere?: boolean) => Socket,
    private readonly limits: Limits,
    private readonly stop?: AbortSignal,
  ) {
    this.pairs = pairsOf(scenario.steps)
  }

  /**
   * Plays the scenario. A control connection does the setup and teardown. If it fails too, the whole server has failed.
   */
  async run(): Promise<Played> {
    const control = new Connection(this.dial(), isTimed(this.scenario) ? { timeoutMs: LONG_TIMEOUT_MS } : {})
    const timekeeper = new Timekeeper(control, this.limits, this.stop)
    try {
      const failure = await this.setUp(control)
      if (failure !== undefined) return failure
      const stopMonitor = timekeeper.monitor(() => this.createRoot(control))
      await this.perform(timekeeper)
      const entries = [...this.entries]
      const kind = await this.outageOf(control)
      const transcript = { scenario: this.scenario, entries, ...(kind && { outage: { kind, isAttributed: true } }) }
      const doubt = this.doubtAbout(transcript, timekeeper)
      stopMonitor()
      if (kind === undefined) await this.deleteNodes(control)
      return { kind: 'Played', transcript, doubt }
    } finally {
      await Promise.all([control, ...this.connections.values()].map((connection) => connection.end()))
    }
  }

  /** Deletes the nodes that an outage has left behind. */
  async cleanUp(): Promise<void> {
    if (this.created.size === 0) return
    const control = new Connection(this.dial())
    if (await control.hasSession(this.limits.responseMs)) await this.deleteNodes(control)
    await control.end()
  }

  /**
   * Returns why the transcript supports no verdict, if so: the scenario did not finish, or a delay explains its
   * failure.
   */
  private doubtAbout(transcript: Transcript, timekeeper: Timekeeper): string | undefined {
    const { scenario, entries, outage } = transcript
    const stallMs = timekeeper.stallMs([...this.connections.values()])
    const delayMs = Math.max(stallMs, this.longestAbsenceMs)
    const hasWaited =
      isTimed(scenario) ||
      outage !== undefined ||
      entries.some(({ kind }) => kind === 'NoResponse' || kind === 'StillOpen')
    const mayHaveExpired = !isTimed(scenario) && 2 * delayMs > (this.connections.get(1)?.timeoutMs ?? 0)
    if (this.stop?.aborted === true) return 'the run was stopped'
    if (timekeeper.obstacle !== undefined && outage === undefined) return timekeeper.obstacle
    const isDelayed = mayHaveExpired || (hasWaited && stallMs > 0)
    if (!isDelayed && timekeeper.doubt === undefined) return undefined
    const ids = differencesIn([transcript]).flatMap(({ id, kind }) => (kind === 'Violation' ? [id] : []))
    if (ids.length === 0) return timekeeper.doubt
    if (!isDelayed || ids.some((id) => TIMELESS.test(id))) return undefined
    return `a delay of ${seconds(delayMs)} can explain its failure (${ids.join(', ')}). Reduce the load`
  }

  // --- setup and teardown

  private async setUp(control: Connection): Promise<Played | undefined> {
    const brief = isTimed(this.scenario) ? this.connect(0, { timeoutMs: BRIEF_TIMEOUT_MS }) : undefined
    for (const connection of [control, this.connect(1, {}), brief ?? control]) {
      if (await connection.hasSession(this.limits.responseMs)) continue
      const problem = connection.session === undefined ? 'no response to the handshake' : 'the server refused a session'
      return { kind: 'NoSession', reason: connection.closure ?? problem }
    }
    await brief?.end()
    const reason = brief && exclusionOf(this.scenario, brief.timeoutMs, this.limits)
    if (reason !== undefined) return { kind: 'Excluded', reason }
    this.created.add(`/${this.rootName}`)
    const err = (await this.createRoot(control))?.fields['err']
    if (err === 'OK') return undefined
    if (err === undefined) return { kind: 'NoSession', reason: `no reply to create: ${control.closure ?? 'timeout'}` }
    this.created.clear()
    return { kind: 'NoRoot', reason: `the server refuses to create a top-level node: ${textIn(err)}` }
  }

  private createRoot(control: Connection): Promise<DecodedReply | undefined> {
    const request: Request = { op: 'create', path: `/${this.rootName}`, data: null, acl: OPEN, flags: 0 }
    return control.call(request, this.limits.responseMs)
  }

  /** Tests whether the server still responds, with the only request that it is known to support. Any reply will do. */
  private async outageOf(control: Connection): Promise<Outage['kind'] | undefined> {
    if ((await this.createRoot(control)) !== undefined) return undefined
    return control.isOpen ? 'hang' : 'crash'
  }

  /** Deletes what it can, and ignores failures. */
  private async deleteNodes(control: Connection): Promise<void> {
    let budget = MAX_CLEANUP_REQUESTS
    const call = async (request: Request): Promise<Fields> => {
      const reply = budget-- > 0 ? await control.call(request, this.limits.responseMs) : undefined
      if (reply === undefined) budget = 0
      return reply?.fields ?? {}
    }
    const logins = traitsOf(this.scenario.steps).includes('auth') ? [...LOGINS] : []
    const remove = async (path: string): Promise<void> => {
      const attempt = async (): Promise<unknown> => (await call({ op: 'delete', path, version: -1 }))['err']
      let err = await attempt()
      // The parent's ACL may need an identity, or may only allow its own replacement.
      if (err === 'NOAUTH' && path.lastIndexOf('/') > 0) {
        for (const login of logins.splice(0)) await call(login)
        await call({ op: 'setACL', path: watchedParentOf(path), acl: OPEN, version: -1 })
        err = await attempt()
      }
      if (err !== 'NOTEMPTY') return
      const { children } = await call({ op: 'getChildren', path, watch: false })
      const known = [...this.created].filter((each) => watchedParentOf(each) === path)
      const listed = isList(children) ? children.map((name) => `${path}/${textIn(name)}`) : []
      for (const child of new Set([...known, ...listed])) await remove(child)
      await attempt()
    }
    for (const path of this.created) if (path.lastIndexOf('/') <= 0) await remove(path)
    if (budget > 0) this.created.clear()
  }

  // --- steps

  private async perform(timekeeper: Timekeeper): Promise<void> {
    for (const [index, step] of this.scenario.steps.entries()) if (!(await this.take(step, index, timekeeper))) return
    const watching = this.scenario.steps.filter((step) => step.kind === 'send' && setsWatch(step.request))
    if (watching.length === 0) return
    // The reply to a read follows the events of all earlier changes.
    const barrier: Request = { op: 'exists', path: `/${this.rootName}`, watch: false }
    for (const [on, connection] of this.connections) {
      if (!watching.some((step) => step.on === on) || this.hasClosedSession(on)) continue
      const reply = await connection.call(barrier, this.limits.responseMs)
      if (reply === undefined && connection.isOpen) timekeeper.obstacle = 'its last read got no response'
    }
    await delay(Math.min(SETTLE_MS, this.limits.eventMs))
  }

  private hasClosedSession(on: number): boolean {
    return this.scenario.steps.some(
      (step) => step.on === on && step.kind === 'send' && step.request.op === 'closeSession',
    )
  }

  /** Returns whether the scenario can continue. */
  private async take(step: ScenarioStep, index: number, timekeeper: Timekeeper): Promise<boolean> {
    if (this.stop?.aborted === true) return false
    const { on } = step
    if (step.kind === 'connect' || step.kind === 'send') this.sentAtMs = performance.now()
    if (step.kind === 'connect') {
      const previous = typeof step.claim === 'number' ? this.connections.get(step.claim) : undefined
      this.longestAbsenceMs = Math.max(this.longestAbsenceMs, this.sentAtMs - (previous?.lastSentMs ?? Infinity))
      const timeout = step.isBrief === true && { timeoutMs: BRIEF_TIMEOUT_MS }
      this.connect(on, { ...this.claimOf(step.claim), ...timeout }, step.isElsewhere)
    }
    const connection = this.connections.get(on)
    if (connection === undefined) throw new Error(`${this.scenario.name}: connection ${on} is not open`)
    if (ACTIONS.includes(step.kind)) this.entries.push({ on, kind: 'Sent', step: index })
    switch (step.kind) {
      case 'connect':
        return true
      case 'send':
        return this.send(connection, step, index)
      case 'session':
        return (await this.awaitSession(connection, on, this.pairs.get(index) ?? index)) === step.session
      case 'reply':
        return this.awaitReply(connection, on, this.pairs.get(index) ?? index)
      case 'event':
        this.dueEvents.set(on, (this.dueEvents.get(on) ?? 0) + 1)
        if (connection.isIdle && !this.isEventOn(on, index + 1)) await this.awaitEvents(connection, on)
        return true
      case 'end':
        return this.awaitEnd(connection, on, index)
      case 'cut':
        connection.close()
        return true
      case 'heartbeat':
        connection.setHeartbeat(step.request && mapPaths(step.request, this.locate))
        return true
      case 'wait':
        return timekeeper.wait(step.timeouts * connection.timeoutMs)
      case 'expiry':
      case 'reaping':
        return this.awaitDeletion(connection, step, index, timekeeper)
    }
  }

  /** Sends a request, or its copies. The first failure stands for all of them, or else the last reply. */
  private async send(connection: Connection, step: SendStep, index: number): Promise<boolean> {
    const { times = 1 } = step
    const request = this.requestOf(step)
    const replies: DecodedReply[] = []
    const onReply = (reply: DecodedReply): void => {
      if (replies.push(reply) === times)
        this.noteReply(step, index, replies.find(({ fields }) => fields['err'] !== 'OK') ?? reply)
    }
    for (let sent = 0; sent < Math.min(times, MAX_COPIES); sent++) connection.send(request, onReply)
    // Each reply has its own time limit, so a slow server finishes too. The reply step waits for the last one.
    for (let count = 1; count < times && this.stop?.aborted !== true; count++) {
      await connection.until(() => replies.length >= count, this.limits.responseMs)
      if (replies.length < count) {
        this.noteNoResponse(connection, step.on, index)
        return false
      }
      if (count + MAX_COPIES <= times) connection.send(request, onReply)
    }
    return true
  }

  private connect(on: number, claim: Partial<ConnectRequest>, isElsewhere = false): Connection {
    const note = (frame: Unsolicited): void => {
      const path = frame.kind === 'Event' && { path: frame.path.split(this.rootName).join(ROOT_NAME) }
      this.entries.push({ on, ...frame, ...path })
    }
    const connection = new Connection(this.dial(isElsewhere), claim, note)
    this.connections.set(on, connection)
    return connection
  }

  private claimOf(claim: Claim): Partial<ConnectRequest> {
    if (claim === 'ahead') return { lastZxidSeen: zxid(MAX_EPOCH, 0) }
    if (claim === 'unknown') return { sessionId: UNKNOWN_SESSION }
    if (claim === 'blank') return { ...this.claimOf(1), password: new Uint8Array(PASSWORD_BYTES) }
    if (claim === 'forged') {
      // Only the last byte is wrong, so the server must compare all of them.
      const { password: real, ...session } = this.claimOf(1)
      const forge = (_: number, index: number): number => (real?.[index] ?? 0) + (index === PASSWORD_BYTES - 1 ? 1 : 0)
      return { ...session, password: new Uint8Array(PASSWORD_BYTES).map(forge) }
    }
    const session = claim === 'new' ? undefined : this.connections.get(claim)?.session
    return session === undefined ? {} : { sessionId: session.sessionId, password: session.password }
  }

  /** Returns the server's name for a path of the scenario. */
  private readonly locate = (path: string): string => {
    const [sequential = ''] = /^.*\d{10}(?=\/|$)/.exec(path) ?? []
    return ((this.names.get(sequential) ?? sequential) + path.slice(sequential.length)).replace(
      ROOT_NAME,
      this.rootName,
    )
  }

  private requestOf({ on, request, since }: SendStep): Request {
    const relocated = mapPaths(request, this.locate)
    if (since === undefined || !('relativeZxid' in relocated)) return relocated
    const replies = this.entries.filter((entry) => entry.kind === 'Reply')
    if (since === 'cut') {
      const previous = this.scenario.steps
        .filter((step) => step.kind === 'connect')
        .find((step) => step.on === on)?.claim
      return { ...relocated, relativeZxid: fromBigInt(replies.findLast((reply) => reply.on === previous)?.zxid ?? 0n) }
    }
    const zxids = replies
      .flatMap(({ fields }) => statsIn(fields))
      .flatMap(({ czxid, mzxid, pzxid }) => [czxid, mzxid, pzxid].map((each) => BigInt(textIn(each))))
      .filter((each) => each > 0n)
    const sorted = [...new Set(zxids)].toSorted((a, b) => Number(a - b))
    return { ...relocated, relativeZxid: fromBigInt(sorted.at(since) ?? replies.at(-1)?.zxid ?? 0n) }
  }

  // --- responses

  /** Replaces the name of the root and the session ids with their symbols. */
  private noteReply({ on, request }: SendStep, step: number, reply: DecodedReply): void {
    if ('flags' in request || request.op === 'multi') this.noteCreations(step, reply.fields)
    const withOwner = (stat: Fields): Fields => {
      if (stat['ephemeralOwner'] === '0') return { ...stat, ephemeralOwner: 0 }
      const owner = [...this.connections].find(
        ([, { session }]) => String(session?.sessionId) === stat['ephemeralOwner'],
      )
      return { ...stat, ephemeralOwner: owner === undefined ? 'unknown-session' : `session-${owner[0]}` }
    }
    const fields = mapStats(
      fieldsIn(mapTexts(reply.fields, (text) => text.split(this.rootName).join(ROOT_NAME))),
      withOwner,
    )
    this.entries.push({ on, kind: 'Reply', step, ...reply, fields })
  }

  private noteCreations(step: number, reply: Fields): void {
    const pathsIn = (fields: Fields): readonly string[] =>
      [fields, ...resultsIn(fields)].map(({ path }) => textIn(path))
    const expected = this.scenario.steps.find((_, index) => this.pairs.get(index) === step)
    for (const [index, path] of pathsIn(reply).entries()) {
      if (!path.includes(this.rootName)) continue
      this.created.add(path)
      const name = expected?.kind === 'reply' ? pathsIn(expected.reply)[index] : undefined
      if (name) this.names.set(name, path)
    }
  }

  private noteNoResponse(connection: Connection, on: number, step: number): void {
    this.entries.push({ on, kind: 'NoResponse', step, reason: connection.isOpen ? 'timeout' : 'closed' })
  }

  /** Returns the kind of session that the server granted in response to a connect step. */
  private async awaitSession(connection: Connection, on: number, step: number): Promise<string | undefined> {
    const isGranted = await connection.hasSession(this.limits.responseMs)
    const { session: response } = connection
    if (response === undefined) {
      this.noteNoResponse(connection, on, step)
      return undefined
    }
    const connect = this.scenario.steps[step]
    const requested = connect?.kind === 'connect' ? this.claimOf(connect.claim).sessionId : undefined
    const resumed = response.sessionId === requested ? 'resumed' : 'other'
    const granted = requested === undefined ? 'new' : resumed
    const session = isGranted ? granted : 'refused'
    this.entries.push({ on, kind: 'Session', step, session, isShort: response.readOnly === undefined })
    return session
  }

  private async awaitReply(connection: Connection, on: number, step: number): Promise<boolean> {
    const sent = this.scenario.steps[step]
    const isClosing = sent?.kind === 'send' && sent.request.op === 'closeSession'
    const hasReply = (): boolean => this.entries.some((entry) => entry.kind === 'Reply' && entry.step === step)
    await connection.until(hasReply, this.limits.responseMs)
    if (hasReply()) {
      if (connection.isIdle) await this.awaitEvents(connection, on)
      return true
    }
    this.noteNoResponse(connection, on, step)
    if (!isClosing) return false
    connection.close()
    await delay(CLOSING_MS)
    return true
  }

  private isEventOn(on: number, index: number): boolean {
    const step = this.scenario.steps[index]
    return step?.kind === 'event' && step.on === on
  }

  /** Waits for late events, so that they do not disturb the next steps. */
  private async awaitEvents(connection: Connection, on: number): Promise<void> {
    const due = this.dueEvents.get(on) ?? 0
    if (this.limits.eventMs > 0) await connection.until(() => connection.events >= due, this.limits.eventMs)
    this.dueEvents.set(on, Math.min(due, connection.events))
  }

  private async awaitDeletion(
    connection: Connection,
    { on, kind, path }: Extract<ScenarioStep, { readonly kind: 'expiry' | 'reaping' }>,
    step: number,
    timekeeper: Timekeeper,
  ): Promise<boolean> {
    const node = this.locate(path)
    const write: Request = { op: 'setData', path: `/${this.rootName}`, data: null, version: -1 }
    const deletion = await (kind === 'expiry'
      ? timekeeper.awaitExpiry(connection, node, write)
      : timekeeper.awaitReaping(node))
    if (deletion !== undefined) this.entries.push({ on, kind: 'Waited', step, deletion })
    return deletion === 'in-time'
  }

  private async awaitEnd(connection: Connection, on: number, step: number): Promise<boolean> {
    const isHandshake = this.scenario.steps[step - 1]?.kind === 'connect'
    const hasSession = (): boolean => isHandshake && connection.session !== undefined
    // After a response, an open connection is harmless, so the wait can be short.
    const isOptional = !isHandshake && this.scenario.steps[step - 1]?.on === on
    await connection.until(hasSession, isOptional ? DISCONNECT_MS : this.limits.responseMs)
    if (hasSession()) await this.awaitSession(connection, on, step - 1)
    else if (connection.isOpen) {
      this.entries.push({ on, kind: 'StillOpen', step })
      connection.close()
    }
    return true
  }
}

const setsWatch = (request: Request): boolean =>
  ('watch' in request && request.watch) || request.op === 'addWatch' || 'relativeZxid' in request
