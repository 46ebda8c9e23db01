/** Prints the results and errors of commands. */
import { EXIT } from './exit-code.js'

/** Writes text and waits until it is flushed. Leaves errors to `guardStandardStreams`. */
export const printText = (text: string, stream: NodeJS.WriteStream = process.stdout): Promise<void> =>
  new Promise((resolve) => {
    stream.write(text, () => {
      resolve()
    })
  })

const [RED, GREEN, YELLOW] = [31, 32, 33]

/** The ANSI color of each verdict. */
const VERDICT_COLORS: ReadonlyMap<string, number> = new Map([
  ...['held', 'proved', 'consistent', 'caught', 'serving'].map((word) => [word, GREEN] as const),
  ...['violated', 'violation', 'NOT proved', 'NOT caught'].map((word) => [word, RED] as const),
  ...['unknown', 'inconclusive', 'incomplete', 'interrupted', 'no response'].map((word) => [word, YELLOW] as const),
])

const VERDICT = new RegExp(`(?<=^|: )(?:${[...VERDICT_COLORS.keys()].join('|')})(?=$|:| as | after )`, 'gm')

/** Colors each verdict that starts a line or follows its subject. Leaves the text plain in a pipe or with NO_COLOR. */
export const colorVerdicts = (text: string, stream: Pick<NodeJS.WriteStream, 'isTTY' | 'hasColors'>): string =>
  stream.isTTY && stream.hasColors()
    ? text.replace(VERDICT, (word) => `\u001b[${VERDICT_COLORS.get(word)}m${word}\u001b[39m`)
    : text

/** Prints a report for people. */
export const printReport = (text: string, stream: NodeJS.WriteStream = process.stdout): Promise<void> =>
  printText(colorVerdicts(text, stream), stream)

export interface JsonFlag {
  /** Prints one JSON document to standard output instead of text. */
  readonly json?: true
}

/** Prints a command's result and a newline: `value` with `--json`, and otherwise `text`. */
export const printResult = ({ json }: JsonFlag, value: object, text: string): Promise<void> =>
  json === true ? printText(`${JSON.stringify(value)}\n`) : printReport(`${text}\n`)

/** Prints an error and returns `exitCode`. */
export const reportError = (why: string, exitCode: number): number => {
  process.stderr.write(`error: ${why}\n`)
  return exitCode
}

/** Prints a usage error and returns exit code 2. */
export const reportUsageError = (why: string): number => reportError(why, EXIT.usage)
