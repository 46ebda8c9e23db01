/**
 * The reasons for which a session, a connection, a lease or a role ends. Every function that ends one takes a Reason,
 * and src/host/runtime/endings.ts counts and logs it. The table in the documentation is generated from this catalogue.
 */
import type { ServerId } from '../core/configuration.js'
import type { EventAt, LogLine } from './log-event.js'

/**
 * A `routine` ending is only counted, and a `notice` is logged at level info. The others are warnings. A `limit` and a
 * `timeout` must name their limit. The line of a `timeout` also shows what was slow.
 */
type Kind = 'routine' | 'notice' | 'fault' | 'limit' | 'timeout'

interface Description<K extends Kind> {
  readonly kind: K
  readonly means: string
  /** Replaces the log event of the subject. */
  readonly event: EventAt<'warn'> | undefined
}

const ofKind =
  <K extends Kind>(kind: K) =>
  (means: string, event?: EventAt<'warn'>): Description<K> => ({ kind, means, event })
const routine = ofKind('routine')
const notice = ofKind('notice')
const fault = ofKind('fault')
const limit = ofKind('limit')
const timeout = ofKind('timeout')

/** The reasons for which a role ends. */
export const ROLE_REASONS = {
  leader_disconnected: notice('the connection to the leader ended'),
  leader_silent: timeout('the leader did not respond in time', 'leader.silent'),
  leader_refused: fault('the leader sent an unacceptable message', 'leader.refused'),
  history_gap: fault('the leader sent a history with a gap', 'history.gap'),
  quorum_lost: timeout('too few voters follow this leader', 'quorum.lost'),
  quorum_disconnected: fault('the connections to too many voters ended'),
  voter_ahead: notice('a voter has a later epoch, history or configuration'),
  epoch_exhausted: notice('the epoch has no zxid left'),
  reconfigured: notice('a new configuration changed the roles'),
} as const

/** All reasons, by their stable codes. */
export const REASONS = {
  // --- Any connection
  completed: routine('the command, health check or request for a link is complete'),
  stopping: routine('this server is stopping'),
  closed_by_peer: notice('the other end closed the connection, or its process ended'),
  socket_error: notice('the other end or the network broke the connection'),
  replaced: notice('a new connection took its place'),
  role_ended: notice('this server left its role'),
  protocol_error: fault('the other end violated the protocol'),
  output_failed: fault('this server could not produce its output'),
  tls_failed: fault('the TLS handshake failed'),
  certificate_of_non_member: fault('the certificate belongs to a server that was removed, or is not added yet'),
  certificate_revoked: fault('the certificate is revoked'),
  handshake_timeout: timeout('the handshake did not finish in time'),
  handshake_backlog: fault('the TLS handshake did not start in time, because too many clients connect at once'),
  too_many_handshakes: limit('too many connections have not finished their handshake'),
  too_many_connections: limit('too many connections are open'),
  input_full: limit('the input buffers are full, and this connection has the largest share'),
  output_unread: limit('the other end does not read its output fast enough'),

  // --- Sessions
  session_closed: notice('the client closed its session'),
  session_expired: timeout('no request or ping of the client arrived in time'),
  expired_by_leader: fault('the leader expired the session'),
  session_gone: notice('the session has expired or was closed'),
  session_moved: notice('the session has moved to another server'),

  // --- Clients
  not_serving: notice('this server is electing a leader, is synchronizing, or has leaderServes=no'),
  no_lease: notice('this server has no recent contact with a quorum'),
  read_only: notice('this server is in read-only mode'),
  not_a_member: notice('this server is not a member, so it cannot resume sessions'),
  client_ahead: fault('the client has seen a later zxid than this server'),
  wrong_password: fault('the client sent a wrong session password'),
  unknown_key: fault('the session password comes from a secret that this server lacks', 'session.unknown-key'),
  auth_failed: fault('the client sent wrong or too many credentials'),
  auth_required: fault('the client has not authenticated with a required scheme'),
  request_too_large: limit('a request is too large'),
  too_many_requests: limit('too many requests are pending, and this client has the largest share'),
  too_many_sessions: limit('the heap is too small for another session'),
  too_many_watches: limit('the watches fill their memory, and this client has the largest share'),
  too_many_events: limit('one transaction triggered too many events, and this client has persistent watches'),

  // --- Peers
  unreachable: fault('this server could not connect'),
  peer_refused: fault('this server refused the peer'),
  not_leading: routine('the peer connected for a role that this server does not have'),
  learner_silent: timeout('the learner sent no packet in time'),
  learner_lagging: timeout('the learner is connected but has fallen too far behind, so its disk or its link is slow'),
  sync_timeout: timeout('the learner did not synchronize in time'),

  // --- Leases and roles
  lease_expired: timeout('no quorum confirmed the leader in time, so this server closes all client connections'),
  ...ROLE_REASONS,
} as const

export type ReasonCode = keyof typeof REASONS

type LimitCode = {
  [Code in ReasonCode]: (typeof REASONS)[Code]['kind'] extends 'limit' | 'timeout' ? Code : never
}[ReasonCode]

/** The key and the value of a limit. The key is that of zoo.cfg, if the limit is configurable. */
type Limit = readonly [key: string, value: number, unit?: 'ms' | 'bytes']

/** Why something ends. `detail` holds the facts of this case. */
export type Reason =
  | { readonly code: Exclude<ReasonCode, LimitCode>; readonly detail?: string }
  | { readonly code: LimitCode; readonly limit: Limit; readonly detail?: string }

/** The things that can end, with their log events for a notice and for a warning. */
export const SUBJECTS = {
  session: { info: 'client.ended', warn: 'session.expired' },
  client: { info: 'client.ended', warn: 'client.closed' },
  tls: { info: 'client.ended', warn: 'tls.refused' },
  quorum_link: { info: 'quorum-link.ended', warn: 'quorum-link.closed' },
  election_link: { info: 'election-link.ended', warn: 'election-link.closed' },
  lease: { info: 'role.ended', warn: 'lease.ended' },
  role: { info: 'role.ended', warn: 'quorum.lost' },
} as const

export type Subject = keyof typeof SUBJECTS

/** The end of one session, connection, lease or role. */
export interface Ending {
  readonly subject: Subject
  /** Identifies it in the log, such as `client 10.0.0.7:41234 of session 0x1000a`. */
  readonly name: string
  readonly reason: Reason
  /** True if another log line covers this ending, which is then only counted. */
  readonly isQuiet?: boolean
}

/** Formats ids as `server 2` or `servers 1, 3`. */
export const serversOf = (ids: readonly ServerId[]): string =>
  `${ids.length === 1 ? 'server' : 'servers'} ${ids.toSorted((one, other) => one - other).join(', ')}`

/** Formats a reason as `code: meaning (key = value): detail`. */
export const showReason = (reason: Reason): string => {
  const shownLimit = 'limit' in reason ? ` (${reason.limit[0]} = ${reason.limit.slice(1).join(' ')})` : ''
  const detail = reason.detail === undefined ? '' : `: ${reason.detail}`
  return `${reason.code}: ${REASONS[reason.code].means}${shownLimit}${detail}`
}

/** Returns the log line of an ending, or undefined if it is only counted. */
export const lineOf = ({ isQuiet, name, reason, subject }: Ending): LogLine | undefined => {
  const { event, kind } = REASONS[reason.code]
  if (kind === 'routine' || isQuiet === true) return undefined
  const text = `${name} ended: ${showReason(reason)}`
  return kind === 'notice' ? ['info', text, SUBJECTS[subject].info] : ['warn', text, event ?? SUBJECTS[subject].warn]
}
