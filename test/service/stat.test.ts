/** Tests how the ephemeral owner of a znode encodes its TTL. */
import { expect, it } from 'vitest'
import { MAX_TTL_MS, ttlMsOf, ttlOwner } from '../../src/service/stat.js'

it('keeps any TTL in the owner of its znode', () => {
  const owners = [ttlOwner(1n), ttlOwner(MAX_TTL_MS), 0n, -1n]
  expect(owners.map(ttlMsOf)).toEqual([1, 2 ** 40 - 1, undefined, undefined])
})
