/** Measures and validates UTF-8 text. */

const encoder = new TextEncoder()
const scratch = new Uint8Array(8192)
/** For text up to this length, a loop is faster than the native encoder or a regular expression. */
const SHORT_TEXT = 40

/** Returns the UTF-8 length of a text in bytes, using a fixed buffer. A lone surrogate counts as U+FFFD. */
export const utf8Length = (text: string): number => {
  if (text.length <= SHORT_TEXT && isAscii(text)) return text.length
  let length = 0
  for (let rest = text; rest !== '';) {
    const { read, written } = encoder.encodeInto(rest, scratch)
    length += written
    if (read === rest.length) break
    rest = rest.slice(read)
  }
  return length
}

const NON_ASCII = /[\u0080-\uffff]/

/** Returns whether all characters of a text are ASCII. */
export const isAscii = (text: string): boolean => {
  if (text.length > SHORT_TEXT) return !NON_ASCII.test(text)
  for (let index = 0; index < text.length; index++) if (text.charCodeAt(index) >= 0x80) return false
  return true
}

const strict = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true })

/** Decodes UTF-8. Returns `undefined` for invalid input. */
export const textIn = (bytes: Uint8Array): string | undefined => {
  try {
    return strict.decode(bytes)
  } catch {
    return undefined
  }
}
