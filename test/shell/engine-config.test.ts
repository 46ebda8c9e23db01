/** Tests the settings that the shell converts or draws for the state machine. */
import { expect, it } from 'vitest'
import type { StartConfiguration } from '../../src/configuration/start-configuration.js'
import { ZERO, zxid } from '../../src/core/zxid.js'
import { engineConfigOf } from '../../src/shell/engine-config.js'
import { nodeHost } from '../../src/shell/node/host.js'
import { configurationIn, withObserver } from './support.js'

const configOf = (changes: Partial<StartConfiguration>) =>
  engineConfigOf(nodeHost, { ...configurationIn('/data'), ...changes }, 0)

const ensemble = { ...withObserver, version: zxid(1, 2) }

it.each<[Partial<StartConfiguration>, object]>([
  [{ snapSizeLimitKiB: 2 }, { snapSizeBytes: 2048, isAudited: false, removedMembers: [] }],
  [{ snapSizeLimitKiB: 0 }, { snapSizeBytes: Infinity, service: { sasl: undefined, x509: undefined } }],
  [{ snapshotSizeFactor: 0 }, { core: { limits: { snapshotSizeFactor: 1 } } }],
  [{ snapshotSizeFactor: 0.5 }, { core: { limits: { snapshotSizeFactor: 0.5 } } }],
  [{ auditFile: 'audit' }, { isAudited: true }],
  [{ removedMembers: ensemble.members }, { removedMembers: ensemble.members }],
  [{ standalone: true }, { configurationText: '' }],
  [{ ensemble }, { core: { ensemble, reconfiguration: 'Disabled' } }],
  [{ ensemble, reconfigEnabled: true }, { core: { ensemble: { version: ZERO }, reconfiguration: 'Enabled' } }],
])('derives its configuration from the settings (%#)', (changes, expected) => {
  expect(configOf(changes)).toMatchObject(expected)
})

it('gives each connection of each process its own stable nonce', () => {
  const [one, other] = [1, 2].map(() => configOf({ saslUsers: new Map() }).service.sasl?.nonceOf)
  const nonces = [one?.(1), one?.(1), one?.(2), other?.(1)]
  expect(nonces.map((nonce) => nonces.indexOf(nonce))).toEqual([0, 0, 2, 3])
})
