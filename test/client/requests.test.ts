/** Tests the translation of create options into ZooKeeper's CreateMode. */
import { expect, it } from 'vitest'
import type { CreateOptions } from '../../src/client/requests.js'
import { createRequest, isSequential } from '../../src/client/requests.js'

it.each<readonly [CreateOptions, object]>([
  [{}, { op: 'create', flags: 0 }],
  [{ ephemeral: true }, { op: 'create', flags: 1 }],
  [{ sequential: true }, { op: 'create', flags: 2 }],
  [
    { ephemeral: true, sequential: true },
    { op: 'create', flags: 3 },
  ],
  [{ container: true }, { op: 'createContainer', flags: 4 }],
  [{ ttlMs: 7 }, { op: 'createTTL', flags: 5, ttlMs: 7n }],
  [
    { ttlMs: 7, sequential: true },
    { op: 'createTTL', flags: 6, ttlMs: 7n },
  ],
])('chooses the mode for %j', (options, mode) => {
  const request = createRequest('/a', null, options)
  expect(request).toMatchObject({ path: '/a', data: null, ...mode })
  expect(isSequential(request.flags)).toBe(options.sequential === true)
})

it.each<CreateOptions>([
  { container: true, ephemeral: true },
  { container: true, sequential: true },
  { container: true, ttlMs: 7 },
  { ephemeral: true, ttlMs: 7 },
])('rejects %j, for which ZooKeeper has no mode', (options) => {
  expect(() => createRequest('/a', '', options)).toThrow(expect.objectContaining({ code: 'BADARGUMENTS', path: '/a' }))
})
