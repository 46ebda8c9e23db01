/** Connects the invariant checkers to a simulated world. */
import * as Sequences from '../../../src/core/sequence.js'
import * as Databases from '../../../src/service/database.js'
import { makeDisk } from '../../world/disks/disk.js'
import { initialWrites } from '../../world/ensemble-age.js'
import type { WorldOptions } from '../../world/options.js'
import { isReconfigurable, votersOf } from '../../world/options.js'
import { quorumPredicateOf } from '../../world/quorums.js'
import type { WorldHooks } from '../../world/world-hooks.js'
import type { WorldView } from '../../world/world.js'
import { type Checks, makeChecks } from './checks.js'

/** Creates the invariant checkers, and shows them the writes that the disks hold at time 0. */
export const makeInvariantChecks = (options: WorldOptions, { servers, nodeOf, report }: WorldView): Checks => {
  const voters = votersOf(options)
  const checks = makeChecks({
    voters,
    disk: (id) => nodeOf(id)?.disk ?? makeDisk(Databases.empty),
    isReconfigurable: isReconfigurable(options),
    decide: options.groups && quorumPredicateOf(voters, options.groups),
    past: options,
    report,
  })
  for (const id of servers) for (const durable of initialWrites(options)) checks.persisting(id, durable)
  return checks
}

export const invariantHooks = (checks: Checks): WorldHooks => ({
  started: (id, { durable, database }) => {
    const loggedZxids = Sequences.toArray(durable.entries).map(({ zxid }) => zxid)
    checks.started(id, [durable.base, ...loggedZxids], database)
  },
  beforeEffects: ({ id, event, effects }) => {
    if (event.kind === 'Received') checks.received(id, event.packet)
    if (event.kind === 'Started') checks.recovered(id, effects)
  },
  beforeEffect: (id, effect) => {
    if (effect.kind === 'Persist') checks.persisting(id, effect.durable)
    if (effect.kind === 'Send') checks.sending(id, effect.packet)
    if (effect.kind === 'ServiceChanged') checks.serving(id, effect.service)
  },
  stepped: ({ id, after: { database, peer } }) => {
    checks.applied(id, database)
    checks.configured(id, peer.configuration)
  },
  synced: checks.synced,
})
