/** Word wrapping and two-column layout for terminal output. */

/** The default terminal width, in columns. */
export const WIDTH = 80

/** Wraps text at spaces. A word longer than `width` gets its own line, so that replay tokens stay intact. */
export const wrap = (text: string, width = WIDTH): readonly string[] => {
  const lines: string[] = []
  let line = ''
  for (const word of text.split(' ')) {
    if (line !== '' && line.length + 1 + word.length > width) {
      lines.push(line)
      line = word
    } else line = line === '' ? word : `${line} ${word}`
  }
  return [...lines, line]
}

/** Wraps each line of `text` and adds `indent` to its existing indentation. */
export const wrapIndented = (text: string, indent: string): readonly string[] =>
  text.split('\n').flatMap((line) => {
    const words = line.trimStart()
    const margin = indent + ' '.repeat(line.length - words.length)
    return wrap(words, WIDTH - margin.length).map((part) => margin + part)
  })

/** Wraps one item of a numbered list. Continuation lines are indented past the number and the timestamp. */
export const wrapNumbered = (line: string): readonly string[] => {
  // `head` is the indentation, number and timestamp, as in "  3. 120 ms  ".
  const [head] = /^ *(?:\d+\. +(?:\d+ ms {2})?)?/.exec(line) ?? ['']
  const parts = wrap(line.slice(head.length), WIDTH - head.length)
  return parts.map((part, index) => (index === 0 ? head : ' '.repeat(head.length)) + part)
}

export type Remark = readonly [label: string, text: string]

/** Lays out labels and texts in two columns. */
export const inColumns = (remarks: readonly Remark[], indent = '  '): readonly string[] => {
  const column = remarks.reduce((max, [label]) => Math.max(max, label.length), 0)
  return remarks.flatMap(([label, text]) =>
    wrap(text, WIDTH - indent.length - column - 2).map(
      (line, at) => `${indent}${(at === 0 ? label : '').padEnd(column)}  ${line}`,
    ),
  )
}
