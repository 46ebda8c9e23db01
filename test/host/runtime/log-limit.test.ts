// Tests log rate limits and the reporting of dropped lines.
import { describe, expect, it } from 'vitest'
import { type Log, silentLog } from '../../../src/host/runtime/log.js'
import { rateLimitLog } from '../../../src/host/runtime/log-limit.js'
import { usedBytes } from '../../support/used-bytes.js'
import type { LogEvent } from '../../../src/server/log-event.js'
import { lineWith } from '../../support/messages.js'

const LEVELS = ['info', 'warn', 'error'] as const

/** Logs a line. All lines of one level use the same event name. */
const logAt = (log: Log, level: (typeof LEVELS)[number], text: string): void => {
  if (level === 'info') log.info(text, 'server.starts')
  else if (level === 'warn') log.warn(text, 'http.failed')
  else log.error(text, 'server.fails')
}

const noisy = (maxLines: { readonly perLevel: number; readonly perEvent: number }) => {
  const lines: string[] = []
  const events: LogEvent[] = []
  const add = (level: string) => (text: string, event: LogEvent) => {
    lines.push(`${level} ${text}`)
    events.push(event)
  }
  const inner: Log = { info: add('info'), warn: add('warn'), error: add('error') }
  const timers: { readonly run: () => void; readonly atMs: number }[] = []
  let nowMs = 5_000
  const setTimer = (run: () => void, afterMs: number) => timers.push({ run, atMs: nowMs + afterMs })
  return {
    lines,
    events,
    timers,
    log: rateLimitLog(inner, () => nowMs, maxLines, setTimer),
    /** Moves the clock without firing timers. */
    at: (ms: number) => (nowMs = ms),
    /** Advances the clock and fires expired timers. */
    pass: (ms: number) => {
      nowMs += ms
      for (const { run } of timers.splice(0).filter(({ atMs }) => atMs <= nowMs)) run()
    },
  }
}

describe('the log rate limiter', () => {
  it('does not retain message text', { tags: 'gate' }, () => {
    const log = rateLimitLog(silentLog, () => 5_000, { perLevel: 100, perEvent: 40 })
    const length = 1_000_000
    const before = usedBytes()
    for (const letter of 'abcdefghijklmnopqrst') logAt(log, 'warn', Buffer.alloc(length, letter).toString())
    expect(usedBytes() - before).toBeLessThan(5 * length)
  })

  it('schedules one report for the end of the current second', () => {
    const { at, log, timers } = noisy({ perLevel: 1, perEvent: 1 })
    at(5_300)
    for (const text of ['a', 'b', 'c']) logAt(log, 'warn', text)
    expect(timers.map(({ atMs }) => atMs)).toEqual([6_000])
  })

  it.each(LEVELS)('limits %s lines and reports how many were dropped at the end of each one-second window', (level) => {
    const { events, lines, log, pass } = noisy({ perLevel: 2, perEvent: 9 })
    for (const text of ['a', 'b', 'c', 'd', 'e']) logAt(log, level, text)
    expect(lines).toEqual([`${level} a`, `${level} b`])
    // The count must appear even if no further line is logged.
    pass(1_001)
    expect(lines.slice(2)).toEqual([expect.stringMatching(lineWith(3, ` ${level}`))])
    expect(events[2]).toBe({ info: 'log.limited-info', warn: 'log.limited', error: 'log.limited-errors' }[level])
    pass(10_000)
    expect(lines).toHaveLength(3)
  })

  it('reports dropped lines once, before the first line of the next window', () => {
    const { events, lines, log, at, pass } = noisy({ perLevel: 1, perEvent: 9 })
    for (const text of ['a', 'b', 'c']) logAt(log, 'info', text)
    for (const text of ['a', 'b', 'c', 'd']) logAt(log, 'warn', text)
    at(6_000)
    logAt(log, 'info', 'd')
    pass(1)
    expect(lines.slice(2)).toEqual([expect.stringMatching(lineWith(3, ' warn', 2, ' info')), 'info d'])
    expect(events[2]).toBe('log.limited')
  })

  it('limits each level separately', () => {
    const { lines, log } = noisy({ perLevel: 3, perEvent: 9 })
    for (let index = 0; index < 100; index += 1) logAt(log, 'info', 'noise')
    for (let index = 0; index < 100; index += 1) logAt(log, 'warn', 'more noise')
    logAt(log, 'error', 'what matters')
    expect(lines.at(-1)).toBe('error what matters')
    expect(lines).toHaveLength(7)
  })

  it('limits each event separately, regardless of the message text', () => {
    const { lines, log, pass } = noisy({ perLevel: 10, perEvent: 2 })
    for (let index = 0; index < 100; index += 1) log.warn('x'.repeat(index), 'http.failed')
    log.warn('x', 'snapshot.unusable')
    expect(lines).toHaveLength(3)
    expect(lines[2]).toBe('warn x')
    pass(1_001)
    expect(lines[3]).toMatch(lineWith(98))
  })

  it('leaves the lines about endings to their own limit, and starts each event anew in the next second', () => {
    const { at, events, log } = noisy({ perLevel: 1, perEvent: 1 })
    for (const ms of [5_000, 5_999, 6_000]) {
      at(ms)
      for (const event of ['client.closed', 'http.failed'] as const) log.warn('x', event)
    }
    expect(events.join()).toBe('client.closed,http.failed,client.closed,client.closed,log.limited,http.failed')
  })

  it('sets one timer per second for any number of dropped lines', () => {
    const { timers, log } = noisy({ perLevel: 1, perEvent: 1 })
    for (let index = 0; index < 1_000; index += 1) for (const level of LEVELS) logAt(log, level, 'x')
    expect(timers).toHaveLength(1)
  })
})
