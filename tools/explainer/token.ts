/** Encodes and decodes replay tokens with browser APIs. The format is the same as in tools/cli/fuzz/token.ts. */
import type { Either } from 'fp-ts/lib/Either.js'
import { left } from 'fp-ts/lib/Either.js'
import type { Scenario } from '../../simulation/world/scenario/scenario.js'
import { parseScenario, renderScenario } from '../../simulation/world/scenario/scenario.js'
import { isHostJson, MAX_JSON_BYTES, PREFIX } from '../../simulation/world/scenario/token-format.js'

/** Encodes a scenario as a token for `zab fuzz --replay`. */
export const packInBrowser = async (scenario: Scenario): Promise<string> => {
  const text = new Blob([renderScenario(scenario)]).stream()
  const bytes = await bytesOf(text.pipeThrough(new CompressionStream('deflate-raw')), MAX_JSON_BYTES)
  return PREFIX + bytes.toBase64({ alphabet: 'base64url', omitPadding: true })
}

/** Decodes a replay token. Returns Left if the token is malformed or too large. */
export const unpackInBrowser = async (token: string): Promise<Either<string, Scenario>> => {
  if (!token.startsWith(PREFIX)) return left(`The link is invalid: its replay token must start with "${PREFIX}".`)
  try {
    // A link may have its token in either alphabet, and one call of `fromBase64` accepts only one of them.
    const data = token.slice(PREFIX.length).replaceAll('-', '+').replaceAll('_', '/')
    const packed = new Blob([Uint8Array.fromBase64(data)]).stream()
    const bytes = await bytesOf(packed.pipeThrough(new DecompressionStream('deflate-raw')), MAX_JSON_BYTES)
    const json = new TextDecoder().decode(bytes)
    return isHostJson(json)
      ? left('The explainer cannot run whole servers. Use zab fuzz --replay TOKEN --html FILE.')
      : parseScenario(json)
  } catch {
    return left('The replay token is corrupt or truncated. Copy the whole link again.')
  }
}

/** Reads the whole stream. Throws a RangeError if it exceeds `maxBytes`. */
const bytesOf = async (stream: ReadableStream<Uint8Array<ArrayBuffer>>, maxBytes: number): Promise<Uint8Array> => {
  const chunks: Uint8Array<ArrayBuffer>[] = []
  let length = 0
  const reader = stream.getReader()
  for (let read = await reader.read(); !read.done; read = await reader.read()) {
    chunks.push(read.value)
    length += read.value.length
    if (length > maxBytes) throw new RangeError(`the stream exceeds ${maxBytes} bytes`)
  }
  return new Blob(chunks).bytes()
}
