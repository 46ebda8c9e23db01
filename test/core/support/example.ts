import { defaultLimits, defaultTiming } from '../../../src/core/config.js'
import type { CoreConfig } from '../../../src/core/config.js'
import type { Event } from '../../../src/core/event.js'
import { initial, step } from '../../../src/core/peer.js'
import { rules } from '../../../src/core/rules.js'
import { empty } from '../../../src/core/sequence.js'
import { ZERO } from '../../../src/core/zxid.js'

const config: CoreConfig = {
  self: 1,
  ensemble: {
    version: ZERO,
    members: [{ id: 1, role: 'participant', host: 'localhost', quorumPort: 2888, electionPort: 3888 }],
    quorums: { kind: 'Majority', voters: [1] },
  },
  reconfiguration: 'Disabled',
  timing: defaultTiming,
  limits: defaultLimits,
  rules,
}
const emptyDisk = { acceptedEpoch: 0, currentEpoch: 0, base: ZERO, entries: empty<never>() }

/** Submits one transaction to a single server and returns the delivered transactions. */
export const run = (transaction: string): readonly string[] => {
  const events: Event<string>[] = [{ kind: 'Started', durable: emptyDisk }]
  const delivered: string[] = []
  let peer = initial<string>(config)
  for (const event of events) {
    const { state, effects } = step(config, peer, event)
    peer = state
    for (const effect of effects) {
      // A real server must write and fsync before it reports Persisted.
      if (effect.kind === 'Persist') events.push({ kind: 'Persisted', token: effect.token })
      // The server is now an established leader and accepts transactions.
      if (effect.kind === 'ServiceChanged') events.push({ kind: 'Submitted', transaction })
      if (effect.kind === 'Deliver') delivered.push(effect.entry.transaction)
    }
  }
  return delivered
}
