/** Tests the time that the client API allows for one connection attempt. */
import { describe, expect, it } from 'vitest'
import { protocolConfig } from '../../../src/client/api/options.js'
import { connectResponse, Driver, type Effect, SESSION } from '../driver.js'

const timerOf = (effects: readonly Effect[]) => effects.find((effect) => effect.kind === 'SetTimer')?.afterMs

// The limits grow with the timeouts, so any fixed cap fails at the larger scale.
describe.each([1, 1000])('with %i times the default timeouts', (scale) => {
  const sessionMs = 30_000 * scale

  it.each([
    { servers: 1, first: 15_000, afterReset: 15_000, afterSilence: 6000 },
    { servers: 3, first: 5000, afterReset: 10_000, afterSilence: 6000 },
    { servers: 10, first: 1500, afterReset: 3000, afterSilence: 3000 },
  ])('gives each of $servers servers its share', ({ servers, first, afterReset, afterSilence }) => {
    const driver = new Driver({ ...protocolConfig(servers, sessionMs, 15_000 * scale), servers, reconnectDelayMs: 0 })
    expect(timerOf(driver.wait())).toBe(first * scale)
    driver.receive(connectResponse(SESSION, sessionMs))
    driver.disconnect()
    expect(timerOf(driver.wait())).toBe(afterReset * scale)
    driver.receive(connectResponse(SESSION, sessionMs))
    driver.wait((2 * sessionMs) / 3)
    expect(timerOf(driver.wait())).toBe(afterSilence * scale)
  })
})

it('gives the first attempt a second, however short the requested session timeout is', () => {
  expect(timerOf(new Driver({ ...protocolConfig(3, 30), servers: 3, reconnectDelayMs: 0 }).wait())).toBe(1000)
})
