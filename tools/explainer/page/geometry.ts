/** The layout of the network diagram. Servers are arranged in a ring, and messages are drawn on the links. */
import { between, type Point } from '../stage/shape.js'

export const WIDTH = 440
export const HEIGHT = 320
export const SERVER_RADIUS = 34

const RADIUS = { x: 165, y: 116 }
/** The offset of a message from its link, which keeps the two directions apart. */
const LANE_OFFSET = 11

/** Returns the position of a server in the ring. As on the stage, the last server is at the top. */
export const pointOf = (index: number, count: number): Point => {
  const angle = (-2 * Math.PI * (index + 1)) / count - Math.PI / 2
  // A triangle reaches less far below its centre than above it, so it is shifted further down.
  const centerY = count === 3 ? HEIGHT / 2 + 26 : HEIGHT / 2 + 4
  return { x: WIDTH / 2 + RADIUS.x * Math.cos(angle), y: centerY + RADIUS.y * Math.sin(angle) }
}

/** Returns the position of a message on a link. The first message in the queue is closest to the receiver. */
export const messagePoint = (from: Point, to: Point, queueIndex: number): Point =>
  // The first message is 68% of the way to the receiver. Later ones queue behind it, back to 30%.
  between(from, to, Math.max(0.3, 0.68 - 0.1 * queueIndex), LANE_OFFSET)

const TARGET_RADIUS = SERVER_RADIUS + 14
const MAX_LINK_DISTANCE = 48

/**
 * Returns the action for a dragged message that is released at `point`, or undefined if there is none. The message is
 * delivered if released on the receiver, delayed if released on the sender, and dropped if released away from the link.
 */
export const dropActionAt = (point: Point, from: Point, to: Point): 'arrive' | 'delay' | 'lose' | undefined => {
  if (distance(point, to) < TARGET_RADIUS) return 'arrive'
  if (distance(point, from) < TARGET_RADIUS) return 'delay'
  return distance(point, nearestOn(point, from, to)) > MAX_LINK_DISTANCE ? 'lose' : undefined
}

const distance = (one: Point, other: Point): number => Math.hypot(one.x - other.x, one.y - other.y)

/** Returns the point of the line segment from `from` to `to` that is closest to `point`. */
const nearestOn = (point: Point, from: Point, to: Point): Point => {
  const [dx, dy] = [to.x - from.x, to.y - from.y]
  // Project the point onto the line: 0 is `from` and 1 is `to`. `|| 1` avoids a division by zero.
  const along = ((point.x - from.x) * dx + (point.y - from.y) * dy) / (dx * dx + dy * dy || 1)
  const fraction = Math.min(1, Math.max(0, along))
  return { x: from.x + dx * fraction, y: from.y + dy * fraction }
}
