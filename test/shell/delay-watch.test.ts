/** Tests which delays a server logs, and their figures. A sample is due every 500 ms, and 250 ms count as slow. */
import { beforeEach, expect, it, vi } from 'vitest'
import { silentLog } from '../../src/host/runtime/log.js'
import { type Counters, type DelaySources, DelayWatch } from '../../src/shell/delay-watch.js'
import { hostLimits } from '../support/limits.js'
import { integersIn } from '../support/messages.js'
import { useFakeClock } from '../transport/fake-socket.js'

beforeEach(useFakeClock)

/** What happens between two samples. */
interface Interval {
  readonly pauseMs?: number
  readonly cpuMs?: number
  readonly diskMs?: number
  readonly requestMs?: number
  /** The ages of the last PING and of its answer. */
  readonly ping?: readonly [askedMs: number, receivedMs: number]
}

const makeWatch = (connections: Partial<Pick<DelaySources, 'peers' | 'takeClients'>> = {}) => {
  let current: Interval = {}
  let cpuMs = 7000
  const lines: { readonly event: string; readonly text: string }[] = []
  const sources: DelaySources = {
    intervalMs: 500,
    cpuMs: () => cpuMs,
    takeDiskMs: () => current.diskMs ?? 0,
    takeRequestMs: () => current.requestMs ?? 0,
    contacts: () => {
      const [askedAtMs = 0, receivedAtMs = 0] = (current.ping ?? [0, 0]).map((ageMs) => performance.now() - ageMs)
      return new Map([[2, { askedAtMs, receivedAtMs }]])
    },
    peers: () => [],
    takeClients: () => [],
    ...connections,
  }
  const watch = new DelayWatch(
    sources,
    { ...silentLog, info: (text, event) => lines.push({ event, text }) },
    hostLimits,
  )
  /** Takes a sample after each interval, and returns the new lines. */
  const pass = (...intervals: readonly Interval[]) => {
    for (current of intervals) {
      cpuMs += current.cpuMs ?? 0
      vi.advanceTimersByTime(500 + (current.pauseMs ?? 0))
      watch.sample()
    }
    return lines.splice(0)
  }
  const figuresAfter = (...intervals: readonly Interval[]): readonly string[] =>
    pass(...intervals).map(({ event, text }) => [event, ...integersIn(text)].join(' '))
  return { figuresAfter, pass, watch }
}

const quiet = (count: number): readonly Interval[] => Array.from({ length: count }, () => ({}))

it.each<[string, readonly Interval[], readonly string[]]>([
  ['short delays', [{ pauseMs: 249, diskMs: 249, requestMs: 249, ping: [249, 0] }], []],
  ['a pause', [{ cpuMs: 30 }, { pauseMs: 250, cpuMs: 40 }], ['process.slow 250 40']],
  ['a slow disk', [{ pauseMs: 200, diskMs: 250 }], ['disk.slow 250']],
  ['a slow request', [{ pauseMs: 10, diskMs: 20, requestMs: 300 }], ['requests.slow 300 10 20 10000']],
  ['a pause during a write', [{ pauseMs: 250, diskMs: 999 }], ['process.slow 250 0']],
  ['a pause during a slow write', [{ pauseMs: 300 }, { diskMs: 1100 }], ['process.slow 300 0', 'disk.slow 300']],
  ['a pause before a slow write', [{ pauseMs: 300 }, {}, { diskMs: 400 }], ['process.slow 300 0', 'disk.slow 400']],
  ['a delay that doubles', [{ diskMs: 300 }, { diskMs: 599 }, { diskMs: 600 }], ['disk.slow 300', 'disk.slow 600']],
  [
    'a delay that lasts for a window',
    [{ diskMs: 300 }, ...quiet(18), { diskMs: 301 }, { diskMs: 302 }],
    ['disk.slow 300', 'disk.slow 302'],
  ],
  ['a slow round trip', [{ pauseMs: 100, ping: [1000, 600] }], ['round-trip.slow 2 400']],
  ['a round trip before the last sample', [{ ping: [1000, 501] }], []],
  ['a round trip during a pause', [{ pauseMs: 101, ping: [400, 0] }], []],
  ['a round trip after a pause', [{ pauseMs: 200 }, { ping: [500, 100] }], ['round-trip.slow 2 400']],
])('logs the figures of %s', (_, intervals, expected) => {
  expect(makeWatch().figuresAfter(...intervals)).toEqual(expected)
})

it.each([
  [200, false],
  [201, true],
])('takes %i ms of CPU in a pause of 400 ms for a busy process: %s', (cpuMs, isBusy) => {
  expect(makeWatch().pass({ pauseMs: 400, cpuMs })[0]?.text.includes('busy')).toBe(isBusy)
})

it.each<[readonly Interval[], overdueMs: number, string, readonly number[]]>([
  [[{ pauseMs: 249, diskMs: 100 }], 0, 'none', [249, 100, 10_000]],
  [[{ pauseMs: 250 }, {}], 0, 'process', [250, 0, 10_000, 500]],
  [[{ diskMs: 400 }, { pauseMs: 300 }, {}], 0, 'disk', [300, 400, 10_000, 500]],
  [[{ diskMs: 300 }, ...quiet(19)], 0, 'disk', [0, 300, 10_000, 9500]],
  [[{ diskMs: 300 }, ...quiet(20)], 0, 'none', [0, 0, 10_000]],
  [[{}], 750, 'none', [0, 0, 10_000]],
  [[{}], 751, 'process', [251, 0, 10_000, 0]],
])('names the cause of a timeout in case %#', (intervals, overdueMs, cause, figures) => {
  const { pass, watch } = makeWatch()
  pass(...intervals)
  vi.advanceTimersByTime(overdueMs)
  const text = watch.describe()
  expect([/local_delay=(\w+)/.exec(text)?.[1], integersIn(text)]).toEqual([cause, figures])
})

const connectionOf = (name: number): Counters => ({
  name: String(name),
  socket: { bytesRead: 0 },
  isBackedUp: false,
  receivedMessages: 0,
  sentBytes: 0,
  unsentBytes: 0,
})

it('shows the rates of a peer, and counts no pause of its own as silence', () => {
  const peer = connectionOf(2)
  const { pass, watch } = makeWatch({ peers: () => [peer] })
  const traffic = (): readonly number[] => integersIn(watch.describe().split(';')[1] ?? '')
  for (const round of [1, 2]) {
    Object.assign(peer, { receivedMessages: 3 * round, socket: { bytesRead: 40 * round }, sentBytes: 500 * round })
    pass({})
    // The overdue timer fires at once after a timeout has taken its sample.
    watch.sample()
    expect(traffic()).toEqual([2, 6, 80, 1000])
  }
  pass({}, { pauseMs: 9000 })
  expect(traffic()).toEqual([2, 1000, 0])
})

it.each([
  ['peers', 'quorum-link.slow'],
  ['takeClients', 'client.slow'],
])('logs the one of the %s whose output has waited for two seconds', (source, event) => {
  const stuck = { ...connectionOf(2), isBackedUp: true, unsentBytes: 77 }
  const all = [connectionOf(1), stuck, connectionOf(3)]
  const { figuresAfter } = makeWatch({ [source]: () => all })
  expect(figuresAfter(...quiet(4))).toEqual([])
  expect(figuresAfter({})).toEqual([`${event} 2 2000 0 2000 77`])
})

it.each([
  [255, []],
  [256, ['client.busy 1 512 262144 262144']],
])('counts each KiB as a request when a client sends %i requests', (receivedMessages, expected) => {
  const client = { ...connectionOf(1), receivedMessages, socket: { bytesRead: 2 ** 17 }, sentBytes: 2 ** 17 }
  expect(makeWatch({ takeClients: () => [client] }).figuresAfter({})).toEqual(expected)
})
