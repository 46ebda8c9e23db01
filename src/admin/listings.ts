/**
 * Listings of connections, sessions, ephemeral nodes and watches, as text and as JSON. They can have a million lines,
 * so they are generated lazily from immutable state.
 */
import { toBigInt, toHex, UNTRUSTED } from '../core/zxid.js'
import type { ConnectionId } from '../server/event.js'
import { deadlineOf } from '../server/sessions/tracker.js'
import { showSessionId } from '../service/session.js'
import type { SessionId } from '../service/session.js'
import { reapableOf } from '../service/database.js'
import * as SortedMaps from '../collections/sorted-map.js'
import { REAPER } from '../service/stat.js'
import { dataWatchesByConnection, dataWatchesByPath } from '../service/watch-listings.js'
import { limits } from '../configuration/limits.js'
import { plainValue } from '../text/plain-text.js'
import type { Field, Json, JsonObject } from './json.js'
import { longArray, longObject } from './json.js'
import type { AdminView, ConnectionView } from './view.js'

/** Newline-terminated lines, in which each path is escaped. An empty string is a unit of work that produced no output. */
type Lines = Generator<string, void>

/** `cons` shows the session of each connection, and `stat` only its traffic. */
type Detail = 'sessions' | 'traffic'

/** A figure of a connection, with its names in text and in JSON. A figure with an empty text is omitted from text. */
type Figure = readonly [textName: string, jsonName: string, value: string | number | bigint, text?: string]

/**
 * Returns the statistics that `cons` or `stat` shows for one connection. Each row holds ZooKeeper's name in text, its
 * name in JSON, the value, and optionally the value's text form.
 */
const figuresOf = (
  { machineClockMs, state }: AdminView,
  connection: ConnectionView,
  detail: Detail,
): readonly Figure[] => {
  const { establishedAtMs, last, latency, outstanding, received, sent } = connection
  const traffic: readonly Figure[] = [
    ['queued', 'outstanding_requests', outstanding],
    ['recved', 'packets_received', received],
    ['sent', 'packets_sent', sent],
  ]
  const session = detail === 'sessions' ? SortedMaps.get(state.connections, connection.id) : undefined
  if (session === undefined || session.sessionId === 0n) return traffic
  // Before the first response, ZooKeeper shows NA and −1. UNTRUSTED is the zxid with the value −1.
  const { operation = 'NA', xid = -1, zxid = UNTRUSTED } = last ?? {}
  return [
    ...traffic,
    ['sid', 'session_id', session.sessionId, showSessionId(session.sessionId)],
    ['lop', 'last_operation', operation],
    ['est', 'established', establishedAtMs],
    ['to', 'session_timeout', session.timeoutMs],
    ['lcxid', 'last_cxid', xid, xid < 0 ? '' : `0x${xid.toString(16)}`],
    ['lzxid', 'last_zxid', toBigInt(zxid), toHex(zxid)],
    ['lresp', 'last_response_time', last === undefined ? 0 : Math.round(last.atMs + machineClockMs)],
    ['llat', 'last_latency', Math.round(latency.last)],
    ['minlat', 'min_latency', Math.round(latency.min)],
    ['avglat', 'avg_latency', Math.round(latency.average)],
    ['maxlat', 'max_latency', Math.round(latency.max)],
  ]
}

/** Returns 1 if the server is reading from the socket, or 0 if reading is paused. */
const interestOf = ({ paused }: ConnectionView): number => (paused ? 0 : 1)

/** Yields one line per connection. */
export function* connectionLines(view: AdminView, detail: Detail): Lines {
  for (const connection of view.connections()) {
    const figures = figuresOf(view, connection, detail).flatMap(([name, , value, text = String(value)]) =>
      text === '' ? [] : [`${name}=${text}`],
    )
    yield ` /${connection.remote}[${interestOf(connection)}](${figures.join(',')})\n`
  }
}

/** Lists the plaintext connections and the TLS connections. */
export const connectionsJson = (view: AdminView, detail: Detail): JsonObject => {
  /** `interest_ops` is ZooKeeper's name for the flag that shows whether the server reads from the socket. */
  const jsonOf = (connection: ConnectionView): Json => ({
    remote_socket_address: connection.remote,
    interest_ops: interestOf(connection),
    ...Object.fromEntries(figuresOf(view, connection, detail).map(([, name, value]) => [name, value])),
  })
  const list = (isSecure: boolean): Json =>
    longArray(view.connections(), (each) => (each.isSecure === isSecure ? jsonOf(each) : undefined))
  return { connections: list(false), secure_connections: list(true) }
}

/** Yields the lines of `dump`: sessions, their ephemeral nodes, and connections. */
export function* dumpLines(view: AdminView): Lines {
  const { database, leadership } = view.state
  yield 'SessionTracker dump:\n'
  if (leadership === undefined) {
    // Only the leader tracks expiry times, so a learner shows the timeouts.
    yield `Global Sessions(${database.sessions.size}):\n`
    for (const [id, timeoutMs] of SortedMaps.entries(database.sessions)) yield `${showSessionId(id)}\t${timeoutMs}ms\n`
  } else yield* expiryLines(view, 'Session Sets', leadership.sessions.size, expiringSessions(view), showSessionId)
  yield 'ephemeral nodes dump:\n'
  const owners = database.ephemerals.size - (reapableOf(database).size > 0 ? 1 : 0)
  yield `Sessions with Ephemerals (${owners}):\n`
  // The key `REAPER` holds container and TTL nodes. It is not a session, so it is neither counted nor listed.
  for (const [id, { paths }] of SortedMaps.entries(database.ephemerals)) {
    if (id === REAPER) continue
    yield `${showSessionId(id)}:\n`
    for (const [path] of SortedMaps.entries(paths)) yield `\t${plainValue(path)}\n`
  }
  yield 'Connections dump:\n'
  yield* expiryLines(view, 'Connections Sets', view.connectionCount, expiringConnections(view), String)
}

/** Returns the JSON of `dump`. As in Apache ZooKeeper, expiry times are milliseconds on the host's monotonic clock. */
export const dumpJson = (view: AdminView): JsonObject => {
  /** Yields one field per expiry time, with the ids of the sessions that expire then. */
  function* expiries(): Generator<Field | undefined> {
    for (const [atMs, ids] of yield* byExpiry(expiringSessions(view), undefined))
      yield [String(Math.round(atMs + view.machineClockMs)), longArray(ids, (id) => id)]
  }
  /** Yields one field per session, with its ephemeral paths. Skips `REAPER`, the key of container and TTL nodes. */
  function* ephemerals(): Generator<Field> {
    for (const [id, { paths }] of SortedMaps.entries(view.state.database.ephemerals))
      if (id !== REAPER) yield [String(id), longArray(SortedMaps.entries(paths), ([path]) => path)]
  }
  return { expiry_time_to_session_ids: longObject(expiries()), session_id_to_ephemeral_paths: longObject(ephemerals()) }
}

/** An item and its expiry time on the monotonic clock. */
type Expiring<A> = readonly [atMs: number, item: A]

function* expiringSessions({ state: { leadership } }: AdminView): Generator<Expiring<SessionId>, void> {
  if (leadership === undefined) return
  for (const [id, { deadlineMs }] of SortedMaps.entries(leadership.sessions)) yield [deadlineMs, id]
}

/** An idle connection expires after its session timeout, or after a fixed time if it has no session. */
function* expiringConnections({ connections, now, state, tickTimeMs }: AdminView): Generator<Expiring<string>, void> {
  for (const { establishedAtMs, lastReceivedAtMs, id, remote } of connections()) {
    const session = SortedMaps.get(state.connections, id)
    const sinceMs = lastReceivedAtMs ?? establishedAtMs - now.wallMs + now.monotonicMs
    const atMs = deadlineOf(sinceMs, session?.timeoutMs ?? limits.sessionlessTimeoutMs, tickTimeMs)
    yield [atMs, `ip: /${remote} sessionId: ${showSessionId(session?.sessionId ?? 0n)}`]
  }
}

/** Groups items by expiry time, earliest first. Yields `pause` after each item, so that the caller can suspend. */
function* byExpiry<A, Pause>(
  expiring: Iterable<Expiring<A>>,
  pause: Pause,
): Generator<Pause, readonly Expiring<readonly A[]>[]> {
  const sets = new Map<number, A[]>()
  for (const [atMs, each] of expiring) {
    const set = sets.get(atMs)
    if (set === undefined) sets.set(atMs, [each])
    else set.push(each)
    yield pause
  }
  return [...sets].toSorted(([one], [other]) => one - other)
}

/** Yields one section of `dump`: a title with the numbers of groups and items, then the items by expiry time. */
function* expiryLines<A>(
  { now }: AdminView,
  title: string,
  count: number,
  expiring: Iterable<Expiring<A>>,
  show: (item: A) => string,
): Lines {
  const sets = yield* byExpiry(expiring, '')
  yield `${title} (${sets.length})/(${count}):\n`
  for (const [atMs, items] of sets) {
    yield `${items.length} expire at ${showDate(atMs - now.monotonicMs + now.wallMs)}:\n`
    for (const item of items) yield `\t${show(item)}\n`
  }
}

/** Formats a date as Java does: `Tue Nov 24 03:14:34 UTC 2026`. */
const showDate = (wallMs: number): string => {
  const [weekday = '', day, month, year, time] = new Date(wallMs).toUTCString().split(' ')
  return `${weekday.replace(',', '')} ${month} ${day} ${time} UTC ${year}`
}

/** Returns a connection's session id. Returns 0 for a closed connection whose watches are not yet removed. */
const sessionOf = ({ state }: AdminView, connection: ConnectionId): SessionId =>
  SortedMaps.get(state.connections, connection)?.sessionId ?? 0n

/** A session with its watched paths, or a path with the sessions that watch it. */
type WatchGroup = readonly [key: SessionId | string, members: Iterable<SessionId | string>]

/** Groups the watches by session. As in Apache ZooKeeper, listings cover only data watches. */
export function* watchesBySession(view: AdminView): Generator<WatchGroup, void> {
  for (const [connection, paths] of dataWatchesByConnection(view.state.watches))
    yield [sessionOf(view, connection), paths]
}

/** Groups the data watches by path. */
export function* watchesByPath(view: AdminView): Generator<WatchGroup, void> {
  function* sessionsOf(connections: Iterable<ConnectionId>): Generator<SessionId, void> {
    for (const connection of connections) yield sessionOf(view, connection)
  }
  for (const [path, connections] of dataWatchesByPath(view.state.watches)) yield [path, sessionsOf(connections)]
}

/** Yields the key of each nonempty group, followed by its members. */
export function* watchLines(groups: Iterable<WatchGroup>): Lines {
  const show = (item: SessionId | string): string => (typeof item === 'string' ? plainValue(item) : showSessionId(item))
  for (const [key, members] of groups) {
    let isFirst = true
    for (const member of members) {
      if (isFirst) yield `${show(key)}\n`
      isFirst = false
      yield `\t${show(member)}\n`
    }
  }
}

/** Returns an object with one array per group. */
export const watchesJson = (groups: Iterable<WatchGroup>): Json => {
  function* fields(): Generator<Field> {
    for (const [key, members] of groups) yield [String(key), longArray(members, (member) => member)]
  }
  return longObject(fields())
}
