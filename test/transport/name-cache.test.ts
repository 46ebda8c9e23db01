// Tests which lookups the cache of host names starts, and when it responds.
import { afterEach, beforeEach, expect, it, vi } from 'vitest'
import { limits } from '../../src/configuration/limits.js'
import { globalClock } from '../../src/host/runtime/clock.js'
import { NameCache } from '../../src/transport/name-cache.js'
import { recordingLog } from './support.js'
import { eventLine } from '../support/messages.js'
import { hostLimits } from '../support/limits.js'

beforeEach(() => void vi.useFakeTimers())
afterEach(() => void vi.useRealTimers())

const HOSTS = ['one', 'two', 'three']
const SLOW_MS = 50 * limits.slowLookupMs

/** Returns a cache that knows all hosts, and a resolver that gives every name the address `ip`. */
const open = async (removed: readonly string[] = [], hosts = HOSTS) => {
  const dns = {
    ip: '10.0.0.1',
    delayMs: 1,
    isFailing: false,
    removed,
    failing: new Array<string>(),
    inFlight: new Array<string>(),
  }
  const lookup = async (host: string) => {
    dns.inFlight.push(host)
    await new Promise((resolve) => setTimeout(resolve, dns.delayMs))
    dns.inFlight.splice(dns.inFlight.indexOf(host), 1)
    if (dns.isFailing || dns.failing.includes(host)) throw new Error('EAI_AGAIN')
    if (dns.removed.includes(host)) throw Object.assign(new Error(host), { code: 'ENOTFOUND' })
    return [dns.ip]
  }
  const log = recordingLog()
  const isOwn = (host: string) => host === 'three'
  const names = new NameCache({
    limits: hostLimits,
    hosts: () => hosts,
    isOwn,
    lookup,
    log,
    clock: globalClock,
  })
  names.start()
  await vi.advanceTimersByTimeAsync(1)
  /** Returns the outcome of a lookup after some time. */
  const outcomeAfter = async (ms: number, host: string) => {
    const outcome = names.lookup(host).catch(() => 'failed')
    return Promise.race([outcome, vi.advanceTimersByTimeAsync(ms + 1).then(() => 'pending')])
  }
  return { dns, log, names, outcomeAfter }
}

it('returns a changed address at once if the lookup is fast', async () => {
  const { dns, outcomeAfter } = await open()
  dns.ip = '10.0.0.2'
  expect(await outcomeAfter(1, 'one')).toEqual(['10.0.0.2'])
})

it('returns the last known address during a slow lookup, and its result afterwards', async () => {
  const { dns, outcomeAfter } = await open()
  Object.assign(dns, { ip: '10.0.0.2', delayMs: SLOW_MS })
  expect(await outcomeAfter(limits.slowLookupMs, 'one')).toEqual(['10.0.0.1'])
  await vi.advanceTimersByTimeAsync(SLOW_MS)
  expect(await outcomeAfter(limits.slowLookupMs, 'one')).toEqual(['10.0.0.2'])
})

it('keeps the most recent address of an unused name for an outage', async () => {
  const { dns, outcomeAfter } = await open()
  dns.ip = '10.0.0.2'
  await vi.advanceTimersByTimeAsync(limits.nameRefreshMs + 1)
  dns.isFailing = true
  expect(await outcomeAfter(1, 'one')).toEqual(['10.0.0.2'])
})

it.each([
  ['does not dial the address of a removed name', ['one'], 'failed'],
  ['dials the last known address if DNS denies the names of all peers', ['one', 'two'], ['10.0.0.1']],
])('%s', async (_, removed, outcome) => {
  const { dns, outcomeAfter } = await open()
  dns.removed = removed
  expect(await outcomeAfter(2, 'one')).toEqual(outcome)
})

it.each([
  ['the lookup of only that name fails', { failing: ['one'] }, HOSTS],
  ['DNS denies it, and the other peer has an IP address', { removed: ['one'] }, ['one', '10.0.0.7']],
])('dials the last known address of a name if %s', async (_, changes, hosts) => {
  const { dns, outcomeAfter } = await open([], hosts)
  Object.assign(dns, changes)
  expect(await outcomeAfter(2, 'one')).toEqual(['10.0.0.1'])
})

it('does not keep the names of non-members', async () => {
  const { dns, outcomeAfter } = await open()
  expect(await outcomeAfter(1, 'other')).toEqual(['10.0.0.1'])
  dns.isFailing = true
  expect(await outcomeAfter(1, 'other')).toBe('failed')
})

it('runs one lookup per name, one at a time once they are slow, and none after it stops', async () => {
  const { dns, names } = await open()
  const inFlightAfterUse = async () => {
    for (const host of [...HOSTS, ...HOSTS]) void names.lookup(host)
    await vi.advanceTimersByTimeAsync(1)
    return [...dns.inFlight]
  }
  dns.delayMs = SLOW_MS
  expect(await inFlightAfterUse()).toEqual(HOSTS)
  await vi.advanceTimersByTimeAsync(SLOW_MS)
  expect(await inFlightAfterUse()).toEqual(['one'])
  await vi.advanceTimersByTimeAsync(SLOW_MS)
  expect(dns.inFlight).toEqual(['two'])
  names.stop()
  await vi.advanceTimersByTimeAsync(SLOW_MS)
  expect([dns.inFlight, vi.getTimerCount()]).toEqual([[], 0])
})

it('warns about a name that has never resolved only once, and fails its lookups', async () => {
  const { dns, log, outcomeAfter } = await open(['one'])
  dns.isFailing = true
  expect([await outcomeAfter(1, 'one'), await outcomeAfter(1, 'two')]).toEqual(['failed', ['10.0.0.1']])
  expect(log.lines.waiting).toEqual([expect.stringMatching(eventLine('host.unresolved', 'one'))])
})

it('returns the known addresses without waiting, and refreshes them at most once per second', async () => {
  const { dns, names } = await open()
  dns.ip = '10.0.0.2'
  await vi.advanceTimersByTimeAsync(limits.intervalMs - 1)
  expect([names.ipsOf('one'), dns.inFlight]).toEqual([['10.0.0.1'], []])
  await vi.advanceTimersByTimeAsync(1)
  expect([names.ipsOf('one'), dns.inFlight]).toEqual([['10.0.0.1'], ['one']])
})

it.each(['10.0.0.7', '::1'])('never looks up the address %s', async (ip) => {
  const { dns, names } = await open()
  expect([names.ipsOf(ip), await names.lookup(ip), dns.inFlight]).toEqual([[ip], [ip], []])
})
