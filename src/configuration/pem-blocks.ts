/** Splits a PEM file into its blocks, without decoding them. */

/**
 * Extracts each block from `-----BEGIN X-----` to `-----END X-----` whose label X has this ending. Ignores the text
 * between blocks, lines that are commented out, and the white space around lines.
 */
export const pemBlocksIn = (ending: string, text: string): readonly string[] =>
  withoutComments(text)
    .split(BEGIN)
    .slice(1)
    .flatMap((part) => {
      const label = part.slice(0, part.indexOf('-----'))
      const end = `-----END ${label}-----`
      const lines = part.slice(0, part.indexOf(end)).split(/\r\n?|\n/)
      // OpenSSL takes a blank line for the end of the headers, which only an encrypted key in the old format has.
      const body = lines.map((line) => line.trim()).join('\n')
      const plain = body.includes('Proc-Type:') ? body : body.replaceAll(/\n+/g, '\n')
      return label.endsWith(ending) ? `${BEGIN}${plain}${end}\n` : []
    })

/** Empties the lines that are commented out. */
export const withoutComments = (text: string): string => text.replaceAll(/^[ \t]*[#;].*/gm, '')

export const BEGIN = '-----BEGIN '
