/**
 * Draws the README's animation: a leader crashes, and an acknowledged write survives. It plays a preset of the
 * explainer with the explainer's drawing code, and writes the result as one SVG file with SMIL animations.
 *
 * A *preset* is a scripted run, and a *moment* is one of its states, with an optional caption. An *interval* is the
 * time during which the animation shows one moment.
 */
import { isLeft } from 'fp-ts/lib/Either.js'
import { changeOfLeader } from '../../explainer/run/failover.js'
import type { Caption } from '../../explainer/stage/captions.js'
import type { Moment } from '../../explainer/stage/narration.js'
import { motionMs } from '../../explainer/stage/pacing.js'
import { captionAt, momentsOf, openPreset, seek } from '../../explainer/stage/player.js'
import type { Shape } from '../../explainer/stage/shape.js'
import { showPoint } from '../../explainer/stage/shape.js'
import { escapeText } from '../../../src/text/markup.js'
import { FRAME, drawNarrowMessages, drawNarrowStage, positionOf } from './narrow-stage.js'

/** Pixels per unit on a wide screen. Without a size of its own, the image would grow to the width of the page. */
const DESKTOP_SCALE = 1.25
const SPEEDUP = 2
const HEADLINE_MS = 2000
/** The time for which the picture of the two quorums, and the last picture, stay. */
const HOLD_MS = 4000

/** The time during which one moment is shown. */
interface Interval {
  readonly moment: Moment
  readonly next: Moment | undefined
  readonly caption: Caption
  readonly fromMs: number
  readonly toMs: number
}

/** Returns the SVG document. `css` is the explainer's stage.css. */
export const failoverAnimation = (css: string): string => {
  const intervals = intervalsOfPreset()
  const last = intervals.at(-1)
  // A reader who prefers reduced motion sees only this picture, which shows how the two quorums overlap.
  const still = intervals.find(({ caption }) => caption.overlap !== undefined)
  if (last === undefined || still === undefined) throw new Error('the preset has no change of leader')
  const { x, y, width, height } = FRAME
  const size = `width="${width * DESKTOP_SCALE}" height="${height * DESKTOP_SCALE}"`
  return [
    `<svg xmlns="http://www.w3.org/2000/svg" class="stage" ${size} viewBox="${x} ${y} ${width} ${height}" role="img">`,
    `<title>${escapeText(`${changeOfLeader.title}. ${changeOfLeader.ending ?? ''}`)}</title>`,
    `<style>${css}${EXTRA_CSS}</style>`,
    `<rect class="paper" x="${x}" y="${y}" width="${width}" height="${height}" rx="10"/>`,
    `<g class="still">${pictureOf(still)
      .map((shape) => markupOf(shape))
      .join('')}</g>`,
    '<g class="moving">',
    ...animatePictures(intervals, last.toMs),
    ...animateMessages(intervals, last.toMs),
    '</g></svg>\n',
  ].join('\n')
}

/** A reader who prefers reduced motion sees only the picture of the two quorums. */
const EXTRA_CSS = `
.paper { fill: var(--paper) }
.stage .headline { text-anchor: start; font-size: 14px }
.stage .key .note { font-size: 10px }
.still { display: none }
@media (prefers-reduced-motion: reduce) { .still { display: inline } .moving { display: none } }
`

/** Plays the preset until the new leader is established, and returns when each moment is shown. */
const intervalsOfPreset = (): readonly Interval[] => {
  const opened = openPreset(changeOfLeader)
  if (isLeft(opened)) throw new Error(opened.left)
  const player = opened.right
  const moments = momentsOf(player)
  // One caption asks a question about the change of leader. The animation ends at the first later moment without
  // messages in flight.
  const question = moments.findIndex(({ caption }) => caption?.answer !== undefined)
  const end = moments.findIndex(({ view }, position) => position > question && view.messages.length === 0)
  const intervals: Interval[] = []
  // The moments before `player.start` only set up the run.
  for (const [offset, moment] of moments.slice(player.start, end + 1).entries()) {
    const position = player.start + offset
    const next = position === end ? undefined : moments[position + 1]
    const fromMs = intervals.at(-1)?.toMs ?? 0
    const caption = captionAt(seek(player, position))
    intervals.push({ moment, next, caption, fromMs, toMs: fromMs + durationOf(moment, next) })
  }
  return intervals.filter(({ fromMs, toMs }) => toMs > fromMs)
}

const durationOf = (moment: Moment, next: Moment | undefined): number => {
  if (next === undefined || moment.caption?.overlap !== undefined) return HOLD_MS
  return moment.caption === undefined ? motionMs(moment, next) / SPEEDUP : HEADLINE_MS
}

const pictureOf = ({ moment, caption }: Interval): readonly Shape[] => drawNarrowStage(moment, caption)

/** Serializes a shape. `animations` are added to its children. */
const markupOf = ({ tag, attributes, children }: Shape, animations = ''): string => {
  const written = Object.entries(attributes).filter(([name]) => name !== 'key')
  const head = written.map(([name, value]) => ` ${name}="${escapeText(String(value))}"`).join('')
  const body = children.map((child) => (typeof child === 'string' ? escapeText(child) : markupOf(child))).join('')
  return `<${tag}${head}>${body}${animations}</${tag}>`
}

/** Returns the attributes of an endless animation that takes each value at its time. */
const keyframes = (steps: readonly (readonly [atMs: number, value: string])[], totalMs: number): string =>
  `values="${steps.map(([, value]) => value).join(';')}" ` +
  `keyTimes="${steps.map(([atMs]) => Number((atMs / totalMs).toFixed(5))).join(';')}" ` +
  `dur="${Math.round(totalMs)}ms" repeatCount="indefinite"`

/** Returns the animation that shows an element only during the given intervals. */
const visibleDuring = (shown: readonly Interval[], all: readonly Interval[], totalMs: number): string => {
  const steps = all
    .map((interval) => [interval.fromMs, shown.includes(interval) ? 'visible' : 'hidden'] as const)
    .filter(([, value], index, list) => value !== list[index - 1]?.[1])
  return `<animate attributeName="visibility" calcMode="discrete" ${keyframes(steps, totalMs)}/>`
}

/** Writes each distinct shape once, with the times at which it is visible. Lines go behind all other shapes. */
const animatePictures = (intervals: readonly Interval[], totalMs: number): readonly string[] => {
  const uses = new Map<string, { readonly shape: Shape; readonly shown: readonly Interval[] }>()
  for (const interval of intervals)
    for (const shape of pictureOf(interval))
      uses.set(markupOf(shape), { shape, shown: [...(uses.get(markupOf(shape))?.shown ?? []), interval] })
  return [...uses.values()]
    .toSorted((one, other) => Number(other.shape.tag === 'path') - Number(one.shape.tag === 'path'))
    .map(({ shape, shown }) => markupOf(shape, visibleDuring(shown, intervals, totalMs)))
}

/** The positions of one message over time. */
interface Track {
  readonly shape: Shape
  readonly shown: Interval[]
  readonly points: (readonly [atMs: number, point: string])[]
}

/**
 * Returns one animated SVG element per track. A track holds one message's positions at the start and the end of each
 * interval that shows it.
 */
const animateMessages = (intervals: readonly Interval[], totalMs: number): readonly string[] => {
  const tracks = new Map<string | number, Track>()
  for (const interval of intervals) {
    const { moment, next, fromMs, toMs } = interval
    // `progress` runs from 0 to 1 within an interval. Start just above 0, because at 0 a client's message is not drawn.
    for (const [atMs, progress] of [
      [fromMs, Number.EPSILON],
      [toMs, 1],
    ] as const)
      for (const shape of drawNarrowMessages(moment.view, next?.view, progress)) {
        const { key = '' } = shape.attributes
        const track = tracks.getOrInsert(key, { shape, shown: [], points: [] })
        track.shown.push(interval)
        track.points.push([atMs, showPoint(positionOf(shape))])
      }
  }
  return [...tracks.values()].map(({ shape, shown, points }) => {
    // The keyframes of a continuous animation must cover the whole duration.
    const steps = [[0, points[0]?.[1] ?? ''] as const, ...points, [totalMs, points.at(-1)?.[1] ?? ''] as const]
    const motion = `<animateTransform attributeName="transform" type="translate" ${keyframes(steps, totalMs)}/>`
    return markupOf(shape, visibleDuring(shown, intervals, totalMs) + motion)
  })
}
