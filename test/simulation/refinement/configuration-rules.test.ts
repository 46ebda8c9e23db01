// Tests the checker's rules for quorums, proposals and activation during reconfiguration.
import { describe, expect, it } from 'vitest'
import type { Reconfiguration } from '../../../simulation/refinement/configuration-rules.js'
import {
  describeConfigurations as show,
  requiredConfigurations,
  canActivate,
  canPropose,
  upTo,
} from '../../../simulation/refinement/configuration-rules.js'
import type { Configuration, ServerId } from '../../../src/core/configuration.js'
import type { Zxid } from '../../../src/core/zxid.js'
import * as Zxids from '../../../src/core/zxid.js'
import { ensembleOf } from '../../core/support/network.js'

const of = (version: Zxid, ...voters: readonly ServerId[]): Configuration => ({ ...ensembleOf(voters), version })
const initial = of(Zxids.ZERO, 1, 2, 3)
const first = of(Zxids.zxid(1, 5), 2, 3, 4)
const second = of(Zxids.zxid(2, 1), 4, 5)
const committed = (configuration: Configuration): Reconfiguration => ({ configuration, isCommitted: true })
const pending = (configuration: Configuration): Reconfiguration => ({ configuration, isCommitted: false })

describe('RECFG-3, RECFG-6: requiredConfigurations', () => {
  it.each([
    ['requires the initial configuration if there is no reconfiguration', [], [initial]],
    ['requires the old and new configurations while a reconfiguration is pending', [pending(first)], [initial, first]],
    ['requires only the new configuration once it is committed', [committed(first)], [first]],
    [
      'requires the last two configurations while a second reconfiguration is pending',
      [committed(first), pending(second)],
      [first, second],
    ],
    [
      'requires only the last configuration once both reconfigurations are committed',
      [committed(first), committed(second)],
      [second],
    ],
  ])('%s', (_, reconfigurations, needed) => {
    expect(requiredConfigurations(initial, reconfigurations)).toEqual(needed)
  })

  it('ignores reconfigurations after the transaction being committed', () => {
    const all = [committed(first), pending(second)]
    expect(requiredConfigurations(initial, upTo(all, Zxids.zxid(1, 4)))).toEqual([initial])
    expect(requiredConfigurations(initial, upTo(all, Zxids.zxid(1, 9)))).toEqual([first])
    expect(requiredConfigurations(initial, upTo(all, Zxids.zxid(2, 1)))).toEqual([first, second])
  })
})

describe('RECFG-1: canPropose', () => {
  it('allows a reconfiguration only if no other is pending', () => {
    expect(canPropose([])).toBe(true)
    expect(canPropose([committed(first)])).toBe(true)
    expect(canPropose([pending(first)])).toBe(false)
    expect(canPropose([committed(first), pending(second)])).toBe(false)
  })
})

describe('RECFG-5, RECFG-9: canActivate', () => {
  const isAllowed = (configuration: Configuration): boolean =>
    canActivate(initial, [first], (epoch) => epoch <= 3, configuration)

  it('accepts a new configuration only if its version and members match the committed reconfiguration', () => {
    expect(isAllowed(first)).toBe(true)
    expect(isAllowed(second)).toBe(false)
    expect(isAllowed({ ...second, version: first.version })).toBe(false)
  })

  it('accepts the initial configuration with version 0:0, or with version e:0 once a quorum has adopted epoch e', () => {
    expect(isAllowed(initial)).toBe(true)
    expect(isAllowed({ ...initial, version: Zxids.newLeaderZxid(3) })).toBe(true)
    expect(isAllowed({ ...initial, version: Zxids.newLeaderZxid(4) })).toBe(false)
    expect(isAllowed({ ...first, version: Zxids.newLeaderZxid(3) })).toBe(false)
    expect(isAllowed({ ...first, version: Zxids.ZERO })).toBe(false)
    expect(isAllowed({ ...initial, version: Zxids.zxid(3, 1) })).toBe(false)
  })

  it('compares members and roles, ignoring their order', () => {
    const withObserver = { ...ensembleOf([4, 3, 2], [5]), version: first.version }
    expect(isAllowed({ ...ensembleOf([4, 3, 2]), version: first.version })).toBe(true)
    expect(isAllowed(withObserver)).toBe(false)
    expect(show([withObserver, initial])).toMatch(/^\{2, 3, 4, [^,]*(?:5 \S+|\S+ 5)\}\D*1:5\D*\{1, 2, 3\}\D*0:0\D*$/)
  })
})
