/** Tests spelling suggestions for unknown keys. */
import { describe, expect, it } from 'vitest'
import { ROWS } from '../../src/configuration/keys.js'
import { KNOWN_KEYS, nearestKey } from '../../src/configuration/unsupported-keys.js'

describe('nearestKey', () => {
  it.each([
    ['sever.1', 'server.1'],
    ['server1', 'server.1'],
    ['servers.12', 'server.12'],
    ['wieght.3', 'weight.3'],
    ['db.autocreat', 'db.autocreate'],
    ['zookeeper.db.autocrete', 'db.autocreate'],
    ['clientport', 'clientPort'],
    ['dataDri', 'dataDir'],
    ['tikcTime', 'tickTime'],
    ['admin.enableServr', 'admin.enableServer'],
    ['leaderServs', 'leaderServes'],
    ['fooBar', undefined],
    ['x', undefined],
    ['1', undefined],
    ['server.1'.repeat(1000), undefined],
  ])('maps %s to %s', (key, known) => {
    expect(nearestKey(key)).toBe(known)
  })

  it('matches every known key regardless of case', () => {
    for (const key of KNOWN_KEYS) expect(nearestKey(key.toUpperCase())?.toLowerCase()).toBe(key.toLowerCase())
  })

  it('corrects a missing letter in any supported key longer than five characters', () => {
    for (const { name: key } of ROWS)
      if (key.length > 5) expect(nearestKey(`${key.slice(0, 2)}${key.slice(3)}`)).toBe(key)
  })
})
