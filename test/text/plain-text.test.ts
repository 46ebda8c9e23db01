// Tests the sanitizing of untrusted text, which appears in `zab start` output and in four-letter word responses.
import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { makeScreen, type ScreenKind } from '../../tools/cli/start/screen.js'
import { firstSample } from '../../tools/cli/start/status.js'
import { plainLine, plainLines, plainValue } from '../../src/text/plain-text.js'

/** Matches unprintable characters other than newline and tab. */
const UNPRINTABLE = /(?![\n\t])[\p{Cc}\p{Cf}\p{Cs}\p{Zl}\p{Zp}]/u

const HOSTILE_TEXT = 'x\u001b]0;title\u0007\u009b2J\u2028y\ud800\u202ez'

const render = (kind: ScreenKind): string => {
  const texts: string[] = []
  const screen = makeScreen({ write: (text) => texts.push(text), columns: 200 }, kind)
  screen.report(HOSTILE_TEXT, HOSTILE_TEXT, { injected: HOSTILE_TEXT })
  const { status } = firstSample(1, 'here:1')
  screen.show([{ ...status, phase: HOSTILE_TEXT, lastZxid: HOSTILE_TEXT }])
  return texts.join('')
}

describe('untrusted text', () => {
  it('does not have any unprintable characters after it is escaped', async () => {
    await fc.assert(
      fc.property(fc.string({ unit: 'binary' }), fc.integer({ min: 1, max: 50 }), (text, maxLength) => {
        expect(plainLine(text, maxLength)).not.toMatch(/[\p{Cc}\p{Cf}\p{Cs}\p{Zl}\p{Zp}]/u)
        expect(plainLine(text, maxLength).length).toBeLessThan(maxLength + 30)
        expect(plainValue(`${text}\n\t`)).not.toMatch(/[\p{Cc}\p{Cf}\p{Cs}\p{Zl}\p{Zp}]/u)
        expect(plainLines(text)).not.toMatch(UNPRINTABLE)
      }),
    )
    expect(plainLines('a\tb\n')).toBe('a\tb\n')
    expect(HOSTILE_TEXT).toMatch(UNPRINTABLE)
  })

  it.each([
    ['a\tb\nc', 5, 'a b c'],
    ['\u{e0001}', 12, String.raw`\udb40\udc01`],
    ['abcdef', 5, 'abcde… 6'],
    ['a\u001b', 5, String.raw`a\u00… 2`],
    ['\0😀😀', 9, String.raw`\u0000😀… 5`],
  ])('is escaped, and keeps its length if it is truncated (%#)', (text, maxLength, expected) => {
    expect(plainLine(text, maxLength).replace(/\((\d+) \w+\)$/, '$1')).toBe(expected)
  })

  it('does not add any escape sequences to terminal output', () => {
    const drawn = /\u001b\[\d+A|\r\u001b\[0J/g
    expect(render('terminal').replace(drawn, '')).not.toMatch(UNPRINTABLE)
  })
})
