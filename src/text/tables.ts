/** Formats tables for terminals and for Markdown. */

type Row = readonly string[]

/**
 * Aligns cells in columns that are two spaces apart, and returns one line per row.
 *
 * @param alignment one letter per column: `l` aligns to the left, and `r` to the right
 */
export const alignColumns = (alignment: string, rows: readonly Row[]): readonly string[] => {
  const widths = [...alignment].map((_, column) =>
    rows.reduce((widest, row) => Math.max(widest, row[column]?.length ?? 0), 0),
  )
  const pad = (cell: string, column: number): string =>
    alignment[column] === 'r' ? cell.padStart(widths[column] ?? 0) : cell.padEnd(widths[column] ?? 0)
  return rows.map((row) => row.map(pad).join('  ').trimEnd())
}

/** Formats a Markdown table. `alignment` is as in {@link alignColumns}, and defaults to the left. */
export const markdownTable = (head: Row, rows: readonly Row[], alignment = ''): string => {
  const line = (cells: Row): string => `| ${cells.join(' | ')} |`
  const rule = head.map((_, column) => (alignment[column] === 'r' ? '---:|' : '---|')).join('')
  return [line(head), `|${rule}`, ...rows.map(line)].join('\n')
}
