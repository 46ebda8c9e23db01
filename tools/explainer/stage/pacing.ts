/** Converts simulated time to playback time. Messages move in slow motion, and waits and repeated votes are skipped. */
import type { ClientWrite } from '../run/frame.js'
import type { View } from '../run/view.js'
import type { Caption } from './captions.js'
import type { Moment } from './narration.js'

/** The playback time for one simulated millisecond. A message takes a few simulated milliseconds. */
const SLOW_MOTION = 230
/** The limit for the time between two moments, so that a timeout of seconds passes quickly. */
const MAX_GAP_MS = 700
/** The time in which a request or a response crosses the stage. */
const CLIENT_FLIGHT_MS = 650
const ROUTINE_SPEEDUP = 4
/** More pending writes than this are a burst, which is played faster. */
const MAX_SINGLE_WRITES = 2
const BURST_SPEEDUP = 20
const READING_MS_PER_CHARACTER = 32
const MIN_READING_MS = 1200

/** A request or a response between a client and its server. */
export interface ClientFlight {
  readonly kind: 'request' | 'response'
  readonly write: ClientWrite
}

const pendingIn = ({ writes }: View): readonly ClientWrite[] => writes.filter(({ outcome }) => outcome === 'pending')

/** Returns the client message that travels between two consecutive views. A burst has none. */
export const clientFlightOf = (before: View, after: View): ClientFlight | undefined => {
  const sent = after.writes[before.writes.length]
  const pending = pendingIn(before)
  if (pending.length >= MAX_SINGLE_WRITES) return undefined
  if (sent !== undefined) return { kind: 'request', write: sent }
  const answered = after.writes.find(({ id, outcome }) => outcome === 'acknowledged' && id === pending[0]?.id)
  return answered === undefined ? undefined : { kind: 'response', write: answered }
}

/** Returns the time that a reader needs for a caption. */
export const readingMs = ({ headline, detail = '' }: Caption): number =>
  MIN_READING_MS + READING_MS_PER_CHARACTER * (headline.length + detail.length)

/** Returns the playback time between two consecutive moments, without the time to read a caption. */
export const motionMs = (from: Moment, to: Moment): number => {
  if (clientFlightOf(from.view, to.view) !== undefined) return CLIENT_FLIGHT_MS
  const gapMs = Math.min(MAX_GAP_MS, SLOW_MOTION * (to.view.atMs - from.view.atMs))
  if (pendingIn(from.view).length > MAX_SINGLE_WRITES) return gapMs / BURST_SPEEDUP
  return to.isRoutine ? gapMs / ROUTINE_SPEEDUP : gapMs
}

/** Returns the playback time between two consecutive moments. Time slows down while a new caption is read. */
export const durationMs = (from: Moment, to: Moment): number =>
  Math.max(motionMs(from, to), from.caption === undefined ? 0 : readingMs(from.caption))
