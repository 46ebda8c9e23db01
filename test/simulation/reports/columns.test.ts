/** Wrapped text keeps every word and fits the terminal, unless a single word is too wide. */
import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { WIDTH, inColumns, wrapIndented, wrapNumbered, wrap } from '../../../simulation/reports/columns.js'

const text = fc
  .array(fc.stringMatching(/^[a-z]{1,12}$/), { minLength: 1, maxLength: 60 })
  .map((words) => words.join(' '))

describe('text wrapping', () => {
  it('keeps every word and respects the line width', async () => {
    await fc.assert(
      fc.property(text, (all) => {
        const lines = wrap(all)
        expect(lines.join(' ')).toBe(all)
        expect(lines.every(({ length }) => length <= WIDTH)).toBe(true)
      }),
    )
  })

  it('puts an overlong word on its own line', () => {
    const token = 'x'.repeat(100)
    expect(wrap(`replay ${token} again`)).toEqual(['replay', token, 'again'])
  })

  it('preserves relative indentation', () => {
    expect(wrapIndented('a\n  b', '  ')).toEqual(['  a', '    b'])
  })
})

describe('wrapNumbered', () => {
  it('leaves short lines unchanged', () => {
    const lines = ['   1. crash server 1', '      … 20 steps left out …']
    expect(lines.flatMap(wrapNumbered)).toEqual(lines)
  })

  it('aligns continuation lines with the text of the step', () => {
    const [first, second] = wrapNumbered(`   1.     34 ms  ${'word '.repeat(20).trim()}`)
    expect([first?.slice(0, 23), second?.slice(0, 23)]).toEqual(['   1.     34 ms  word w', `${' '.repeat(17)}word w`])
  })
})

describe('inColumns', () => {
  it('aligns labels and text, and prints a label that repeats', () => {
    const remarks = [
      ['broken', 'one'],
      ['broken', 'two'],
      ['by', 'three'],
    ] as const
    expect(inColumns(remarks)).toEqual(['  broken  one', '  broken  two', '  by      three'])
  })

  it('wraps long text within its column', () => {
    const [first, ...more] = inColumns([['label', 'word '.repeat(40).trim()]])
    expect(first).toMatch(/^ {2}label {2}word/)
    expect(more.length).toBeGreaterThan(0)
    expect(more.every((line) => /^ {9}word/.test(line) && line.length <= WIDTH)).toBe(true)
  })
})
