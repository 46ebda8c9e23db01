/** How far something is: one line again and again on a terminal, lines now and then in a log. */
import { describe, expect, it } from 'vitest'
import { countDown, makeProgressLine, makeSteps } from '../../cli/progress-line.js'
import { numbersIn } from '../support/messages.js'

const ERASED = '\r\u001b[K'

/** What is written while `run` writes. */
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

describe('a line of progress', () => {
  const run = (isTTY: boolean): string =>
    written(isTTY, (output) => {
      const line = makeProgressLine(output, clockOf(0, 100, 300, 40_000))
      for (const count of [1, 2, 3]) line.tick((elapsedMs) => `${count} after ${elapsedMs} ms, and a long rest`)
      line.end()
    })

  it('is drawn again and again on a terminal, never wider than it', () => {
    expect(run(true)).toBe(`${ERASED}2 after 300 ms, and${ERASED}3 after 40000 ms, a${ERASED}`)
  })

  it('is written now and then elsewhere', () => {
    expect(run(false)).toBe('3 after 40000 ms, and a long rest\n')
  })
})

describe('steps', () => {
  const run = (isTTY: boolean): string =>
    written(isTTY, (output) => {
      const steps = makeSteps(output)
      steps.step('writes')
      steps.tick('1,000 done and a long rest')
      steps.note('round 2')
      steps.end()
    })

  it('are a line each, and nothing else, in a log', () => {
    expect(run(false)).toBe('writes\nround 2\n')
  })

  it('are one line on a terminal', () => {
    expect(run(true)).toBe(`${ERASED}writes${ERASED}writes: 1,000 done ${ERASED}round 2\n${ERASED}writes${ERASED}`)
  })
})

describe('a countdown', () => {
  it('says about how long it will take, once it can know', () => {
    const log = written(false, (output) => {
      const countdown = countDown(output, 'things', 20, clockOf(0, 11_000, 22_000))
      countdown.done()
      countdown.done()
      countdown.end()
    })
    expect(log).toMatch(/^(?:things.*\n){2}$/)
    expect(log.split('\n', 2).map(numbersIn)).toEqual([
      [1, 20],
      [2, 20, 198],
    ])
  })
})
