/** Tests what `zab member` prints while it waits, if its output is no terminal. */
import { afterEach, beforeEach, expect, it, vi } from 'vitest'
import { showProgress } from '../../../../tools/cli/member/progress.js'
import { created } from '../../../operator/folders/workstation.js'
import { value } from '../../../support/decoded.js'

beforeEach(() => void vi.useFakeTimers({ toFake: ['setInterval', 'clearInterval', 'performance'] }))
afterEach(() => void vi.useRealTimers())

const show = () => {
  const lines: string[] = []
  return { lines, ...showProgress({ write: (text) => lines.push(text) }) }
}

it('prints a line every ten seconds, even while no survey ends', () => {
  const { end, lines } = show()
  vi.advanceTimersByTime(30_000)
  end()
  expect([lines.length, vi.getTimerCount()]).toEqual([3, 0])
})

it('names a host that does not resolve once, and the command that cancels its addition', async () => {
  const { ensemble: directory, member: newcomer } = value(await (await created()).issue('mistyped'))
  const { lines, observe, showInterruption } = show()
  const inspection = { neighbours: [], isResolved: false, isOccupied: false }
  for (let survey = 0; survey < 2; survey += 1) {
    observe({ kind: 'Inspected', address: { host: 'mistyped', port: 2281 }, inspection })
    observe({ kind: 'Step', step: { kind: 'Await', newcomer, problem: undefined }, isDue: true, directory })
  }
  const cancelling = expect.stringContaining(['member', 'remove', newcomer.id].join(' '))
  expect([...lines, showInterruption()]).toEqual([expect.stringContaining('mistyped'), cancelling, cancelling])
})
