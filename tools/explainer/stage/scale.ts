/**
 * Maps the positions of a run to places on the time line, from 0 to 1. Each chapter gets the width that its name needs,
 * and starts below the middle of that name. Between two chapters, the scale is linear.
 */
import type { Chapter } from './player.js'

export interface Scale {
  readonly placeOf: (position: number) => number
  readonly positionAt: (place: number) => number
}

/** Returns the width of a chapter's name with its margins, in characters. */
export const widthOfChapter = ({ title }: Chapter): number => title.length + 3

/** Returns the width of all names, in characters. */
export const widthOfChapters = (chapters: readonly Chapter[]): number =>
  chapters.reduce((sum, chapter) => sum + widthOfChapter(chapter), 0)

/** Returns the scale for the positions from `start` to `last`. It ends before chapters that are not reached yet. */
export const scaleOf = (chapters: readonly Chapter[], start: number, last: number): Scale => {
  const total = widthOfChapters(chapters)
  const [positions, places] = [[start], [0]]
  let end = 1
  for (const [index, chapter] of chapters.entries()) {
    if (chapter.position === undefined || chapter.position <= (positions.at(-1) ?? start)) continue
    end = widthOfChapters(chapters.slice(0, index + 1)) / total
    positions.push(chapter.position)
    places.push(end - widthOfChapter(chapter) / total / 2)
  }
  if (last > (positions.at(-1) ?? start)) {
    positions.push(last)
    places.push(end)
  }
  return {
    placeOf: (position) => interpolate(positions, places, position),
    positionAt: (place) => Math.round(interpolate(places, positions, place)),
  }
}

/** Evaluates the piecewise linear function through the points (`xs`, `ys`). `xs` ascends, and `x` is at least `xs[0]`. */
const interpolate = (xs: readonly number[], ys: readonly number[], x: number): number => {
  const index = xs.findLastIndex((each) => each <= x)
  const [[x0 = 0, x1 = Infinity], [y0 = 0, y1 = y0]] = [xs.slice(index), ys.slice(index)]
  return y0 + ((y1 - y0) * (x - x0)) / (x1 - x0)
}
