/** Streams the lines of a script, a dump, a client history or a trace with bounded memory. */
import { createReadStream } from 'node:fs'
import { fileErrorOf, InputError } from '../small-file.js'
import { showError } from '../../text/configuration-error.js'
import { textIn } from '../../text/utf8.js'

export const STANDARD_INPUT = '-'

const MIB = 1024 * 1024
export const MAX_LINE_BYTES = 32 * MIB
const LINE_FEED = 0x0a

/**
 * Yields the lines of `file`, or of standard input for `-`, without their ends. Rejects with an InputError if reading
 * fails, or at the first line that is too long or not in UTF-8.
 */
export async function* linesOf(file: string, maxBytes = MAX_LINE_BYTES): AsyncGenerator<string, undefined> {
  let number = 1
  let length = 0
  const parts: Buffer[] = []
  const refuse = (problem: string): never => {
    throw new InputError(`${file === STANDARD_INPUT ? 'standard input' : file}:${number}: ${problem}`)
  }
  const takeLines = (): readonly string[] => {
    const text = textIn(Buffer.concat(parts.splice(0))) ?? refuse(NOT_UTF8)
    // Any line may begin with a byte-order mark, because users concatenate files. A lone CR ends a line too.
    const lines = text.replaceAll(/^\ufeff|\r?\n$|\r$/g, '').split('\r')
    number += lines.length
    length = 0
    return lines
  }
  for await (const chunk of chunksOf(file))
    for (let start = 0; start < chunk.length;) {
      const part = chunk.subarray(start, chunk.indexOf(LINE_FEED, start) + 1 || chunk.length)
      start += part.length
      length += part.length
      parts.push(part)
      // A zero byte is valid UTF-8, but it is the only sign of UTF-16 without a mark.
      if (part.includes(0)) refuse(NOT_UTF8)
      if (length > maxBytes)
        refuse(`the line is too long (over ${maxBytes / MIB} MiB). Check that it is the right file`)
      if (part.at(-1) === LINE_FEED) for (const line of takeLines()) yield line
    }
  if (length > 0) yield* takeLines()
  return undefined
}

const NOT_UTF8 =
  'the line has invalid UTF-8 or a zero byte. Save the file as UTF-8, or unpack it if it is compressed. If it is in UTF-16, convert it with "iconv -f UTF-16 -t UTF-8". Binary data needs an encoding such as base64'

async function* chunksOf(file: string): AsyncGenerator<Buffer, void> {
  try {
    yield* file === STANDARD_INPUT ? process.stdin : createReadStream(file)
  } catch (error) {
    throw new InputError(showError(fileErrorOf(file, error)))
  }
}
