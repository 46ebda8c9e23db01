/** Renders a series of values as an inline SVG sparkline. */

const WIDTH = 240
const HEIGHT = 56
/** Vertical margin that keeps the line from being clipped. */
const MARGIN = 2

/**
 * Returns the SVG markup. `capacity` is the number of values that fill the chart's width. A shorter series is aligned
 * to the right.
 */
export const sparklineOf = (values: readonly (number | undefined)[], capacity: number, title: string): string => {
  // The lower bound avoids a division by zero when all values are zero.
  const top = Math.max(maximumOf(values), Number.MIN_VALUE)
  const x = (index: number): number => WIDTH - ((values.length - 1 - index) * WIDTH) / Math.max(1, capacity - 1)
  const y = (value: number): number => HEIGHT - MARGIN - (value / top) * (HEIGHT - 2 * MARGIN)
  const lines = splitAtGaps(values).map((points) =>
    points.map(([index, value]) => `${round(x(index))},${round(y(value))}`),
  )
  /** Returns the polygon that fills the area between a line and the x axis. Each point has the form `x,y`. */
  const area = (points: readonly string[]): string => {
    const [first = '', last = ''] = [points[0]?.split(',')[0], points.at(-1)?.split(',')[0]]
    return `<polygon points="${first},${HEIGHT} ${points.join(' ')} ${last},${HEIGHT}"/>`
  }
  return [
    `<svg viewBox="0 0 ${WIDTH} ${HEIGHT}" preserveAspectRatio="none" role="img"><title>${title}</title>`,
    `<line x1="0" x2="${WIDTH}" y1="${HEIGHT}" y2="${HEIGHT}"/>`,
    ...lines.map((points) => `${area(points)}<polyline points="${points.join(' ')}"/>`),
    '</svg>',
  ].join('')
}

/** Returns the maximum value, or 0 if there are no values. */
export const maximumOf = (values: readonly (number | undefined)[]): number =>
  values.reduce<number>((maximum, value) => Math.max(maximum, value ?? 0), 0)

type Point = readonly [index: number, value: number]

/** Splits the series into contiguous segments at missing values. */
const splitAtGaps = (values: readonly (number | undefined)[]): readonly (readonly Point[])[] => {
  const segments: Point[][] = [[]]
  values.forEach((value, index) => {
    if (value === undefined) segments.push([])
    else segments.at(-1)?.push([index, value])
  })
  return segments.filter((points) => points.length > 0)
}

const round = (value: number): number => Math.round(value * 10) / 10
