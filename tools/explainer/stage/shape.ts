/** SVG elements as plain data. The page renders them with Preact, and the README's animation writes them as text. */

export interface Shape {
  readonly tag: 'g' | 'circle' | 'rect' | 'path' | 'text'
  /** SVG attributes. `key` identifies the element from one picture to the next. */
  readonly attributes: Readonly<Record<string, string | number>>
  readonly children: readonly (Shape | string)[]
}

export interface Point {
  readonly x: number
  readonly y: number
}

const round = (value: number): number => Math.round(value * 10) / 10

/** Formats a point for a path or a transform. */
export const showPoint = ({ x, y }: Point): string => `${round(x)} ${round(y)}`

/** Groups shapes and moves their origin to `at`. */
export const group = (key: string, className: string, at: Point, children: readonly Shape[]): Shape => ({
  tag: 'g',
  attributes: { key, class: className, transform: `translate(${showPoint(at)})` },
  children,
})

/** Returns a circle around the origin. */
export const circle = (className: string, r: number): Shape => ({
  tag: 'circle',
  attributes: { class: className, r },
  children: [],
})

/** Returns a rounded rectangle that is centred on the origin. */
export const box = (width: number, height: number, rx: number): Shape => ({
  tag: 'rect',
  attributes: { x: round(-width / 2), y: -height / 2, width: round(width), height, rx },
  children: [],
})

/** Returns a line through the points. */
export const line = (key: string, className: string, points: readonly Point[]): Shape => ({
  tag: 'path',
  attributes: { key, class: className, d: `M${points.map(showPoint).join('L')}` },
  children: [],
})

/** Returns a line of text with its baseline at `y`. It is centred on `x`, unless its class aligns it differently. */
export const text = (className: string, y: number, content: string, x = 0): Shape => ({
  tag: 'text',
  attributes: { class: className, x: round(x), y: round(y) },
  children: [content],
})

/** Estimates the width of a label in a wide font. Capital letters are wider than other characters. */
export const widthOf = (label: string): number => 12 + 5.9 * label.length + 1.6 * (label.match(/[A-Z]/g)?.length ?? 0)

/** Returns a label on a rounded background. */
export const pill = (key: string, className: string, at: Point, label: string): Shape =>
  group(key, `pill ${className}`, at, [box(widthOf(label), 16, 8), text('label', 3.4, label)])

/** Returns the point at `fraction` of the way from one point to another, moved `aside` units to the right. */
export const between = (from: Point, to: Point, fraction: number, aside = 0): Point => {
  const [dx, dy] = [to.x - from.x, to.y - from.y]
  const length = Math.hypot(dx, dy) || 1
  return { x: from.x + dx * fraction - (dy / length) * aside, y: from.y + dy * fraction + (dx / length) * aside }
}
