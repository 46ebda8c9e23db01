/**
 * The one place through which text leaves a command. The standard streams escape all that is written to them, whether
 * by a command, by Commander or by Node. Only this file can write a control sequence, so no text can inject one.
 *
 * Escaping leaves JSON valid and equal, because control characters occur only in its strings.
 */
import { Writable } from 'node:stream'
import { StringDecoder } from 'node:string_decoder'
import { plainLines } from '../../src/text/plain-text.js'

type Done = (error?: Error | null) => void

/** A standard stream, or a test's stand-in. */
export interface Output {
  readonly write: (text: string, done?: Done) => unknown
  readonly isTTY?: boolean
  readonly columns?: number
}

/** The `write` that each stream had before {@link escapeAllWrites}. */
const exactWrites = new WeakMap<Output, Output['write']>()

const writeExactly = (output: Output, text: string, done?: Done): void =>
  void (exactWrites.get(output) ?? output.write).call(output, text, done)

/** Makes the stream escape every control character except newline and tab. It reads bytes as UTF-8. */
export const escapeAllWrites = (stream: Writable): void => {
  const write = stream.write.bind(stream)
  const decoder = new StringDecoder()
  exactWrites.set(stream, write)
  stream.write = (chunk: string | Uint8Array, encoding?: BufferEncoding | Done, done?: Done): boolean => {
    const text = typeof chunk === 'string' ? chunk : decoder.write(chunk)
    return write(plainLines(text), typeof encoding === 'function' ? encoding : done)
  }
}

const COLOR_CODES = { red: 31, green: 32, yellow: 33 } as const

export type Color = keyof typeof COLOR_CODES

/** Text, or an instruction for the terminal. */
export type Stroke =
  | string
  | { readonly kind: 'Colored'; readonly color: Color; readonly text: string }
  | { readonly kind: 'EraseLine' }
  /** Erases the current row, that many rows above it, and all below. */
  | { readonly kind: 'EraseRows'; readonly above: number }

const render = (stroke: Stroke): string => {
  if (typeof stroke === 'string') return plainLines(stroke)
  switch (stroke.kind) {
    case 'Colored':
      return `\u001b[${COLOR_CODES[stroke.color]}m${plainLines(stroke.text)}\u001b[39m`
    case 'EraseLine':
      return '\r\u001b[K'
    case 'EraseRows':
      return `${stroke.above === 0 ? '' : `\u001b[${stroke.above}A`}\r\u001b[0J`
  }
}

/** Writes the strokes at once, so that nothing flickers. Calls `done` when they are flushed. */
export const draw = (output: Output, strokes: readonly Stroke[], done?: Done): void =>
  writeExactly(output, strokes.map(render).join(''), done)

/**
 * Returns a stream for Node's line editor, which moves the cursor itself. The caller must escape the prompt, the history
 * and the completions.
 */
export const lineEditorOutput = (terminal: NodeJS.WriteStream): Writable => {
  const output = new Writable({
    decodeStrings: false,
    write: (text: string, _encoding, done) => {
      writeExactly(terminal, text)
      done()
    },
  })
  terminal.on('resize', () => output.emit('resize'))
  return Object.defineProperty(output, 'columns', { get: () => terminal.columns })
}
