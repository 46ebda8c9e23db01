// Tests the defences against DNS rebinding and cross-site requests.
import { hostname } from 'node:os'
import { expect, it } from 'vitest'
import { isAllowedHost, isCrossSite } from '../../../../src/shell/node/http/guard.js'

it('rejects a Host header that names another machine when listening on loopback', () => {
  for (const own of ['localhost', 'LOCALHOST:8080', '127.0.0.1:8080', '[::1]:8080', hostname(), undefined])
    expect([own, isAllowedHost(own, '127.0.0.1')]).toEqual([own, true])
  for (const other of ['evil.example', 'evil.example:8080', 'localhost.evil.example', 'a b'])
    for (const address of ['127.0.0.1', '::1', '::ffff:127.0.0.1'])
      expect([other, address, isAllowedHost(other, address)]).toEqual([other, address, false])
  expect(isAllowedHost('zoo1.example', '10.0.0.1')).toBe(true)
})

it('uses browser headers to detect cross-site requests', () => {
  expect(isCrossSite({})).toBe(false)
  expect(['same-origin', 'none'].map((site) => isCrossSite({ 'sec-fetch-site': site }))).toEqual([false, false])
  expect(['cross-site', 'same-site'].map((site) => isCrossSite({ 'sec-fetch-site': site }))).toEqual([true, true])
  expect(isCrossSite({ origin: 'http://evil.example' })).toBe(true)
})
