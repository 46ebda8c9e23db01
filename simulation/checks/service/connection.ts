/**
 * Checks the responses, watch events and audit entries of one client connection.
 *
 * `replica` is the model of the database, which predicts each response. `ids` are the authenticated identities.
 */
import * as Zxids from '../../../src/core/zxid.js'
import type { AuditEntry, ServerEffect } from '../../../src/server/effect.js'
import { type Id, SUPER } from '../../../src/service/acl.js'
import type { ReadRequest, Request } from '../../../src/service/request.js'
import type { Reply } from '../../../src/service/response.js'
import type { SessionId } from '../../../src/service/session.js'
import type { Result } from '../../../model/sequential/result.js'
import { resultOf } from '../../world/clients/result.js'
import { digestIdOf, SUPER_CREDENTIAL } from '../../world/service-profile.js'
import type { ModelReplica, ReceivedRequest } from './replica.js'
import { changesOf, errorOf } from './replica.js'
import type { ObservedStep } from '../step.js'
import { expectEqual } from '../step.js'
import { WatchModel } from './watches.js'
import { SASL_CHALLENGE, SASL_SUPER_USER, saslTokens } from '../../world/sasl-logins.js'

const OK: Result = { error: 'OK' }

export class ConnectionCheck {
  /** The handshake state. In `validating`, the server waits for the leader. */
  phase: 'opened' | 'creating' | 'validating' | 'accepted' | 'rejected' | 'open' = 'opened'
  /** Whether the server closes the connection in the current step. */
  closing: 'forbidden' | 'allowed' | 'required' = 'forbidden'
  session: SessionId = 0n
  /** The closeSession transaction that ends the connection. */
  endedAt: Zxids.Zxid | undefined
  timeoutMs = 0
  isLocal = false
  /** An old client omits the read-only flag, and cannot read a response that has it. */
  hasReadOnlyFlag = true
  /** Unanswered requests, in the order in which they must be answered. */
  readonly pending: ReceivedRequest[] = []
  readonly watches = new WatchModel()
  /**
   * Becomes false if a write is applied while a setWatches request is partly processed. The write may then be ordered
   * before or after that request.
   */
  areWatchesKnown = true
  readonly notified: string[] = []
  /** The highest zxid that the client has presented or received, and whether a setWatches may come next (SESS-9). */
  client = { zxid: Zxids.ZERO, mayRestore: false }
  private saslTokens = 0

  constructor(public ids: readonly Id[]) {}

  /** Returns whether the oldest pending request is a setWatches, which re-registers watches after a reconnect. */
  isRestoring(): boolean {
    const [head] = this.pending
    return head !== undefined && 'relativeZxid' in head.request
  }

  /**
   * Checks a response against the oldest pending request: its order, result, timestamps and audit entries. The replica
   * must hold the state at the response's zxid. `next` is the effect that follows the response.
   */
  checkReply(step: ObservedStep, replica: ModelReplica, reply: Reply, next: ServerEffect | undefined): void {
    const head = this.pending.shift()
    if (head?.xid !== reply.xid) return step.report('FWD-2', `answered request ${reply.xid} out of order`)
    const { request, outcome } = head
    this.checkZxid(step, request, reply)
    const subject = `response to ${request.op}${'path' in request ? ` ${request.path ?? ''}` : ''}`
    // A write has an `outcome` once it is proposed. Any other request is executed on the model now.
    const expected = outcome?.result ?? this.execute(step, replica, request, reply)
    const isNotProposed = expected === undefined
    const isNotApplied = outcome?.zxid !== undefined && Zxids.isAfter(outcome.zxid, reply.zxid)
    if (isNotProposed || isNotApplied) return step.report('FWD-3', `sent the ${subject} before the write was committed`)
    if (errorOf(expected) === 'SESSIONMOVED') step.report('SESS-4', `the ${subject} goes to a session that has moved`)
    // The result of checkWatches or removeWatches (`watcherType`) is predictable only if the watches are known.
    if (this.areWatchesKnown || !('watcherType' in request))
      expectEqual(step, outcome ? 'WRITE-LINEARIZABLE' : 'OSC', subject, resultOf(reply), expected)
    checkTimestamps(step, replica, reply, subject)
    if (outcome?.zxid !== undefined && request.op !== 'closeSession') checkAudit(step, this, request, expected, next)
    // The server must close the connection after these two responses.
    if (request.op === 'closeSession' || request.op === 'unimplemented') this.closing = 'required'
    // If a setWatches is next, the server may already have sent events that the model has yet to predict.
    if (!this.isRestoring()) this.checkEvents(step)
  }

  /** Checks that a response which shows no state leaves the zxid of a restoring client unchanged (SESS-9). */
  private checkZxid(step: ObservedStep, request: Request, reply: Reply): void {
    const isRestoration = 'relativeZxid' in request
    const zxid = isRestoration ? Zxids.max(this.client.zxid, request.relativeZxid) : this.client.zxid
    // The server never repeats a zxid that it has not reached.
    if (Zxids.isAfter(zxid, step.after.lastProcessed)) return
    const isOvertaking = request.op === 'ping' || request.op === 'auth' || request.op === 'sasl'
    const mayRestore = this.client.mayRestore || this.pending.some((each) => 'relativeZxid' in each.request)
    if (isRestoration || (isOvertaking && mayRestore))
      expectEqual(step, 'SESS-9', `zxid of the response to ${request.op}`, reply.zxid, zxid)
    this.client = {
      zxid: Zxids.max(zxid, reply.zxid),
      mayRestore: isRestoration || (isOvertaking && this.client.mayRestore),
    }
  }

  /** Compares the watch events sent since the last call with the predicted ones, and clears both lists. */
  checkEvents(step: ObservedStep): void {
    const [notified, due] = [this.notified.splice(0), this.watches.due.splice(0)]
    if (this.areWatchesKnown) expectEqual(step, 'SESS-6', 'watch events', notified, due)
  }

  /** Executes a request that needs no transaction. Returns undefined for a write. */
  private execute(step: ObservedStep, replica: ModelReplica, request: Request, reply: Reply): Result | undefined {
    switch (request.op) {
      case 'exists':
      case 'getData':
      case 'getChildren':
      case 'getChildren2':
      case 'getACL':
      case 'getAllChildrenNumber':
      case 'getEphemerals':
      case 'multiRead':
        if (this.hasPendingWriteUpTo(reply.zxid))
          step.report('SESS-5', `${request.op} sees a write that was sent later on the same connection`)
        return this.read(replica, request)
      case 'addWatch':
      case 'checkWatches':
      case 'removeWatches':
        return { error: this.watches.execute(request) }
      case 'setWatches':
      case 'setWatches2':
        this.watches.restore(request, replica, this.ids)
        return OK
      case 'auth':
        return this.authenticate(request.scheme, new TextDecoder().decode(request.auth ?? undefined))
      case 'sasl':
        return this.logIn(step, request.token, reply)
      case 'whoAmI': {
        const clients = this.ids.map((id) => ({ scheme: id.scheme, user: userOf(id) }))
        expectEqual(step, 'READ-1', 'response to whoAmI', reply.body, { op: 'whoAmI', clients })
        return OK
      }
      case 'sync':
        expectEqual(step, 'READ-2', 'response to sync', reply.body, request)
        return OK
      case 'ping':
        return OK
      case 'malformed':
        return { error: 'MARSHALLINGERROR' }
      case 'unimplemented':
        return { error: 'UNIMPLEMENTED' }
      default:
        return undefined
    }
  }

  /** Returns whether an unanswered write of this connection is ordered at or before `zxid`. */
  private hasPendingWriteUpTo(zxid: Zxids.Zxid): boolean {
    return this.pending.some(({ outcome }) => outcome?.zxid !== undefined && !Zxids.isAfter(outcome.zxid, zxid))
  }

  /** Returns the expected result of a read, and registers its watch. */
  private read(replica: ModelReplica, request: ReadRequest): Result {
    const result = replica.service.execute(this.session, request, Zxids.ZERO, this.ids)
    // A failed read sets no watch, except that `exists` can watch for the creation of a missing node.
    const canWatch = result.error === 'OK' || (request.op === 'exists' && result.error === 'NONODE')
    const kind = request.op === 'exists' || request.op === 'getData' ? 'data' : 'child'
    if ('watch' in request && request.watch && canWatch) this.watches.paths[kind].add(request.path)
    return result
  }

  /** Returns the expected result of a SASL step. The first token requests the challenge, and the second answers it. */
  private logIn(step: ObservedStep, token: Uint8Array | null, { body }: Reply): Result {
    this.saslTokens += 1
    const login =
      this.saslTokens === 2 ? Object.values(saslTokens).find(({ bytes }) => bytes === token)?.accepted : undefined
    const expected = this.saslTokens === 1 ? SASL_CHALLENGE : login?.response
    if (expected === undefined) return this.failAuthentication()
    expectEqual(step, 'READ-1', 'response to sasl', body, { op: 'sasl', token: new TextEncoder().encode(expected) })
    if (login !== undefined) this.addIdentity({ scheme: 'sasl', id: login.user }, login.user === SASL_SUPER_USER)
    return OK
  }

  /** Adds an identity that the client has proved, unless it has that already. */
  addIdentity(own: Id, isSuperUser: boolean): void {
    for (const proved of isSuperUser ? [SUPER, own] : [own])
      if (!this.ids.some(({ id, scheme }) => id === proved.id && scheme === proved.scheme))
        this.ids = [...this.ids, proved]
  }

  private failAuthentication(): Result {
    this.closing = 'required'
    return { error: 'AUTHFAILED' }
  }

  /** Returns the expected result of an auth request. Any digest credential succeeds and adds its identities. */
  private authenticate(scheme: string, credential: string): Result {
    // Every connection has its `ip` identity from the start.
    if (scheme === 'ip') return OK
    if (scheme !== 'digest') return this.failAuthentication()
    this.addIdentity({ scheme, id: digestIdOf(credential) }, credential === SUPER_CREDENTIAL)
    return OK
  }
}

/** Returns the name under which a server shows an identity. It never shows a password's digest. */
const userOf = ({ id, scheme }: Id): string => (scheme === 'digest' ? id.replace(/:.*/s, '') : id)

/** The names of the create modes in ZooKeeper's audit log. */
const NODE_TYPES = [
  ...['persistent', 'ephemeral', 'persistent_sequential', 'ephemeral_sequential', 'container'],
  ...['persistent_with_ttl', 'persistent_sequential_with_ttl'],
]

/** Checks the creation and modification times in every stat of a response. `subject` names the response. */
const checkTimestamps = (step: ObservedStep, replica: ModelReplica, { body }: Reply, subject: string): void => {
  if (body === undefined) return
  // A multi has one body per operation.
  for (const part of 'results' in body ? body.results : [body])
    if ('stat' in part)
      expectEqual(step, 'SM-1', `times in the ${subject}`, part.stat, { ...part.stat, ...replica.timesOf(part.stat) })
}

/**
 * Checks the audit entries in `effect`, which follows the response to a write. Each change needs one entry. A failed
 * multi has a single entry.
 */
const checkAudit = (
  step: ObservedStep,
  { ids, session }: ConnectionCheck,
  request: Request,
  result: Result,
  effect: ServerEffect | undefined,
): void => {
  // Entries without `users` do not come from a client's request.
  const entries = effect?.kind === 'Audited' ? effect.entries.filter(({ users }) => users !== undefined) : []
  const isFailure = errorOf(result) !== 'OK'
  const changes = changesOf(request).flatMap((part, index): readonly Partial<AuditEntry>[] => {
    // A version check is not audited.
    if (part.op === 'check') return []
    // Only creates have `flags`. All kinds of create share one name, and log the path actually created.
    if (!('flags' in part)) return [{ operation: part.op, path: part.path }]
    const { path = part.path } = result.results?.[index] ?? result
    return [{ operation: 'create', path, nodeType: NODE_TYPES[part.flags] ?? 'unknown' }]
  })
  if (request.op === 'setACL') changes.push({ operation: 'setAcl', path: request.path, acl: request.acl ?? [] })
  const users = ids.map(userOf).filter((user) => user !== '')
  const common = { session, users, address: ids[0]?.id, result: isFailure ? 'failure' : 'success' }
  const expected = request.op === 'multi' && isFailure ? [{ operation: 'multiOperation' }] : changes
  if (expected.length > 0)
    expectEqual(
      step,
      'ACCOUNTING',
      'audit entries',
      entries,
      expected.map((each) => ({ ...common, ...each })),
    )
}
