// A flood becomes a count that is told, and one noisy kind of line does not drown the others.
import { describe, expect, it } from 'vitest'
import { type Log, silentLog } from '../../../src/shell/runtime/log.js'
import { limited } from '../../../src/shell/runtime/log-limit.js'
import { usedBytes } from '../../support/used-bytes.js'
import type { LogEvent } from '../../../src/server/log-event.js'
import { lineWith } from '../../support/messages.js'

const LEVELS = ['info', 'warn', 'error'] as const

/** A line of each level; which event it tells does not matter here. */
const say = (log: Log, level: (typeof LEVELS)[number], text: string): void => {
  if (level === 'info') log.info(text, 'server.starts')
  else if (level === 'warn') log.warn(text, 'client.closed')
  else log.error(text, 'server.fails')
}

const noisy = (most: { readonly ofLevel: number; readonly ofKind: number }) => {
  const lines: string[] = []
  const events: LogEvent[] = []
  const add = (level: string) => (text: string, event: LogEvent) => {
    lines.push(`${level} ${text}`)
    events.push(event)
  }
  const inner: Log = { info: add('info'), warn: add('warn'), error: add('error') }
  const timers: { readonly run: () => void; readonly atMs: number }[] = []
  let nowMs = 5_000
  const clock = { setTimer: (run: () => void, afterMs: number) => timers.push({ run, atMs: nowMs + afterMs }) }
  return {
    lines,
    events,
    timers,
    log: limited(inner, () => nowMs, clock, most),
    /** Moves the clock without firing timers. */
    at: (ms: number) => (nowMs = ms),
    /** Moves the clock, and fires what is due. */
    pass: (ms: number) => {
      nowMs += ms
      for (const { run } of timers.splice(0).filter(({ atMs }) => atMs <= nowMs)) run()
    },
  }
}

describe('lines of a second', () => {
  it('are not kept, however long they are', () => {
    const log = limited(silentLog, () => 5_000)
    const length = 1_000_000
    const before = usedBytes()
    for (const letter of 'abcdefghijklmnopqrst') say(log, 'warn', Buffer.alloc(length, letter).toString())
    expect(usedBytes() - before).toBeLessThan(5 * length)
  })

  it.each(LEVELS)('are bounded at level %s, and what is left out is told when the second is over', (level) => {
    const { events, lines, log, pass } = noisy({ ofLevel: 2, ofKind: 9 })
    for (const text of ['a', 'b', 'c', 'd', 'e']) say(log, level, text)
    expect(lines).toEqual([`${level} a`, `${level} b`])
    // Nobody logs anything any more.
    pass(1_001)
    expect(lines.slice(2)).toEqual([expect.stringMatching(lineWith(3, ` ${level}`))])
    expect(events[2]).toBe(level === 'error' ? 'log.limited-errors' : 'log.limited')
    pass(10_000)
    expect(lines).toHaveLength(3)
  })

  it('are told before the first line of the next second, once', () => {
    const { events, lines, log, at, pass } = noisy({ ofLevel: 1, ofKind: 9 })
    for (const text of ['a', 'b', 'c']) say(log, 'info', text)
    for (const text of ['a', 'b', 'c', 'd']) say(log, 'warn', text)
    at(6_000)
    say(log, 'info', 'd')
    pass(1)
    expect(lines.slice(2)).toEqual([expect.stringMatching(lineWith(3, ' warn', 2, ' info')), 'info d'])
    expect(events[2]).toBe('log.limited')
  })

  it('of one level do not displace those of another', () => {
    const { lines, log } = noisy({ ofLevel: 3, ofKind: 9 })
    for (let index = 0; index < 100; index += 1) say(log, 'info', 'noise')
    for (let index = 0; index < 100; index += 1) say(log, 'warn', 'more noise')
    say(log, 'error', 'what matters')
    expect(lines.at(-1)).toBe('error what matters')
    expect(lines).toHaveLength(7)
  })

  it('of one kind do not displace those of another, though they differ in their figures', () => {
    const { lines, log, pass } = noisy({ ofLevel: 10, ofKind: 2 })
    for (let index = 0; index < 100; index += 1) say(log, 'warn', `client 10.0.0.${index}:4 closed: frame length`)
    say(log, 'warn', 'snapshot could not be written')
    expect(lines).toHaveLength(3)
    expect(lines[2]).toBe('warn snapshot could not be written')
    pass(1_001)
    expect(lines[3]).toMatch(lineWith(98))
  })

  it('are counted with one timer a second, however many are left out', () => {
    const { timers, log } = noisy({ ofLevel: 1, ofKind: 1 })
    for (let index = 0; index < 1_000; index += 1) for (const level of LEVELS) say(log, level, 'x')
    expect(timers).toHaveLength(1)
  })
})
