/** Tests the edges of valid arguments. contract.ts tries the plainly invalid ones on every method. */
import { expect, it } from 'vitest'
import { OPEN, operation } from '../../../src/client/api/index.js'
import type { Method } from '../../../src/client/api/signatures.js'
import { validate } from '../../../src/client/api/signatures.js'
import { messageWith } from '../../support/messages.js'

const MAX_TTL_MS = 2 ** 40 - 1
const withTtl = (ttlMs: unknown) => [[{ ...operation.create('/a', '', { ttlMs: 1 }), ttlMs }]]
const withSignal = (signal: unknown) => ['/a', { signal }]
const listeners = { addEventListener: () => undefined, removeEventListener: () => undefined }

it.each<readonly [Method, readonly unknown[]]>([
  ['create', ['/a/', Uint8Array.of(1), { sequential: true, ttlMs: MAX_TTL_MS }]],
  ['set', ['/a', null, { version: -(2 ** 31) }]],
  ['delete', ['/a', { version: 2 ** 31 - 1, timeoutMs: Infinity }, undefined]],
  ['addAuth', ['digest', Uint8Array.of(1)]],
  ['ephemerals', ['/a/.']],
  ['get', withSignal({ aborted: false, ...listeners })],
  ['multi', [[operation.set('/a', null), operation.create('/a/', '', { sequential: true, ttlMs: MAX_TTL_MS })]]],
  ['reconfig', [{ version: -(2n ** 63n) }]],
])('accepts %s with %o', (method, values) => {
  expect(validate(method, values)).toBe(values)
})

it.each<readonly [Method, readonly unknown[], string]>([
  ['create', ['/a/', '', { sequential: false }], 'path'],
  ['create', [['/a'], '', { sequential: true }], 'path'],
  ['create', ['/a', '', { ttlMs: MAX_TTL_MS + 1 }], 'options.ttlMs'],
  ['create', ['/a', '', { acl: [...OPEN, { permissions: 1 }] }], 'options.acl[1].id'],
  ['set', ['/a', '', { sequential: true }], 'options.sequential'],
  ['set', ['/a', '', { version: -(2 ** 31) - 1 }], 'options.version'],
  ['set', ['/a', '', { version: 0.5 }], 'options.version'],
  ['get', ['/a', { timeoutMs: 0 }], 'options.timeoutMs'],
  ['get', ['/a', { timeoutMs: '1' }], 'options.timeoutMs'],
  ['get', withSignal(listeners), 'options.signal'],
  ['get', withSignal({ aborted: false, ...listeners, removeEventListener: 1 }), 'options.signal'],
  ['get', ['/a', {}, undefined, 1], 'get'],
  ['lock', ['/a', { timeoutMs: '1' }], 'options.timeoutMs'],
  ['removeWatches', ['/a', 'all'], 'kind'],
  ['multi', [[{ op: 'toString', path: '/a' }]], 'operations[0]'],
  ['multi', [[{ ...operation.check('/a'), op: ['check'] }]], 'operation.check'],
  ['multi', [[operation.create('/a/')]], 'operations[0].path'],
  ['multi', [[{ ...operation.set('/a', ''), data: 'text' }]], 'operations[0].data'],
  ...[0n, 1, 2n ** 40n].map((ttlMs) => ['multi', withTtl(ttlMs), 'operations[0].ttlMs'] as const),
])('rejects %s with %o, and names %s', (method, values, name) => {
  expect(() => validate(method, values)).toThrow(
    expect.objectContaining({ code: 'BADARGUMENTS', outcome: 'unsent', message: messageWith(name) }),
  )
})

it.each<readonly [Method, readonly unknown[], string | undefined]>([
  ['get', ['a'], 'a'],
  ['get', [1], undefined],
  ['addAuth', ['digest'], undefined],
])('gives the error of %s with %j the path %s', (method, values, path) => {
  expect(() => validate(method, values)).toThrow(expect.objectContaining({ path }))
})
