/** The constructors with which a caller configures the core. */
import { expect, it } from 'vitest'
import { defaultConfig } from '../../src/core/config.js'
import { staticConfiguration } from '../../src/core/configuration.js'

it('a static configuration lists its members by id, and only its voters form quorums', () => {
  expect(staticConfiguration([10, 2], [3])).toMatchObject({
    version: { epoch: 0, counter: 0 },
    members: [
      { id: 2, role: 'participant' },
      { id: 3, role: 'observer' },
      { id: 10, role: 'participant' },
    ],
    quorums: { kind: 'Majority', voters: [10, 2] },
  })
})

it('the default settings keep the static configuration', () => {
  const ensemble = staticConfiguration([1])
  expect(ensemble.members).toHaveLength(1)
  expect(defaultConfig(1, ensemble)).toMatchObject({ self: 1, ensemble, reconfiguration: 'Disabled' })
})
