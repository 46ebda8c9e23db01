/**
 * What is as long as there are connections, sessions, nodes or watches: a hundred thousand, a million. Lines are made one
 * after the other, and a slice of the turn makes as many as it may; what they are taken from does not change meanwhile.
 */
import { toHex, UNTRUSTED } from '../../core/zxid.js'
import type { ConnectionId } from '../../server/event.js'
import type { SessionTracker } from '../../server/state.js'
import { deadlineOf } from '../../server/tracker.js'
import { showSessionId } from '../../service/session.js'
import type { SessionId } from '../../service/session.js'
import { reapableOf } from '../../service/database.js'
import * as SortedMaps from '../../service/sorted-map.js'
import { REAPER } from '../../service/stat.js'
import { dataWatchesByConnection, dataWatchesByPath } from '../../service/watch-listings.js'
import { plainLines } from '../../wire/plain-text.js'
import { limits } from '../runtime/limits.js'
import { showWhole } from './monitor.js'
import type { AdminView, ConnectionView } from './view.js'

/** Each with its end. An empty one is work that has made none. */
export type Lines = Iterable<string>

/** Pieces of text, one for each slice; `end` stands after all, whatever has been left out. */
export function* inPieces(lines: Lines, end = '', beginning = ''): Generator<string, void> {
  let piece = beginning
  let steps = 0
  let room: number = limits.listingCharacters
  let leftOut = 0
  for (const line of lines) {
    room -= line.length
    if (room >= 0) piece += line
    else if (line !== '') leftOut += 1
    steps += 1
    if (steps < limits.listingLinesPerSlice && piece.length < limits.listingPieceCharacters) continue
    yield plainLines(piece)
    piece = ''
    steps = 0
  }
  if (leftOut > 0) piece += `(${leftOut} more lines are left out: this is as long as an answer gets)\n`
  yield plainLines(piece) + end
}

// --- stat, cons

/** The bracket holds the interest in the socket, in hexadecimal: 1 reads, 0 does not. */
const beginningOf = ({ remote, paused, outstanding, received, sent }: ConnectionView): string =>
  ` /${remote}[${paused ? 0 : 1}](queued=${outstanding},recved=${received},sent=${sent}`

/** Those of `stat`. */
export function* shortConnectionLines({ connections }: AdminView): Generator<string, void> {
  for (const connection of connections()) yield `${beginningOf(connection)})\n`
}

/** Those of `cons`. */
export function* connectionLines(view: AdminView): Generator<string, void> {
  for (const connection of view.connections()) yield `${beginningOf(connection)}${showSession(view, connection)})\n`
}

/** Empty for a connection that has no session. */
const showSession = ({ machineClockMs, state }: AdminView, connection: ConnectionView): string => {
  const session = SortedMaps.get(state.connections, connection.id)
  if (session === undefined || session.sessionId === 0n) return ''
  const { establishedAtMs, last, latency } = connection
  return [
    '',
    `sid=${showSessionId(session.sessionId)}`,
    `lop=${last?.operation ?? 'NA'}`,
    `est=${establishedAtMs}`,
    `to=${session.timeoutMs}`,
    ...(last === undefined || last.xid < 0 ? [] : [`lcxid=0x${last.xid.toString(16)}`]),
    `lzxid=${last === undefined ? toHex(UNTRUSTED) : toHex(last.zxid)}`,
    `lresp=${last === undefined ? 0 : showWhole(last.atMs + machineClockMs)}`,
    `llat=${showWhole(latency.last)}`,
    `minlat=${showWhole(latency.min)}`,
    `avglat=${showWhole(latency.average)}`,
    `maxlat=${showWhole(latency.max)}`,
  ].join(',')
}

// --- dump

/** Sessions, their ephemeral nodes, connections. */
export function* dumpLines(view: AdminView): Generator<string, void> {
  const { database, leadership } = view.state
  yield 'SessionTracker dump:\n'
  if (leadership === undefined) yield* globalSessions(view)
  else yield* expirySets(view, 'Session Sets', leadership.sessions.size, sessionsOf(leadership.sessions))
  yield 'ephemeral nodes dump:\n'
  const owners = database.ephemerals.size - (reapableOf(database).size > 0 ? 1 : 0)
  yield `Sessions with Ephemerals (${owners}):\n`
  for (const [id, { paths }] of SortedMaps.entries(database.ephemerals)) {
    if (id === REAPER) continue
    yield `${showSessionId(id)}:\n`
    for (const [path] of SortedMaps.entries(paths)) yield `\t${path}\n`
  }
  yield 'Connections dump:\n'
  yield* expirySets(view, 'Connections Sets', view.connectionCount, connectionsOf(view))
}

/** A learner knows which sessions there are; when they expire is the leader's business. */
function* globalSessions({ state: { database } }: AdminView): Generator<string, void> {
  yield `Global Sessions(${database.sessions.size}):\n`
  for (const [id, timeoutMs] of SortedMaps.entries(database.sessions)) yield `${showSessionId(id)}\t${timeoutMs}ms\n`
}

/** When something expires, on the monotonic clock, and its line. */
type Expiring<A = string> = readonly [atMs: number, of: A]

function* sessionsOf(sessions: SessionTracker): Generator<Expiring, void> {
  for (const [id, { deadlineMs }] of SortedMaps.entries(sessions)) yield [deadlineMs, `\t${showSessionId(id)}\n`]
}

/** Who is not heard of for the time-out of its session; who has none, ten seconds after it came. */
function* connectionsOf({ connections, now, state, tickTimeMs }: AdminView): Generator<Expiring, void> {
  for (const { establishedAtMs, heardAtMs, id, remote } of connections()) {
    const session = SortedMaps.get(state.connections, id)
    const sinceMs = heardAtMs ?? establishedAtMs - now.wallMs + now.monotonicMs
    const atMs = deadlineOf(sinceMs, session?.timeoutMs ?? limits.sessionlessTimeoutMs, tickTimeMs)
    yield [atMs, `\tip: /${remote} sessionId: ${showSessionId(session?.sessionId ?? 0n)}\n`]
  }
}

/** What expires together stands together, the first to expire first. Pauses while it looks at all of them. */
export function* byExpiry<A, Pause>(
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

function* expirySets(
  { now }: AdminView,
  title: string,
  count: number,
  expiring: Iterable<Expiring>,
): Generator<string, void> {
  const sets = yield* byExpiry(expiring, '')
  yield `${title} (${sets.length})/(${count}):\n`
  for (const [atMs, lines] of sets) {
    yield `${lines.length} expire at ${showDate(atMs - now.monotonicMs + now.wallMs)}:\n`
    yield* lines
  }
}

/** As Java prints it: `Tue Nov 24 03:14:34 UTC 2026`. */
const showDate = (wallMs: number): string => {
  const [weekday = '', day, month, year, time] = new Date(wallMs).toUTCString().split(' ')
  return `${weekday.replace(',', '')} ${month} ${day} ${time} UTC ${year}`
}

// --- wchs, wchc, wchp: watches of data only, as with ZooKeeper

/** A connection has gone, and its watches are about to. */
export const sessionOf = ({ state }: AdminView, connection: ConnectionId): SessionId =>
  SortedMaps.get(state.connections, connection)?.sessionId ?? 0n

export function* watchesBySession(view: AdminView): Generator<string, void> {
  for (const [connection, paths] of dataWatchesByConnection(view.state.watches)) {
    let isFirst = true
    for (const path of paths) {
      if (isFirst) yield `${showSessionId(sessionOf(view, connection))}\n`
      isFirst = false
      yield `\t${path}\n`
    }
  }
}

export function* watchesByPath(view: AdminView): Generator<string, void> {
  for (const [path, connections] of dataWatchesByPath(view.state.watches)) {
    let isFirst = true
    for (const connection of connections) {
      if (isFirst) yield `${path}\n`
      isFirst = false
      yield `\t${showSessionId(sessionOf(view, connection))}\n`
    }
  }
}
