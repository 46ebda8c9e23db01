/** Tests what a server records besides the core's writes, and when it stops repeating its votes. */
import { describe, expect, it } from 'vitest'
import { empty as noEntries } from '../../../src/core/sequence.js'
import { ZERO, zxid } from '../../../src/core/zxid.js'
import type { ServerEffect } from '../../../src/server/effect.js'
import type { ServerEvent } from '../../../src/server/event.js'
import { initial, step } from '../../../src/server/server.js'
import { empty } from '../../../src/service/database.js'
import { configOf, Ensemble } from '../ensemble.js'
import { create, reconfig, sync } from '../requests.js'

const nameOf = (effect: ServerEffect): string => {
  if (effect.kind === 'Persist') return effect.durable.kind
  return effect.kind === 'PrepareEpoch' ? `prepare ${effect.name}` : effect.kind
}

/** Returns the effects with these names, in the order in which they occur. */
const only = (names: readonly string[], effects: readonly ServerEffect[]): readonly ServerEffect[] =>
  effects.filter((effect) => names.includes(nameOf(effect)))

const expectOrder = (effects: readonly ServerEffect[], ...names: readonly string[]): void =>
  expect(only(names, effects).map(nameOf)).toEqual(names)

describe('a server that joins an epoch', () => {
  const ensemble = Ensemble.started({ participants: 3, observers: 1 })

  it.each([1, 3, 4])('forgets its votes before it adopts the epoch, and before it serves (ELEC-10): server %i', (id) =>
    expectOrder(ensemble.effects(id), 'ForgetVotes', 'CurrentEpoch', 'ForgetVotes', 'ServiceChanged'),
  )

  it.each([1, 3, 4])('prepares the adoption, and records the members before it: server %i', (id) =>
    expectOrder(ensemble.effects(id), 'AcceptedEpoch', 'prepare currentEpoch', 'RecordMembers', 'CurrentEpoch'),
  )
})

describe('the recorded members', () => {
  const versionsAt = (ensemble: Ensemble, id: number) =>
    ensemble.effects(id).flatMap((effect) => (effect.kind === 'RecordMembers' ? effect.configuration.version : []))

  it('are those of zoo.cfg, and then each committed configuration once', () => {
    const ensemble = Ensemble.started({ participants: 3, joiners: 1 })
    ensemble.connect(1).request(reconfig({ joining: 'server.4=127.0.0.1:2892:3892;2184' }))
    expect(versionsAt(ensemble, 3)).toEqual([ZERO, zxid(1, 1), zxid(1, 3)])
    const committed = ['ConfigurationCommitted', 'RecordMembers']
    expectOrder(ensemble.effects(3), 'RecordMembers', ...committed, ...committed)
  })

  it('are the logged configuration if none is delivered yet, and otherwise never a pending one', () => {
    const ensemble = Ensemble.started({ participants: 3, joiners: 1 })
    ensemble.inject({ kind: 'crash', server: 1 })
    ensemble.alter(1, () => initial(ensemble.configuration(1)))
    ensemble.inject({ kind: 'restart', server: 1 })
    ensemble.advance(5000)
    expect(versionsAt(ensemble, 1).slice(-2)).toEqual([zxid(1, 1), zxid(1, 1)])
    const client = ensemble.connect(3)
    ensemble.holdsPersisted = true
    client.request(reconfig({ joining: 'server.4=127.0.0.1:2892:3892;2184' }))
    ensemble.crash(3)
    ensemble.releasePersisted()
    const before = versionsAt(ensemble, 2).length
    ensemble.advance(5000)
    expect(versionsAt(ensemble, 2).slice(before)).toEqual([zxid(1, 1), zxid(1, 3)])
  })

  it('have no version without reconfiguration, whatever the dynamic file says', () => {
    const { core } = configOf({ participants: 1 }, 1)
    const serving = { core: { ...core, ensemble: { ...core.ensemble, version: zxid(7, 7) } } }
    expect(versionsAt(Ensemble.started({ participants: 1, serving }), 1)).toEqual([ZERO])
  })

  it('are absent on a standalone server', () => {
    expect(versionsAt(Ensemble.started({ participants: 1, serving: { isStandalone: true } }), 1)).toEqual([])
  })
})

describe('the committed state', () => {
  const DUE = { kind: 'RecordDue', occasion: 'Periodic' } as const

  it('is recorded on request, with the entries that are not applied yet', () => {
    const ensemble = Ensemble.started({ participants: 1 })
    const client = ensemble.connect(1)
    ensemble.holdsPersisted = true
    for (const request of [create('/deferred'), sync, create('/uncommitted')]) client.request(request)
    // The pending Continue effect never returns, so the committed transaction stays deferred.
    ensemble.alter(1, (server) => ({ ...server, applyCredit: 0, isContinuing: true }))
    ensemble.persistNext(1)
    ensemble.post(1, DUE)
    ensemble.run()
    const unapplied = [{ zxid: zxid(1, 2) }, { zxid: zxid(1, 3) }]
    expect(only(['RecordCommitted'], ensemble.effects(1))).toMatchObject([
      { database: { lastProcessed: zxid(1, 1) }, unapplied, occasion: 'Periodic' },
    ])
  })

  it('is recorded when the service ends, but not afterwards', () => {
    const ensemble = Ensemble.started({ participants: 2 })
    ensemble.crash(2)
    ensemble.post(1, DUE)
    ensemble.advance(5000)
    expectOrder(ensemble.effects(1), 'RecordCommitted', 'prepare acceptedEpoch')
    expect(only(['RecordCommitted'], ensemble.effects(1))).toMatchObject([{ occasion: 'ServiceEnd' }])
  })
})

describe('a declaration (ELEC-10.3)', () => {
  const loss = { kind: 'Empty', firstStart: 'Quorum' } as const
  const durable = { acceptedEpoch: 0, currentEpoch: 0, base: ZERO, entries: noEntries<never>(), loss }
  const DECLARED: ServerEvent = { kind: 'Started', durable, database: empty, applied: 0 }
  const declaring: typeof step = (config, server, event, now) =>
    step(config, server, event.kind === 'Started' ? DECLARED : event, now)

  it('stays on disk until storage adopts the first epoch, but is withdrawn once a vote shows data', () => {
    const ensemble = Ensemble.started({ participants: 3, step: declaring })
    ensemble.connect(1)
    expect(only(['WithdrawDeclaration'], ensemble.effects(3))).toEqual([])
    const before = ensemble.effects(3).length
    ensemble.startEmpty(3)
    ensemble.advance(5000)
    expectOrder(ensemble.effects(3).slice(before), 'WithdrawDeclaration', 'AcceptedEpoch')
  })
})
