// Tests retries when the listen address is not yet available.
import * as E from 'fp-ts/lib/Either.js'
import { describe, expect, it, vi } from 'vitest'
import type { Listener, ListenProblem } from '../../src/transport/listener.js'
import { listenWithRetry } from '../../src/transport/listener.js'
import { limits } from '../../src/configuration/limits.js'
import type { LogEvent } from '../../src/server/log-event.js'
import { eventLine, tagged, lineWith } from '../support/messages.js'
import { hostLimits } from '../support/limits.js'
import { useFakeClock } from './fake-socket.js'
import { recordingLog } from './support.js'

const notYet: E.Either<ListenProblem, Listener> = E.left({ kind: 'NotYet', reason: 'no address' })
const never: E.Either<ListenProblem, Listener> = E.left({ kind: 'Never', reason: 'in use' })
const listening: E.Either<ListenProblem, Listener> = E.right({ port: 7, hosts: ['127.0.0.1'], close: () => undefined })

const run = async (
  outcomeOf: (attempt: number) => E.Either<ListenProblem, Listener>,
  slept: (attempt: number, stop: () => void) => void = () => undefined,
) => {
  const stopping = new AbortController()
  const lines: string[] = []
  const record = (text: string, event: LogEvent): void => void lines.push(tagged(text, event))
  let attempts = 0
  const result = await listenWithRetry(
    () => Promise.resolve(outcomeOf(++attempts)),
    'the remedy',
    stopping.signal,
    { info: record, warn: record, error: record },
    hostLimits,
    () => {
      slept(attempts, () => stopping.abort())
      return Promise.resolve()
    },
  )
  return { result, attempts, lines }
}

describe('listenWithRetry', () => {
  it('retries until the address is available, logging the first failure and the success', async () => {
    const { result, attempts, lines } = await run((attempt) => (attempt < 5 ? notYet : listening))
    expect({ result, attempts }).toEqual({ result: listening, attempts: 5 })
    expect(lines).toEqual([
      expect.stringMatching(eventLine('port.busy', 'no address', 'the remedy')),
      expect.stringMatching(eventLine('port.opened', '127.0.0.1', 7)),
    ])
  })

  it('gives up after the maximum number of attempts', async () => {
    const { result, attempts, lines } = await run(() => notYet)
    expect(attempts).toBe(limits.addressWaitMs / limits.intervalMs + 1)
    expect(result).toMatchObject({
      left: expect.stringMatching(lineWith('no address', limits.addressWaitMs / 1000, 'the remedy')),
    })
    expect(lines).toHaveLength(1)
  })

  it('stops retrying on shutdown', async () => {
    const { result, attempts } = await run(
      () => notYet,
      (attempt, stop) => (attempt === 3 ? stop() : undefined),
    )
    expect({ result, attempts }).toEqual({ result: undefined, attempts: 3 })
  })

  it('stops on shutdown even if a DNS lookup hangs', async () => {
    const stopping = new AbortController()
    const silence = { info: () => undefined, warn: () => undefined, error: () => undefined }
    const waiting = listenWithRetry(() => new Promise(() => undefined), '', stopping.signal, silence, hostLimits)
    stopping.abort()
    expect(await waiting).toEqual(undefined)
  })

  it('logs nothing if the first attempt succeeds', async () => {
    expect(await run(() => listening)).toEqual({ result: listening, attempts: 1, lines: [] })
  })

  it('closes a port that opens after the shutdown', async () => {
    const [stopping, close] = [new AbortController(), vi.fn()]
    const opening = new Promise(setImmediate).then(() => E.right({ port: 7, hosts: [], close }))
    const waiting = listenWithRetry(() => opening, '', stopping.signal, recordingLog(), hostLimits)
    stopping.abort()
    await Promise.all([waiting, opening, new Promise(setImmediate)])
    expect(close).toHaveBeenCalledOnce()
  })

  it('waits between its attempts, but not during a shutdown', async () => {
    useFakeClock()
    const [stopping, open] = [new AbortController(), vi.fn(() => Promise.resolve(notYet))]
    const waiting = listenWithRetry(open, '', stopping.signal, recordingLog(), hostLimits)
    await vi.advanceTimersByTimeAsync(2.5 * limits.intervalMs)
    stopping.abort()
    expect([await waiting, open.mock.calls.length, vi.getTimerCount()]).toEqual([undefined, 3, 0])
  })

  it('does not retry if the port is in use', async () => {
    const { result, attempts, lines } = await run(() => never)
    expect({ result, attempts, lines }).toEqual({
      result: E.left('in use'),
      attempts: 1,
      lines: [],
    })
  })
})
