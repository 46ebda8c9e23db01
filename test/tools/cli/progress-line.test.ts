/** Tests progress output on a terminal and in a log. */
import { describe, expect, it } from 'vitest'
import { makeProgressLine, makeSteps } from '../../../tools/cli/progress-line.js'

const ERASED = '\r\u001b[K'

/** Returns all text that `run` writes to a fake output stream. */
const written = (
  isTTY: boolean,
  run: (output: { readonly isTTY: boolean; readonly columns: number; readonly write: (text: string) => void }) => void,
): string => {
  let text = ''
  run({ isTTY, columns: 20, write: (part) => (text += part) })
  return text
}

const clockOf = (...timesMs: readonly number[]): (() => number) => {
  const left = [...timesMs]
  return () => left.shift() ?? 0
}

describe('a progress line', () => {
  const run = (isTTY: boolean): string =>
    written(isTTY, (output) => {
      const line = makeProgressLine(output, clockOf(0, 100, 300, 40_000))
      for (const count of [1, 2, 3]) line.tick((elapsedMs) => `${count} after ${elapsedMs} ms, and a long rest`)
      line.end()
    })

  it('is redrawn in place and truncated to the terminal width', () => {
    expect(run(true)).toBe(`${ERASED}2 after 300 ms, and${ERASED}3 after 40000 ms, a${ERASED}`)
  })

  it('is printed periodically if the output is not a terminal', () => {
    expect(run(false)).toBe('3 after 40000 ms, and a long rest\n')
  })
})

describe('progress steps', () => {
  const run = (isTTY: boolean): string =>
    written(isTTY, (output) => {
      const steps = makeSteps(output)
      steps.step('writes')
      steps.tick('1,000 done and a long rest')
      steps.note('round 2')
      steps.end()
    })

  it('print one line each if the output is not a terminal', () => {
    expect(run(false)).toBe('writes\nround 2\n')
  })

  it('share one line on a terminal', () => {
    expect(run(true)).toBe(`${ERASED}writes${ERASED}writes: 1,000 done ${ERASED}round 2\n${ERASED}writes${ERASED}`)
  })
})
