/** Prints the results and errors of commands. The streams escape control characters (terminal.ts). */
import { elide } from '../../src/text/configuration-error.js'
import { EXIT } from './exit-code.js'
import { type Color, draw, type Output, type Stroke } from './terminal.js'

/** Writes text and waits until it is flushed. Leaves errors to `guardStandardStreams`. */
export const printText = (text: string, stream: NodeJS.WriteStream = process.stdout): Promise<void> =>
  new Promise((resolve) => {
    stream.write(text, () => {
      resolve()
    })
  })

const VERDICT_COLORS: ReadonlyMap<string, Color> = new Map([
  ...['held', 'proved', 'consistent', 'caught', 'serving'].map((word) => [word, 'green'] as const),
  ...['violated', 'violation', 'NOT proved', 'NOT caught'].map((word) => [word, 'red'] as const),
  ...['unknown', 'inconclusive', 'incomplete', 'interrupted', 'no response'].map((word) => [word, 'yellow'] as const),
])

const VERDICT = new RegExp(`(?<=^|: )(${[...VERDICT_COLORS.keys()].join('|')})(?=$|:| as | after )`, 'm')

/**
 * Colors the verdict that starts a line or follows its subject. A user's text may contain such a word too. So the
 * indented details stay plain, and so does a line with two verdicts.
 */
const colorVerdict = (line: string): readonly Stroke[] => {
  const [before = '', text = '', after = '', another] = line.split(VERDICT, 4)
  const color = VERDICT_COLORS.get(text)
  if (color === undefined || another !== undefined || /^\s/.test(line)) return [line]
  return [before, { kind: 'Colored', color, text }, after]
}

/** Prints a report for people, and waits until it is flushed. It has no colors in a pipe or with NO_COLOR. */
export const printReport = (
  text: string,
  stream: Output & Pick<NodeJS.WriteStream, 'hasColors'> = process.stdout,
): Promise<void> =>
  new Promise((resolve) => {
    const hasColors = stream.isTTY === true && stream.hasColors()
    draw(stream, hasColors ? text.split(/(?<=\n)/).flatMap(colorVerdict) : [text], () => resolve())
  })

export interface JsonFlag {
  /** Prints one JSON document to standard output instead of text. */
  readonly json?: true
}

/** Prints a command's result and a newline: `value` with `--json`, and otherwise `text`. */
export const printResult = ({ json }: JsonFlag, value: object, text: string): Promise<void> =>
  json === true ? printText(`${JSON.stringify(value)}\n`) : printReport(`${text}\n`)

/** Longer errors are shortened. Only one that quotes a huge value reaches this length. */
const MAX_ERROR_LENGTH = 10_000

/** Prints an error and returns `exitCode`. */
export const reportError = (why: string, exitCode: number): number => {
  process.stderr.write(`error: ${elide(why, MAX_ERROR_LENGTH)}\n`)
  return exitCode
}

/** Prints a usage error and returns exit code 2. */
export const reportUsageError = (why: string): number => reportError(why, EXIT.usage)
