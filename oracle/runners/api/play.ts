/** Plays one scenario against one server, and writes down what the server does. It compares nothing. */
import { randomBytes } from 'node:crypto'
import { setTimeout as delay } from 'node:timers/promises'
import { fromBigInt, MAX_EPOCH, zxid } from '../../../src/core/zxid.js'
import { OPEN } from '../../../src/service/acl.js'
import type { ConnectRequest, Request } from '../../../src/service/request.js'
import type { Socket } from '../../../src/shell/host/socket.js'
import { differencesIn } from '../../api/causes.js'
import type { Claim, Fields, Scenario, Step, Value } from '../../api/scenario.js'
import { fieldsIn, isList, isTimed, pairsOf, relocate, replaceIn, resultsIn } from '../../api/scenario.js'
import { ROOT_NAME, textIn } from '../../api/scenario.js'
import type { DecodedReply, Entry, Outage, Transcript } from '../../api/transcript.js'
import { statsIn } from '../../api/transcript.js'
import type { Unsolicited } from './connection.js'
import { Connection } from './connection.js'
import type { WaitLimits } from './timekeeper.js'
import { BRIEF_TIMEOUT_MS, LONG_TIMEOUT_MS, Timekeeper } from './timekeeper.js'

export interface Limits extends WaitLimits {
  /** The wait for an event that is already due, or for a closed session to end. */
  readonly overdueMs: number
  /** The wait for a server that has crashed or hangs. */
  readonly returnMs: number
}

/** The wait for duplicate events after a scenario's last reply. */
const SETTLE_MS = 50
/** Limits the cleanup, because a faulty server can list children without end. */
const MAX_CLEANUP_REQUESTS = 1500
/** The number of copies of a repeated request that are in flight together. */
const BATCH_SIZE = 50
const PASSWORD_BYTES = 16
const UNKNOWN_SESSION = 0x0123456789n
/** The steps that the client performs. The others are expectations. */
const ACTIONS: readonly Step['kind'][] = ['connect', 'send', 'cut', 'heartbeat', 'wait']

/** The result of a scenario, or the reason why its setup failed or its timing allows no verdict. */
export type Played =
  | { readonly kind: 'Played'; readonly transcript: Transcript }
  | { readonly kind: 'NoSession' | 'NoRoot' | 'NoVerdict'; readonly reason: string }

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

  /** A separate connection does the setup and the teardown. If it fails too, the whole server has failed. */
  async run(): Promise<Played> {
    const control = new Connection(this.dial(), isTimed(this.scenario) ? { timeoutMs: LONG_TIMEOUT_MS } : {})
    const timekeeper = new Timekeeper(control, this.limits, this.stop)
    try {
      const failure = await this.setUp(control)
      if (failure !== undefined) return failure
      const stopMonitor = isTimed(this.scenario) ? timekeeper.monitor(() => this.createRoot(control)) : undefined
      await this.perform(timekeeper)
      const entries = [...this.entries]
      const reason = timekeeper.obstacle ?? this.excuseFor(entries, timekeeper)
      stopMonitor?.()
      const kind = await this.outageOf(control)
      if (kind === undefined) await this.deleteNodes(control)
      if (kind === undefined && reason !== undefined) return { kind: 'NoVerdict', reason }
      const outage = kind && { outage: { kind, isAttributed: true } }
      return { kind: 'Played', transcript: { scenario: this.scenario, entries, ...outage } }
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

  /** Returns why a timed scenario has no verdict. A stall explains any violation except an overdue deletion. */
  private excuseFor(entries: readonly Entry[], timekeeper: Timekeeper): string | undefined {
    const { scenario } = this
    if (!isTimed(scenario) || entries.some((each) => each.kind === 'Waited' && each.deletion === 'overdue'))
      return undefined
    const hasViolation = differencesIn([{ scenario, entries }]).some(({ kind }) => kind === 'Violation')
    return hasViolation ? timekeeper.findStall([...this.connections.values()]) : timekeeper.doubt
  }

  // --- setup and teardown

  private async setUp(control: Connection): Promise<Played | undefined> {
    for (const connection of [control, this.connect(1, {})]) {
      if (await connection.hasSession(this.limits.responseMs)) continue
      const problem = connection.session === undefined ? 'no response to the handshake' : 'the server refused a session'
      return { kind: 'NoSession', reason: connection.closure ?? problem }
    }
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

  /** Repeats the only request that this server is known to support. Any reply will do. */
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
    const remove = async (path: string): Promise<void> => {
      if ((await call({ op: 'delete', path, version: -1 }))['err'] !== 'NOTEMPTY') return
      const list = () => call({ op: 'getChildren', path, watch: false })
      const { children } = await list()
      const names = isList(children) ? children.map(String) : []
      const known = [...this.created].filter((each) => each.startsWith(`${path}/`)).toReversed()
      for (const child of new Set([...known, ...names.map((name) => `${path}/${name}`)])) await remove(child)
      if ((await call({ op: 'delete', path, version: -1 }))['err'] !== 'NOTEMPTY' || !this.hasAcls()) return
      // An ACL may have prevented the deletion of the children.
      if ((await call({ op: 'setACL', path, acl: OPEN, version: -1 }))['err'] !== 'OK') return
      for (const child of known) await remove(child)
      await call({ op: 'delete', path, version: -1 })
    }
    for (const path of this.created) if (path.lastIndexOf('/') <= 0) await remove(path)
    if (budget > 0) this.created.clear()
  }

  private hasAcls(): boolean {
    const isRestricted = (request: Request): boolean =>
      'acl' in request && JSON.stringify(request.acl) !== JSON.stringify(OPEN)
    return this.scenario.steps.some((step) => step.kind === 'send' && isRestricted(step.request))
  }

  // --- steps

  private async perform(timekeeper: Timekeeper): Promise<void> {
    for (const [index, step] of this.scenario.steps.entries()) if (!(await this.take(step, index, timekeeper))) return
    const watching = this.scenario.steps.filter((step) => step.kind === 'send' && setsWatch(step.request))
    if (watching.length === 0) return
    // The reply to a read follows the events of all earlier changes.
    const barrier: Request = { op: 'exists', path: `/${this.rootName}`, watch: false }
    for (const on of new Set(watching.map((step) => step.on)))
      await this.connections.get(on)?.call(barrier, this.limits.responseMs)
    await delay(SETTLE_MS)
  }

  /** Returns whether the scenario can continue. */
  private async take(step: Step, index: number, timekeeper: Timekeeper): Promise<boolean> {
    const { on } = step
    if (step.kind === 'connect' || step.kind === 'send') this.sentAtMs = performance.now()
    if (step.kind === 'connect') {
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
        if (step.times !== undefined) await this.repeat(connection, this.requestOf(step), step.times - 1)
        connection.send(this.requestOf(step), (reply) => this.noteReply(step, index, reply))
        return true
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
        connection.setHeartbeat(step.request && relocate(step.request, this.rootName))
        return true
      case 'wait':
        return timekeeper.hasTimeFor(connection) && timekeeper.wait(step.timeouts * connection.timeoutMs)
      case 'expiry':
      case 'reaping':
        return this.awaitDeletion(connection, step, index, timekeeper)
    }
  }

  /** Sends copies of a request in batches, so that a slow server responds to each batch in time. */
  private async repeat(connection: Connection, request: Request, count: number): Promise<void> {
    for (let remaining = count; remaining > 0; remaining -= BATCH_SIZE) {
      const size = Math.min(remaining, BATCH_SIZE)
      const calls = Array.from({ length: size }, () => connection.call(request, this.limits.responseMs))
      if ((await Promise.all(calls)).includes(undefined)) return
    }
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

  private requestOf({ request, since }: Extract<Step, { readonly kind: 'send' }>): Request {
    const relocated = relocate(request, this.rootName)
    if (since === undefined || !('relativeZxid' in relocated)) return relocated
    const replies = this.entries.filter((entry) => entry.kind === 'Reply')
    const zxids = replies
      .flatMap(({ fields }) => statsIn(fields))
      .flatMap(({ czxid, mzxid, pzxid }) => [czxid, mzxid, pzxid].map((each) => BigInt(textIn(each))))
      .filter((each) => each > 0n)
    const sorted = [...new Set(zxids)].toSorted((a, b) => Number(a - b))
    return { ...relocated, relativeZxid: fromBigInt(sorted.at(since) ?? replies.at(-1)?.zxid ?? 0n) }
  }

  // --- responses

  /** Replaces the name of the root and the session ids with their symbols. */
  private noteReply(
    { on, request }: Extract<Step, { readonly kind: 'send' }>,
    step: number,
    reply: DecodedReply,
  ): void {
    const isCreating = 'flags' in request || request.op === 'multi'
    for (const { path } of isCreating ? [reply.fields, ...resultsIn(reply.fields)] : [])
      if (typeof path === 'string' && path.includes(this.rootName)) this.created.add(path)
    const ownerOf = (id: Value | undefined): Value => {
      const owner = [...this.connections].find(([, { session }]) => String(session?.sessionId) === id)
      if (id === '0') return 0
      return owner === undefined ? 'unknown-session' : `session-${owner[0]}`
    }
    const withOwner = (fields: Fields): Fields => {
      const { stat, results } = fields
      if (results !== undefined) return { ...fields, results: resultsIn(fields).map(withOwner) }
      if (stat === undefined) return fields
      return { ...fields, stat: { ...fieldsIn(stat), ephemeralOwner: ownerOf(fieldsIn(stat)['ephemeralOwner']) } }
    }
    const fields = withOwner(fieldsIn(replaceIn(reply.fields, this.rootName, ROOT_NAME)))
    this.entries.push({ on, kind: 'Reply', step, ...reply, fields })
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
    await delay(this.limits.overdueMs)
    return true
  }

  private isEventOn(on: number, index: number): boolean {
    const step = this.scenario.steps[index]
    return step?.kind === 'event' && step.on === on
  }

  /** Waits for late events, so that they do not disturb the next steps. */
  private async awaitEvents(connection: Connection, on: number): Promise<void> {
    const due = this.dueEvents.get(on) ?? 0
    await connection.until(() => connection.events >= due, this.limits.overdueMs)
    this.dueEvents.set(on, Math.min(due, connection.events))
  }

  private async awaitDeletion(
    connection: Connection,
    { on, kind, path }: Extract<Step, { readonly kind: 'expiry' | 'reaping' }>,
    step: number,
    timekeeper: Timekeeper,
  ): Promise<boolean> {
    const node = path.replace(ROOT_NAME, this.rootName)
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
    await connection.until(hasSession, this.limits.responseMs)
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
