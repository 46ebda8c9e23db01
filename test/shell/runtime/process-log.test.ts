// The log: one plain line an event, whatever a caller hands in, and a stream that takes no lines is no end of anything.
import fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import type { LogLevel, LogLine } from '../../../src/server/log-event.js'
import { limits } from '../../../src/shell/runtime/limits.js'
import { tellBy } from '../../../src/shell/runtime/log.js'
import { formFrom, makeLog } from '../../../src/shell/runtime/process-log.js'
import type { WriteLine } from '../../../src/shell/runtime/standard-streams.js'
import { eventLine } from '../../support/messages.js'

const recording = (): { readonly lines: string[]; readonly write: WriteLine } => {
  const lines: string[] = []
  return {
    lines,
    write: (line) => {
      lines.push(line)
      return undefined
    },
  }
}

/** A line of that level; which event it tells does not matter here. */
const lineOf = (level: LogLevel, text: string): LogLine =>
  level === 'info'
    ? [level, text, 'server.starts']
    : level === 'warn'
      ? [level, text, 'client.closed']
      : [level, text, 'server.fails']

/** What must not stand in a line: control and format characters, separators, halves of characters. */
const UNSEEN = /[\p{Cc}\p{Cf}\p{Cs}\p{Zl}\p{Zp}]/u

const badCharacters = [
  '\n',
  '\r',
  '\0',
  '\u001b[2J',
  '\u007f',
  '\u0085',
  '\u009b',
  '\u2028',
  '\u2029',
  '\u202e',
  '\ufeff',
]

/** Texts of strangers, with what is dangerous more often than chance brings it. */
const foreign = fc
  .array(
    fc.oneof(fc.string({ unit: 'binary' }), fc.constantFrom(...badCharacters, '\ud800', '\udc00', '😀'), fc.string()),
  )
  .map((parts) => parts.join(''))

describe('a line', () => {
  it('has time, level and text', () => {
    const { lines, write } = recording()
    makeLog(write).warn('client 127.0.0.1:1 closed:\nBadLength -1', 'client.closed')
    expect(lines).toHaveLength(1)
    expect(lines[0]).toMatch(
      /^\d{4}-\d\d-\d\dT[\d:.]+Z WARN  client 127\.0\.0\.1:1 closed: BadLength -1 \[client\.closed\]\n$/,
    )
  })

  it('is one line of visible characters, whatever a caller hands in', () => {
    fc.assert(
      fc.property(foreign, fc.constantFrom('info', 'warn', 'error'), (text, level) => {
        const { lines, write } = recording()
        // A caller as careless as can be: the text as it came.
        const [, line, event] = lineOf(level, text)
        tellBy(makeLog(write))(level, line, event)
        expect(lines).toHaveLength(1)
        expect(lines[0]?.endsWith('\n')).toBe(true)
        expect(lines[0]?.slice(0, -1)).not.toMatch(UNSEEN)
      }),
    )
    // The check sees each of them where nothing cleans the line.
    for (const character of [...badCharacters, '\ud800']) expect(`INFO ${character}`).toMatch(UNSEEN)
  })

  it('shows what was there', () => {
    const { lines, write } = recording()
    makeLog(write).info('a\u001b[31mb\u2028c\ud800d größer 😀', 'server.starts')
    expect(lines[0]).toMatch(/a\\u001b\[31mb\\u2028c\\ud800d größer 😀 \[server\.starts\]\n$/)
  })

  it.each(['x', '\u001b', '😀', 'x😀'])('is cut when it is long: %j', (unit) => {
    const { lines, write } = recording()
    makeLog(write).info(unit.repeat(1_000_000), 'server.starts')
    expect(lines[0]?.length).toBeLessThan(limits.logLineCharacters + 100)
    expect(lines[0]).toMatch(/….*\d+.* \[server\.starts\]\n$/)
    expect(lines[0]?.slice(0, -1)).not.toMatch(UNSEEN)
  })
})

describe('the form', () => {
  it('is JSON when the environment says so, one object a line', () => {
    const { lines, write } = recording()
    makeLog(write, formFrom({ ZAB_LOG_FORMAT: 'json' })).warn('a\nb', 'client.closed')
    expect(lines).toHaveLength(1)
    expect(JSON.parse(lines[0] ?? '')).toEqual({
      level: 'warn',
      time: expect.stringMatching(/^\d{4}-.*Z$/),
      event: 'client.closed',
      msg: 'a b',
    })
  })

  it('leaves out what is below the level that is asked for', () => {
    const { lines, write } = recording()
    const log = makeLog(write, formFrom({ ZAB_LOG_LEVEL: 'warn' }))
    log.info('a', 'server.starts')
    log.warn('b', 'client.closed')
    expect(lines).toEqual([expect.stringContaining('WARN  b')])
  })
})

describe('a stream that takes no lines', () => {
  it('loses them, and the next line that it takes is preceded by their count', () => {
    const taken: string[] = []
    let isFull = true
    const log = makeLog((line) => {
      if (isFull) return 'ENOSPC'
      taken.push(line)
      return undefined
    })
    log.info('one', 'server.starts')
    log.warn('two', 'client.closed')
    isFull = false
    log.info('three', 'server.starts')
    log.info('four', 'server.starts')
    expect(taken).toHaveLength(2)
    expect(taken[0]).toMatch(/^\S+ WARN  .* \[log\.unwritten\]\n\S+ INFO  three \[server\.starts\]\n$/)
    expect(taken[0]).toMatch(eventLine('log.unwritten', 2, 'ENOSPC'))
    expect(taken[1]).toMatch(/^\S+ INFO  four \[server\.starts\]\n$/)
  })
})
