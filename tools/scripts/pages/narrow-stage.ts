/**
 * Rearranges the explainer's stage of three servers for the README's animation. An image shrinks as a whole, so its
 * labels stay readable on a phone only if it is narrow: at a width of 340 px, a label of 10 units is 11 px high.
 */
import { wrap } from '../../../simulation/reports/columns.js'
import type { View } from '../../explainer/run/view.js'
import type { Caption } from '../../explainer/stage/captions.js'
import { drawMessages, isBlocked } from '../../explainer/stage/draw-messages.js'
import { drawStage } from '../../explainer/stage/draw-stage.js'
import type { Layout } from '../../explainer/stage/layout.js'
import { layoutOf } from '../../explainer/stage/layout.js'
import type { Moment } from '../../explainer/stage/narration.js'
import type { Point, Shape } from '../../explainer/stage/shape.js'
import { group, showPoint, text } from '../../explainer/stage/shape.js'

/** The visible area. The headline lies above the stage, at negative y. */
export const FRAME = { x: -6, y: -42, width: 308, height: 458 }

const LINE_CHARACTERS = 38
const LINE_HEIGHT = 18

const CLIENT = { x: 38, y: 62 }
const LEFT = { x: 50, y: 236 }
const RIGHT = { x: 246, y: 236 }
const TOP = { x: 196, y: 62 }
/** The distance that a message keeps from the centre of a client or server, so that it covers none of their labels. */
const CLEARANCE = 27

/** New positions, by key, for the labels that would leave the frame or lie in the way of a message. */
const MOVED: Readonly<Record<string, Point>> = {
  'link 1 3 cut': { x: 100, y: 177 },
  'link 2 3 cut': { x: 229, y: 177 },
  'legend known': { x: 12, y: 403 },
  'legend quorum stored': { x: 12, y: -6 },
  'legend quorum promised': { x: 12, y: 8 },
}

const narrowLayoutOf = (view: View): Layout => ({
  ...layoutOf(view),
  centre: { x: 164, y: 178 },
  serverAt: (id) => [LEFT, RIGHT][id - 1] ?? TOP,
  clientAt: () => CLIENT,
})

/** Returns everything that stands still, with the headline at the top. */
export const drawNarrowStage = (moment: Moment, { headline, overlap }: Caption): readonly Shape[] => {
  const stage = drawStage(moment, overlap, narrowLayoutOf(moment.view)).map((shape) => {
    const { key = '' } = shape.attributes
    const at = MOVED[key]
    return at === undefined ? shape : moveTo(shape, at)
  })
  const lines = wrap(headline, LINE_CHARACTERS).map((line, index) => text('headline', index * LINE_HEIGHT, line))
  return [...stage, group('caption', 'caption', { x: 6, y: -20 }, lines)]
}

/** Returns the messages in flight. It omits those that cannot arrive, because they would only cover other labels. */
export const drawNarrowMessages = (view: View, next: View | undefined, progress: number): readonly Shape[] => {
  const isDown = (id: number): boolean => view.servers.some((server) => server.id === id && server.status === 'down')
  const messages = view.messages.filter((message) => !isBlocked(view, message) && !isDown(message.to))
  return drawMessages({ ...view, messages }, next, progress, narrowLayoutOf(view)).map(keepClear)
}

/** Shortens the path of a message on a level link, because a long label would cover its sender or receiver. */
const keepClear = (message: Shape): Shape => {
  const { x, y } = positionOf(message)
  const [from, to] = y === TOP.y ? [CLIENT, TOP] : [LEFT, RIGHT]
  const [background] = message.children
  if (Math.abs(y - from.y) > 1.5 * CLEARANCE || typeof background !== 'object') return message
  const { width } = background.attributes
  const margin = CLEARANCE + Number(width) / 2
  return moveTo(message, { x: Math.min(Math.max(x, from.x + margin), to.x - margin), y })
}

/** Returns the origin of a group. */
export const positionOf = ({ attributes: { transform } }: Shape): Point => {
  const [x = 0, y = 0] = String(transform).slice('translate('.length, -')'.length).split(' ').map(Number)
  return { x, y }
}

const moveTo = (shape: Shape, at: Point): Shape => ({
  ...shape,
  attributes: { ...shape.attributes, transform: `translate(${showPoint(at)})` },
})
