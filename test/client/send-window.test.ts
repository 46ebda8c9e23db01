/** Tests that a client counts silence from the sending of requests, and that its window keeps this count short. */
import { describe, expect, it } from 'vitest'
import { protocolConfig } from '../../src/client/api/options.js'
import type { ClientConfig, ClientOperation } from '../../src/client/protocol.js'
import { sizeOf } from '../../src/client/send-window.js'
import { limits } from '../../src/configuration/limits.js'
import type { Request } from '../../src/service/request.js'
import { connectResponse, Driver, kindsOf, replyTo, sentBy, SESSION } from './driver.js'

const configOf = (timeoutMs: number): ClientConfig => ({
  ...protocolConfig(1, timeoutMs),
  servers: 1,
  reconnectDelayMs: 100,
  windowBytes: limits.requestWindowBytes,
})

const READ: ClientOperation = { op: 'getData', path: '/a', watch: false }
const writeOf = (bytes: number): ClientOperation => ({
  op: 'setData',
  path: '/a',
  data: new Uint8Array(bytes),
  version: -1,
})

/** Returns a client with a session of 9 s. */
const connected = (): Driver => {
  const driver = new Driver(configOf(9000))
  driver.connect()
  return driver
}

describe('the silence of a server', () => {
  it.each([
    ['an operation', (driver: Driver) => driver.submit(READ, 'a'), 1],
    ['a ping', (driver: Driver) => driver.wait(), -2],
  ])('counts from the sending of %s, however late its response arrives', (_, send, xid) => {
    const driver = connected()
    driver.nowMs += 3000
    send(driver)
    driver.nowMs += 2900
    driver.receive(replyTo(xid))
    expect(kindsOf(driver.wait(3099))).not.toContain('ConnectionLost')
    expect(kindsOf(driver.wait(1))).toContain('ConnectionLost')
  })

  it('counts from the start of the attempt that resumes the session', () => {
    const driver = connected()
    driver.disconnect()
    driver.wait(100)
    driver.nowMs += 4000
    expect(sentBy(driver.receive(connectResponse(SESSION)))).toEqual([[-2, 'ping']])
    expect(kindsOf(driver.wait(1999))).not.toContain('ConnectionLost')
    expect(kindsOf(driver.wait(1))).toContain('ConnectionLost')
  })

  it('is too long to report a connection if the process has paused during the handshake', () => {
    const driver = connected()
    driver.disconnect()
    driver.wait(100)
    driver.nowMs += 6000
    expect(kindsOf(driver.receive(connectResponse(SESSION)))).toEqual(['Disconnect', 'ConnectionLost', 'SetTimer'])
  })

  it('ends at a ping that overtakes the queue of a slow server', () => {
    const driver = connected()
    for (let index = 0; index < 1000; index += 1) driver.submit(writeOf(10), '')
    for (let xid = 1; xid <= 1000; xid += 1) {
      driver.nowMs += 50
      const effects = driver.receive(replyTo(xid))
      expect(kindsOf(effects)).not.toContain('ConnectionLost')
      if (sentBy(effects).some(([, op]) => op === 'ping')) driver.receive(replyTo(-2))
    }
  })

  it('continues despite a reply to an auth request, or to no ping', () => {
    const driver = connected()
    driver.nowMs += 1000
    driver.submit({ op: 'auth', scheme: 'digest', auth: null }, 'auth')
    for (const xid of [-4, -2]) driver.receive(replyTo(xid))
    expect(sentBy(driver.wait(2000))).toEqual([[-2, 'ping']])
    expect(kindsOf(driver.wait(3000))).toContain('ConnectionLost')
  })
})

interface Link {
  readonly bytesPerMs: number
  readonly latencyMs: number
  /** The size of the response to a read. */
  readonly readBytes: number
}

/** Carries the client's requests until it has none in flight. Returns the time taken, or Infinity if the client gives up. */
const carry = (driver: Driver, { bytesPerMs, latencyMs, readBytes }: Link, start: () => void): number => {
  const bytesOf = (request: Request): number => sizeOf(request) + (request.op === 'getData' ? readBytes : 0)
  const replies: { readonly xid: number; readonly atMs: number }[] = []
  const startMs = driver.nowMs
  let [freeAtMs, timerAtMs] = [startMs, startMs]
  driver.effects.length = 0
  start()
  for (let index = 0; ;) {
    for (const effect of driver.effects.splice(0)) {
      if (effect.kind === 'ConnectionLost') return Infinity
      if (effect.kind === 'SetTimer') timerAtMs = driver.nowMs + effect.afterMs
      if (effect.kind !== 'Send') continue
      freeAtMs = Math.max(freeAtMs, driver.nowMs) + bytesOf(effect.request) / bytesPerMs
      replies.push({ xid: effect.xid, atMs: freeAtMs + latencyMs })
    }
    const next = replies[index]
    if (next === undefined) return driver.nowMs - startMs
    driver.nowMs = Math.min(timerAtMs, next.atMs)
    if (timerAtMs <= next.atMs) driver.wait()
    else {
      driver.receive(replyTo(next.xid))
      index += 1
    }
  }
}

const open = (timeoutMs: number, config = configOf(timeoutMs)): Driver => {
  const driver = new Driver(config)
  driver.wait()
  driver.receive(connectResponse(SESSION, timeoutMs))
  return driver
}

const pipeline = (driver: Driver, link: Link, operation: ClientOperation, count: number): number =>
  carry(driver, link, () => {
    for (let index = 0; index < count; index += 1) driver.submit(operation, '')
  })

const FAST: Link = { bytesPerMs: 1e6, latencyMs: 50, readBytes: 10 }
const SLOW: Link = { bytesPerMs: 500, latencyMs: 10, readBytes: 0 }

describe('the window', () => {
  it.each(
    [6000, 10_000, 30_000].flatMap((timeoutMs) => [10_000, 100_000, 1_000_000].map((bytes) => [timeoutMs, bytes])),
  )('keeps a session of %i ms connected while pieces of %i bytes pass at 500 kB/s', (timeoutMs, bytes) => {
    const [link, count] = [{ ...SLOW, readBytes: bytes }, 12_000_000 / bytes]
    for (const operation of [READ, writeOf(bytes)]) {
      expect(pipeline(open(timeoutMs), link, operation, count)).toBeLessThan(25_000)
      const unlimited = open(timeoutMs, { ...configOf(timeoutMs), windowBytes: undefined })
      expect(pipeline(unlimited, link, operation, count)).toBe(Infinity)
    }
  })

  it('needs few round trips for a long pipeline on a fast link, and one for the next', () => {
    const driver = open(30_000)
    expect(pipeline(driver, FAST, READ, 2000)).toBeLessThan(6 * FAST.latencyMs)
    expect(pipeline(driver, FAST, READ, 1000)).toBeLessThan(2 * FAST.latencyMs)
    expect(pipeline(open(30_000), FAST, writeOf(10), 200)).toBeLessThan(2 * FAST.latencyMs)
  })

  it('forgets a fast pipeline after a pause, and does not grow during single requests', () => {
    const driver = open(6000)
    pipeline(driver, FAST, READ, 1000)
    driver.nowMs += 200
    for (let round = 0; round < 10; round += 1) pipeline(driver, FAST, READ, 1)
    expect(pipeline(driver, { ...SLOW, readBytes: 1_000_000 }, READ, 4)).toBeLessThan(9000)
  })

  it('lets the client restore 4 MB of watches at 500 kB/s, before any operation', () => {
    const driver = open(6000)
    carry(driver, FAST, () => {
      for (let index = 0; index < 400; index += 1)
        driver.submit({ op: 'exists', path: `/${index}`.padEnd(10_000, 'x'), watch: true }, '')
    })
    driver.disconnect()
    driver.submit(READ, 'a')
    driver.wait(100)
    const resume = (): void => {
      expect(sentBy(driver.receive(connectResponse(SESSION, 6000)))).toEqual([[-8, 'setWatches']])
      expect(sentBy(driver.submit(READ, 'b'))).toEqual([])
    }
    expect(Math.round(carry(driver, SLOW, resume) / 1000)).toBe(8)
  })

  it('fails its waiting operations with the connection, so that a pipeline has no hole', () => {
    const driver = connected()
    for (const token of ['a', 'b']) driver.submit(writeOf(100_000), token)
    driver.submit(READ, 'c')
    expect(driver.disconnect().filter(({ kind }) => kind === 'Completed')).toMatchObject([
      { token: 'a', outcome: { kind: 'Unknown' } },
      { token: 'b', outcome: { kind: 'Unsent', reason: 'ConnectionLost' } },
      { token: 'c', outcome: { kind: 'Unsent', reason: 'ConnectionLost' } },
    ])
    expect(sentBy(driver.connect())).toEqual([])
  })

  it('keeps closeSession last', () => {
    const driver = connected()
    driver.submit(writeOf(100_000), 'a')
    driver.submit({ op: 'closeSession' }, 'close')
    expect(driver.submit(READ, 'late')).toMatchObject([{ outcome: { kind: 'Unsent', reason: 'SessionEnded' } }])
    expect(sentBy(driver.receive(replyTo(1)))).toEqual([[2, 'closeSession']])
  })
})
