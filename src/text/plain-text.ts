/**
 * Sanitizes untrusted text for display. Characters that could move the cursor, break a line, or hide or reorder text
 * become escapes such as `\u001b`. Lone surrogates are escaped too.
 */

/** Control and format characters (C0, C1, DEL, direction marks, joiners), line and paragraph separators, lone surrogates. */
const UNPRINTABLE = /[\p{Cc}\p{Cf}\p{Cs}\p{Zl}\p{Zp}]/gu

const UNPRINTABLE_EXCEPT_NEWLINE_AND_TAB = /(?![\n\t])[\p{Cc}\p{Cf}\p{Cs}\p{Zl}\p{Zp}]/gu

const escape = (character: string): string =>
  character
    .split('')
    .map((unit) => `\\u${unit.charCodeAt(0).toString(16).padStart(4, '0')}`)
    .join('')

/**
 * Returns `text` as one sanitized line, with newlines and tabs replaced by spaces. A line longer than `maxLength`
 * characters is truncated, and the original length is appended.
 */
export const plainLine = (text: string, maxLength: number): string => {
  // Truncate first to bound the work on long input.
  const sanitized = text
    .slice(0, maxLength)
    .replace(/[\n\t]/g, ' ')
    .replace(UNPRINTABLE, escape)
  if (text.length <= maxLength && sanitized.length <= maxLength) return sanitized
  // Truncation can split a surrogate pair.
  const kept = sanitized.slice(0, maxLength).replace(/\p{Cs}$/u, '')
  return `${kept}… (${text.length} characters)`
}

/** Returns sanitized `text` at full length, preserving newlines and tabs. */
export const plainLines = (text: string): string => text.replace(UNPRINTABLE_EXCEPT_NEWLINE_AND_TAB, escape)

/** Returns a value for a line of a listing, at full length. Newlines and tabs are escaped too, so it cannot forge a line. */
export const plainValue = (text: string): string => text.replace(UNPRINTABLE, escape)
