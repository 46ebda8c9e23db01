/**
 * Checks a leader's record of each session at every change, and each expiry against the rules of SESS-7.5. A wrong deadline
 * or a forgotten owner does harm only if the client falls silent, or its server is lost, at one particular moment.
 * ../service/lifetimes.ts checks that a session does expire once nothing keeps it.
 */
import type { ServerId } from '../../../src/core/configuration.js'
import { isVotingMember } from '../../../src/core/membership.js'
import * as Sequences from '../../../src/core/sequence.js'
import type { SessionTracker, TrackedSession } from '../../../src/server/sessions/tracker.js'
import type { Leadership, Server } from '../../../src/server/state.js'
import type { SessionId } from '../../../src/service/session.js'
import { showSessionId } from '../../../src/service/session.js'
import * as SortedMaps from '../../../src/collections/sorted-map.js'
import { syncLimitMsOf } from '../../world/timeouts.js'
import { hasFired, type ObservedStep } from '../step.js'
import { isCovered, isShort, noticeMsOf, termsOf } from '../terms.js'
import { type Contacts, TOLERANCE_MS } from './contacts.js'
import { isMember, isSynced } from '../members.js'
import { hasLogged } from '../effects.js'

/** The activity of a session in one step. It must extend the session if `isCertain`, and otherwise may. */
interface Activity {
  readonly isCertain: boolean
  /** The server that has received the session. */
  readonly owner?: ServerId
}

/** Returns the sessions that a step shows to be active. */
const activitiesOf = ({ after, before, config, effects, event }: ObservedStep): ReadonlyMap<SessionId, Activity> => {
  const activities = new Map<SessionId, Activity>()
  const connection = 'connection' in event ? SortedMaps.get(before.connections, event.connection) : undefined
  if (connection !== undefined) {
    const isRequest = event.kind === 'ClientRequested' && SortedMaps.has(after.connections, connection.id)
    activities.set(connection.sessionId, { isCertain: isRequest && !connection.isLocal })
  }
  if (event.kind === 'Received' && isSynced(before, event.from)) {
    const { from, packet } = event
    const isOwner = (id: SessionId): boolean =>
      before.leadership !== undefined && SortedMaps.get(before.leadership.sessions, id)?.owners.includes(from) === true
    for (const { id } of packet.type === 'PING' ? (packet.touched ?? []) : [])
      activities.set(id, { isCertain: isMember(before, from) || isOwner(id) })
    if (packet.type === 'REQUEST') {
      const { request, sessionId } = packet.request
      activities.set(sessionId, { isCertain: false, ...(request.op === 'createSession' && { owner: from }) })
    }
  }
  for (const effect of effects) {
    if (effect.kind === 'Send' && effect.packet.type === 'REVALIDATED' && effect.packet.valid)
      activities.set(effect.packet.sessionId, { isCertain: true, owner: effect.to })
    if (effect.kind === 'ClientSend' && effect.message.kind === 'ConnectResponse')
      activities.set(effect.message.sessionId, { isCertain: true, owner: config.core.self })
  }
  return activities
}

/** Create one in the step in which a leader begins to serve. */
export class SessionCheck {
  private readonly startedAtMs: number
  private readonly inherited: Server['database']['sessions']
  /** The servers that each session has had in this epoch. */
  private readonly owners = new Map<SessionId, ReadonlySet<ServerId>>()
  private leaseEndedAtMs: number
  /** The last time at which a session of an earlier epoch resumed for the first time. */
  private returnedAtMs = -Infinity

  constructor(
    { after, config, now }: ObservedStep,
    private readonly contacts: Contacts,
  ) {
    this.startedAtMs = now.monotonicMs
    this.leaseEndedAtMs = now.monotonicMs
    this.inherited = config.isStandalone === true ? SortedMaps.empty() : after.database.sessions
  }

  observe(step: ObservedStep, leadership: Leadership): void {
    const { after, before, now } = step
    if (before.lease.endedAtMs === undefined) this.leaseEndedAtMs = now.monotonicMs
    const { sessions } = leadership
    const former: SessionTracker = before.leadership?.sessions ?? SortedMaps.empty()
    const activities = activitiesOf(step)
    const hasResumed = before.lease.endedAtMs !== undefined && after.lease.endedAtMs === undefined
    for (const id of sessions === former && !hasResumed ? activities.keys() : SortedMaps.keys(sessions)) {
      const [old, session] = [SortedMaps.get(former, id), SortedMaps.get(sessions, id)]
      if (session === undefined || old?.isClosing === true) continue
      const fail = (clause: string, what: string): void => step.report(clause, `session ${showSessionId(id)} ${what}`)
      if (session.isClosing) {
        if (hasFired(step, 'session.expiry')) this.checkExpiry(step, id, session, fail)
      } else if (session !== old || hasResumed || activities.has(id)) {
        const tracked = { id, old, session, activity: activities.get(id), hasResumed }
        this.checkDeadline(step, tracked, fail)
        this.checkServers(tracked, fail)
        if (old !== undefined && old.owner === undefined && tracked.activity?.owner !== undefined)
          this.returnedAtMs = now.monotonicMs
      }
    }
    if (sessions !== former || after.database.sessions !== before.database.sessions) checkTable(step, leadership)
    if (before.leadership === undefined) checkWarning(step, leadership)
    if (hasFired(step, 'session.expiry')) checkNextTimer(step, leadership)
  }

  /** Checks that only activity or a gap in the lease moves a deadline, at most a tick beyond the timeout (SESS-7.6). */
  private checkDeadline(step: ObservedStep, { activity, hasResumed, id, old, session }: Tracked, fail: Fail): void {
    const { after, config, event, now } = step
    const { deadlineMs, timeoutMs } = session
    const firstMs = SortedMaps.get(after.database.sessions, id) ?? 0
    if (timeoutMs < Math.max(firstMs, old?.timeoutMs ?? 0))
      fail('SESS-7', `has a timeout that has shrunk to ${timeoutMs} ms`)
    // The leader's own clients know only the first timeout (SESS-7.4).
    const fullMs = now.monotonicMs + (event.kind === 'ClientRequested' ? firstMs : timeoutMs)
    const outageMs = hasResumed ? now.monotonicMs - this.leaseEndedAtMs + syncLimitMsOf(config.core.timing) : 0
    const earliestMs =
      old === undefined || activity?.isCertain === true
        ? fullMs
        : Math.max(old.deadlineMs, Math.min(old.deadlineMs + outageMs, fullMs))
    const mayMove = old === undefined || activity !== undefined || hasResumed
    const latestMs = mayMove ? now.monotonicMs + timeoutMs + config.tickTimeMs : old.deadlineMs
    if (deadlineMs < earliestMs - TOLERANCE_MS || deadlineMs > latestMs + TOLERANCE_MS)
      fail('SESS-2', `has its deadline at ${deadlineMs} ms, instead of between ${earliestMs} and ${latestMs} ms`)
  }

  /** Checks that the leader remembers every server that may still answer the client (SESS-7.5). */
  private checkServers({ activity, id, old, session }: Tracked, fail: Fail): void {
    const former = old === undefined ? [] : (this.owners.get(id) ?? [])
    const owners = new Set([...former, activity?.owner, session.owner].filter((each) => each !== undefined))
    this.owners.set(id, owners)
    for (const owner of owners) if (!session.owners.includes(owner)) fail('SESS-7', `lacks its owner, server ${owner}`)
    if (session.isInherited !== SortedMaps.has(this.inherited, id))
      fail('SESS-7', `wrongly counts as ${session.isInherited ? 'a former' : 'this'} leader's`)
  }

  /** Checks that a session expires only after its deadline, and after its client must have noticed a lost server. */
  private checkExpiry(step: ObservedStep, id: SessionId, session: TrackedSession, fail: Fail): void {
    const { after, config, now } = step
    const { deadlineMs, isInherited, timeoutMs } = session
    const owners = [...(this.owners.get(id) ?? [])]
    const terms = termsOf(config.core.timing)
    // A connected client's next request has arrived by this time.
    const horizonMs = deadlineMs - (isShort(terms, timeoutMs) ? 0 : Math.floor(timeoutMs / 3))
    const lostAtMs = Math.max(...owners.map((owner) => this.lostAtMs(step, owner, horizonMs)))
    const noticedAtMs = Math.max(
      Math.min(lostAtMs, horizonMs) + noticeMsOf(terms, timeoutMs),
      isInherited ? this.startedAtMs + noticeMsOf(after.lease.terms.running, timeoutMs) : -Infinity,
    )
    if (now.monotonicMs < deadlineMs) fail('SESS-2', `expires ${deadlineMs - now.monotonicMs} ms before its deadline`)
    const awaitedMs = Math.min(this.returnedAtMs + timeoutMs / 4, deadlineMs + 2 * timeoutMs)
    if (session.owner === undefined && now.monotonicMs < awaitedMs)
      fail('SESS-2', 'expires while the sessions of earlier epochs keep returning')
    if (after.lease.endedAtMs !== undefined) fail('SESS-7', 'expires while the leader has no lease')
    // The server rounds a third of the timeout down.
    if (now.monotonicMs < noticedAtMs - 1)
      fail('SESS-7', `expires ${noticedAtMs - now.monotonicMs} ms before its client must have noticed a lost server`)
  }

  /**
   * Like `Contacts.lostAtMs`, but allows for a leader that has forgotten a learner, as it may for a non-member or with
   * reconfiguration. It then knows only that the learner's former lease had ended by its next NEWLEADER.
   */
  private lostAtMs(step: ObservedStep, learner: ServerId, horizonMs: number): number {
    const { after, config } = step
    const lostAtMs = this.contacts.lostAtMs(step, learner, horizonMs)
    const offeredAtMs = this.contacts.all.get(learner)?.offeredAtMs ?? -Infinity
    const isRemembered = config.core.reconfiguration !== 'Enabled' && isMember(after, learner)
    return isRemembered || lostAtMs > offeredAtMs
      ? lostAtMs
      : Math.min(lostAtMs, offeredAtMs - termsOf(config.core.timing).leaseMs)
  }
}

interface Tracked {
  readonly id: SessionId
  /** The record before the step, and after it. */
  readonly old: TrackedSession | undefined
  readonly session: TrackedSession
  readonly activity: Activity | undefined
  /** True if the leader's lease resumes in this step. */
  readonly hasResumed: boolean
}

type Fail = (clause: string, what: string) => void

/** Checks that a new leader warns exactly if longer terms of an earlier epoch delay its expiries (SESS-7.11). */
const checkWarning = ({ after, effects, report }: ObservedStep, { sessions }: Leadership): void => {
  const { current, running } = after.lease.terms
  const isDelayed = sessions.size > 0 && !isCovered(running, current)
  if (hasLogged(effects, 'expiry.delayed') !== isDelayed)
    report('SESS-7', `${isDelayed ? 'does not warn' : 'warns without a reason'} that sessions may expire later`)
}

/** Checks that the leader tracks every session, and none whose closeSession it has applied. */
const checkTable = ({ after: { database }, report }: ObservedStep, { outstanding, sessions }: Leadership): void => {
  const proposed = Sequences.last(outstanding)?.applied.database
  for (const id of SortedMaps.keys(database.sessions))
    if (!SortedMaps.has(sessions, id)) report('SESS-2', `does not track session ${showSessionId(id)}`)
  for (const [id, { isClosing }] of SortedMaps.entries(sessions))
    if (!SortedMaps.has((proposed ?? database).sessions, id) && !(isClosing && proposed !== undefined))
      report('ACCOUNTING', `still tracks the closed session ${showSessionId(id)}`)
}

/** Checks that the expiry timer fires again within half a tick if an overdue short session waits for a report. */
const checkNextTimer = ({ after, config, effects, now, report }: ObservedStep, { sessions }: Leadership): void => {
  const { core, tickTimeMs } = config
  const hasJustResumed = now.monotonicMs - after.processPauses.resumedAtMs < tickTimeMs
  if (hasJustResumed || !isVotingMember(after.peer, core.self)) return
  if (
    effects.some(
      (each) => each.kind === 'SetTimer' && each.timer === 'session.expiry' && each.afterMs <= tickTimeMs / 2,
    )
  )
    return
  for (const [id, { deadlineMs, isClosing, owner, timeoutMs }] of SortedMaps.entries(sessions)) {
    const lateMs = now.monotonicMs - deadlineMs
    if (
      !isClosing &&
      owner !== undefined &&
      lateMs >= 0 &&
      lateMs < tickTimeMs &&
      isShort(termsOf(core.timing), timeoutMs)
    )
      report('SESS-2', `does not check the overdue session ${showSessionId(id)} again within half a tick`)
  }
}
