/** Draws each timeout as a label above its server, and as an arc around the server that shrinks until it expires. */
import type { Timeout } from '../run/timeouts.js'
import type { View } from '../run/view.js'
import { TIMEOUTS } from '../run/vocabulary.js'
import { layoutOf } from './layout.js'
import type { Shape } from './shape.js'
import { circle, group, pill } from './shape.js'

/** A full arc leaves room for the epoch below the server. */
const ARC_DEGREES = 250

/** Returns the timeouts at `progress`, between 0 and 1, of the way from `view` to the next view. */
export const drawTimeouts = (view: View, next: View | undefined, progress: number): readonly Shape[] => {
  const { serverAt, serverRadius, isCrowded } = layoutOf(view)
  const nowMs = view.atMs + progress * ((next?.atMs ?? view.atMs) - view.atMs)
  return view.servers.flatMap(({ id, timeout }) =>
    timeout === undefined
      ? []
      : group(`timeout ${id}`, '', serverAt(id), [drawTimeout(timeout, nowMs, serverRadius, isCrowded)]),
  )
}

/** Draws a timeout for a server at the origin. An expired timeout has a full arc. */
export const drawTimeout = (timeout: Timeout, nowMs: number, serverRadius: number, isBrief = false): Shape => {
  const ring = circle('arc', serverRadius + 4)
  const fraction = timeout.kind === 'running' ? remainingMs(timeout.expiresAtMs, nowMs) / timeout.durationMs : 1
  // With this path length, a dash of length 1 is the full arc. The rotation centres the arc at the top.
  const dash = {
    pathLength: 360 / ARC_DEGREES,
    'stroke-dasharray': `${fraction.toFixed(3)} 2`,
    transform: `rotate(${-90 - ARC_DEGREES / 2})`,
  }
  return group('timeout', `timeout ${timeout.kind}`, { x: 0, y: 0 }, [
    { ...ring, attributes: { ...ring.attributes, ...dash } },
    pill('label', 'countdown', { x: 0, y: -serverRadius - 3 }, showTimeout(timeout, nowMs, isBrief)),
  ])
}

const remainingMs = (expiresAtMs: number, nowMs: number): number => Math.max(0, expiresAtMs - nowMs)

/** Describes a timeout, such as "timeout in 1.25 s", or briefly "1.25 s". */
export const showTimeout = (timeout: Timeout, nowMs: number, isBrief = false): string => {
  const { running, expired } = TIMEOUTS[timeout.timer]
  if (timeout.kind === 'expired') return expired
  const remaining = `${(remainingMs(timeout.expiresAtMs, nowMs) / 1000).toFixed(2)} s`
  return isBrief ? remaining : `${running} ${remaining}`
}
