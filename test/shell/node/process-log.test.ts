// Tests log formatting, escaping and recovery from write failures.
import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import type { LogLevel, LogLine } from '../../../src/server/log-event.js'
import { limits } from '../../../src/configuration/limits.js'
import { logAtLevel } from '../../../src/host/runtime/log.js'
import { logSettingsFrom, makeLog } from '../../../src/shell/node/process-log.js'
import type { WriteLine } from '../../../src/shell/node/standard-streams.js'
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

/** Returns a log line with an arbitrary event of the given level. */
const lineOf = (level: LogLevel, text: string): LogLine =>
  level === 'info'
    ? [level, text, 'server.starts']
    : level === 'warn'
      ? [level, text, 'http.failed']
      : [level, text, 'server.fails']

/** Characters forbidden in a log line: control and format characters, separators and lone surrogates. */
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

/** Generates untrusted text, biased toward dangerous characters. */
const foreign = fc
  .array(
    fc.oneof(fc.string({ unit: 'binary' }), fc.constantFrom(...badCharacters, '\ud800', '\udc00', '😀'), fc.string()),
  )
  .map((parts) => parts.join(''))

describe('a log line', () => {
  it('has time, level and text', () => {
    const { lines, write } = recording()
    makeLog(write).warn('client 127.0.0.1:1 closed:\nBadLength -1', 'client.closed')
    expect(lines).toHaveLength(1)
    expect(lines[0]).toMatch(
      /^\d{4}-\d\d-\d\dT[\d:.]+Z WARN  client 127\.0\.0\.1:1 closed: BadLength -1 \[client\.closed\]\n$/,
    )
  })

  it('contains only printable characters for any input', async () => {
    await fc.assert(
      fc.property(foreign, fc.constantFrom('info', 'warn', 'error'), (text, level) => {
        const { lines, write } = recording()
        // Log the text without sanitizing it.
        const [, line, event] = lineOf(level, text)
        logAtLevel(makeLog(write))(level, line, event)
        expect(lines).toHaveLength(1)
        expect(lines[0]?.endsWith('\n')).toBe(true)
        expect(lines[0]?.slice(0, -1)).not.toMatch(UNSEEN)
      }),
    )
    // Verify that the pattern detects every dangerous character.
    for (const character of [...badCharacters, '\ud800']) expect(`INFO ${character}`).toMatch(UNSEEN)
  })

  it('escapes unprintable characters and preserves other Unicode text', () => {
    const { lines, write } = recording()
    makeLog(write).info('a\u001b[31mb\u2028c\ud800d größer 😀', 'server.starts')
    expect(lines[0]).toMatch(/a\\u001b\[31mb\\u2028c\\ud800d größer 😀 \[server\.starts\]\n$/)
  })

  it.each(['x', '\u001b', '😀', 'x😀'])('is truncated if it is too long: %j', (unit) => {
    const { lines, write } = recording()
    makeLog(write).info(unit.repeat(1_000_000), 'server.starts')
    expect(lines[0]?.length).toBeLessThan(limits.lineCharacters + 100)
    expect(lines[0]).toMatch(/….*\d+.* \[server\.starts\]\n$/)
    expect(lines[0]?.slice(0, -1)).not.toMatch(UNSEEN)
  })
})

describe('the process log', () => {
  it('writes one JSON object per line with ZAB_LOG_FORMAT=json', () => {
    const { lines, write } = recording()
    makeLog(write, logSettingsFrom({ ZAB_LOG_FORMAT: 'json' })).warn('a\nb', 'client.closed')
    expect(lines).toHaveLength(1)
    expect(JSON.parse(lines[0] ?? '')).toEqual({
      level: 'warn',
      time: expect.stringMatching(/^\d{4}-.*Z$/),
      event: 'client.closed',
      msg: 'a b',
    })
  })

  it('omits lines below ZAB_LOG_LEVEL', () => {
    const { lines, write } = recording()
    const log = makeLog(write, logSettingsFrom({ ZAB_LOG_LEVEL: 'warn' }))
    log.info('a', 'server.starts')
    log.warn('b', 'client.closed')
    expect(lines).toEqual([expect.stringContaining('WARN  b')])
  })
})

describe('a log whose writes fail', () => {
  it('reports the number of lost lines with the next successful write', () => {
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
