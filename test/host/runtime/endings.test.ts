/** Tests which endings a server logs. It may log two lines per reason and second, and three for expired sessions. */
import { expect, it, vi } from 'vitest'
import { withEndings } from '../../../src/host/runtime/endings.js'
import type { Ending, Reason } from '../../../src/server/reason.js'
import { hostLimits } from '../../support/limits.js'
import { integersIn } from '../../support/messages.js'
import { useFakeClock } from '../../transport/fake-socket.js'

const EVIDENCE = 77

const makeLog = () => {
  useFakeClock()
  const [lines, counted]: [string[], string[]] = [[], []]
  const writerOf = (level: string) => (text: string, event: string) =>
    lines.push([level, event, ...integersIn(text)].join(' '))
  const { ended } = withEndings(
    { info: writerOf('info'), warn: writerOf('warn'), error: writerOf('error') },
    { recordEnding: (subject, code) => counted.push(`${subject} ${code}`) },
    { ...hostLimits, linesPerReason: 2, expiryLines: 3, timeoutMs: 1000 },
    () => String(EVIDENCE),
  )
  const end = (count: number, reason: Reason, subject: Ending['subject'] = 'client'): void => {
    for (let index = 1; index <= count; index += 1) ended({ subject, name: String(index), reason })
  }
  return { counted, end, lines }
}

it('counts a routine ending without a line', () => {
  const { counted, end, lines } = makeLog()
  end(1, { code: 'stopping' })
  expect([counted, lines]).toEqual([['client stopping'], []])
})

it('limits each subject and reason separately, and sums up the dropped lines when the period ends', () => {
  const { counted, end, lines } = makeLog()
  vi.advanceTimersByTime(5000)
  end(1, { code: 'protocol_error' })
  vi.advanceTimersByTime(400)
  end(4, { code: 'protocol_error' })
  end(1, { code: 'protocol_error' }, 'tls')
  end(2, { code: 'closed_by_peer' })
  vi.advanceTimersByTime(599)
  expect(lines.splice(0)).toEqual([
    'warn client.closed 1',
    'warn client.closed 1',
    'warn tls.refused 1',
    'info client.ended 1',
    'info client.ended 2',
  ])
  vi.advanceTimersByTime(1)
  end(1, { code: 'protocol_error' })
  vi.runAllTimers()
  expect([lines, counted.length]).toEqual([['warn log.limited 3 1000', 'warn client.closed 1'], 9])
})

it('has a higher limit for expired sessions, and appends the delays to a timeout', () => {
  const { end, lines } = makeLog()
  end(4, { code: 'session_expired', limit: ['timeout', 9] }, 'session')
  expect(lines).toEqual([1, 2, 3].map((name) => `warn session.expired ${name} 9 ${EVIDENCE}`))
})
