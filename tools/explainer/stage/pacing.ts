/** Converts simulated time to playback time. Messages move in slow motion, and idle time and repeated votes are skipped. */
import type { ClientWrite } from '../run/frame.js'
import type { View } from '../run/view.js'
import type { Caption } from './captions.js'
import type { Moment } from './narration.js'

/** The factors by which the user can speed up playback. */
export const SPEEDS: readonly number[] = [0.5, 1, 2, 4, 8]

/** The playback time for one simulated millisecond. A message takes a few simulated milliseconds. */
const SLOW_MOTION = 230
/** The limit for the time between two moments, so that an idle time of seconds passes quickly. */
const MAX_GAP_MS = 700
/** The time in which a request or a response crosses the stage. */
const CLIENT_FLIGHT_MS = 650
const ROUTINE_SPEEDUP = 4
/** More pending writes than this are a burst, which is played faster. */
const MAX_SINGLE_WRITES = 2
const BURST_SPEEDUP = 20
/** The playback time in which a whole timeout runs down, and the time for which an expired one stays. */
const COUNTDOWN_MS = 2000
const EXPIRY_MS = 600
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
const readingMs = ({ headline, detail = '' }: Caption): number =>
  MIN_READING_MS + READING_MS_PER_CHARACTER * (headline.length + detail.length)

/** Returns the playback time between two consecutive moments, without the time to read a caption. */
export const motionMs = (from: Moment, to: Moment): number => {
  if (clientFlightOf(from.view, to.view) !== undefined) return CLIENT_FLIGHT_MS
  const gapMs = Math.min(MAX_GAP_MS, SLOW_MOTION * (to.view.atMs - from.view.atMs))
  if (pendingIn(from.view).length > MAX_SINGLE_WRITES) return gapMs / BURST_SPEEDUP
  return to.isRoutine ? gapMs / ROUTINE_SPEEDUP : gapMs
}

/** Returns the playback time that the user needs to see the timeouts of `from` run down or expire. */
const timeoutsMs = ({ view }: Moment, to: Moment): number =>
  view.servers
    .map(({ timeout }) => {
      if (timeout === undefined) return 0
      if (timeout.kind === 'expired') return EXPIRY_MS
      return COUNTDOWN_MS * Math.min(1, (to.view.atMs - view.atMs) / timeout.durationMs)
    })
    .reduce((one, other) => Math.max(one, other), 0)

/** Returns the playback time between two consecutive moments. Time slows down for a new caption and for timeouts. */
export const durationMs = (from: Moment, to: Moment): number =>
  Math.max(motionMs(from, to), from.caption === undefined ? 0 : readingMs(from.caption), timeoutsMs(from, to))
