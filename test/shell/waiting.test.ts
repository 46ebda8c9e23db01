// A server without a quorum periodically logs why it is waiting.
import { describe, expect, it, onTestFinished, vi } from 'vitest'
import { limitsFor } from '../../src/configuration/limits.js'
import { describeWait, makeWaitReporter } from '../../src/shell/waiting.js'
import { looking, peer } from '../server/reports/waiting-peer.js'
import type { LogEvent } from '../../src/server/log-event.js'
import { eventLine, tagged } from '../support/messages.js'

const FIRST_REPORT_MS = 5000
const REPORT_INTERVAL_MS = 30_000

describe('log messages while waiting for a quorum', () => {
  const start = (leaderRefusal?: string) => {
    const statuses: string[] = []
    const lines: string[] = []
    const record = (text: string, event: LogEvent): void => void lines.push(tagged(text, event))
    vi.useFakeTimers()
    onTestFinished(() => void vi.useRealTimers())
    const waiting = makeWaitReporter(
      () => describeWait({ peer: peer(looking([1])), leaderRefusal }),
      { info: record, warn: record, error: record },
      (text) => void statuses.push(text),
      limitsFor(2 ** 30),
    )
    /** Fires the pending timer and returns its delay in milliseconds. */
    const fire = (): number => {
      const beforeMs = Date.now()
      vi.advanceTimersToNextTimer()
      return Date.now() - beforeMs
    }
    return { lines, statuses, waiting, fire }
  }

  it('start at info level, then become less frequent warnings', () => {
    const { lines, waiting, fire } = start()
    waiting.changed({ kind: 'NotServing' })
    expect([fire(), fire(), fire()]).toEqual([FIRST_REPORT_MS, REPORT_INTERVAL_MS, REPORT_INTERVAL_MS])
    const events = ['quorum.awaited', 'quorum.missing', 'quorum.missing'] as const
    expect(lines).toEqual(events.map((event): unknown => expect.stringMatching(eventLine(event, 2, 3))))
  })

  it('give the reason why a leader was rejected, which also appears in the service status', () => {
    const { lines, statuses, waiting, fire } = start('REASON')
    waiting.changed({ kind: 'NotServing' })
    fire()
    expect([...lines, ...statuses]).toEqual([expect.stringContaining('REASON'), expect.stringContaining('REASON')])
  })

  it('keep their schedule across NotServing events, and end when the server serves or stops', () => {
    const { waiting, fire } = start()
    waiting.changed({ kind: 'NotServing' })
    waiting.changed({ kind: 'NotServing' })
    expect(vi.getTimerCount()).toBe(1)
    waiting.changed({ kind: 'Leader', epoch: 1 })
    expect(vi.getTimerCount()).toBe(0)
    waiting.changed({ kind: 'NotServing' })
    expect(fire()).toBe(FIRST_REPORT_MS)
    waiting.stop()
    expect(vi.getTimerCount()).toBe(0)
  })
})

it('reports deferred transactions before any missing vote', () => {
  const waitWith = (length: number) =>
    describeWait({ peer: peer(looking([1])), leaderRefusal: 'REASON', deferred: { length } })
  expect([waitWith(77), waitWith(0)]).toEqual([expect.stringMatching(/^\D*77\D*$/), expect.stringContaining('REASON')])
})
