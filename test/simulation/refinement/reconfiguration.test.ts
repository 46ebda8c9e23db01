/**
 * Tests that the unmodified core passes the refinement check during reconfiguration. Servers 1, 2 and 3 are the initial
 * voters, and server 3 leads. Servers 4 and 5 join later.
 */
import { describe, expect, it } from 'vitest'
import type { CoreChecker } from '../../../simulation/refinement/core-hooks.js'
import { noFault } from '../../../simulation/bugs/fault.js'
import { coreRefinement, reconfigurationSituations, refinement } from '../../../simulation/refinement/refinement.js'
import { observeStep } from '../../../simulation/refinement/observe.js'
import type { ServerId } from '../../../src/core/configuration.js'
import { rules } from '../../../src/core/rules.js'
import * as Zxids from '../../../src/core/zxid.js'
import type { Network } from '../../core/support/network.js'
import { reconfiguringSchedule, seedsFrom, simulate, violationsOf } from '../../core/support/simulation.js'
import {
  proposeAroundReconfiguration,
  runningEnsemble,
  LEADER,
  withProposedReconfiguration,
  reconfigure,
  settleWith,
} from './ensembles.js'

const SEEDS = seedsFrom(1, 20)

describe('the unmodified core', () => {
  it('moves through several sets of voters and back to the first', () => {
    const { network, violation } = runningEnsemble()
    const leader = (): ServerId => [...network.nodes.keys()].find((id) => isLeading(network, id)) ?? 0
    for (const voters of [[1, 2, 3, 4, 5], [4, 5], [5], [1, 2, 5], [1, 2, 3]]) {
      reconfigure(network, leader(), voters, `to ${voters.join()}`)
      network.settle().elect()
      network.submit(leader(), `by ${voters.join()}`).settle()
    }
    expect(violation()).toBeUndefined()
    expect(network.deliveredBy(1)).toHaveLength(11)
  })

  const isLeading = (network: Network, id: ServerId): boolean => {
    const { service, configuration } = network.node(id).peer
    return service.kind === 'Leader' && configuration.committed.members.some((member) => member.id === id)
  }

  it('completes a reconfiguration that the previous leader proposed', () => {
    const { network, violation } = withProposedReconfiguration(rules, 1, 2, 4)
    network.crash(LEADER).elect()
    expect(network.deliveredBy(4)).toEqual(['a', 'r'])
    expect(violation()).toBeUndefined()
  })

  it('completes a pending reconfiguration that removes the re-elected leader', () => {
    const { network, violation } = runningEnsemble()
    network.autoSync = false
    reconfigure(network, LEADER, [1, 2, 4], 'r')
    settleWith(network, LEADER)
    for (const id of [LEADER, 4, 5]) network.crash(id)
    const leaders: string[] = []
    network.observe = (id, _, effect) => {
      if (effect.kind === 'ServiceChanged' && effect.service.kind === 'Leader')
        leaders.push(`${id} in epoch ${effect.service.epoch}`)
    }
    network.start(LEADER).elect()
    expect(leaders[0]).toBe('3 in epoch 2')
    expect(network.deliveredBy(1)).toEqual(['a', 'r'])
    expect(violation()).toBeUndefined()
  })

  it('splits a commit that spans a reconfiguration into three abstract commit actions', () => {
    const parts: string[] = []
    const recording: CoreChecker<unknown> = (host) => {
      const checker = coreRefinement()(host)
      return {
        ...checker,
        stepped: (server, before, after, what) => {
          const commits = observeStep(before, after, 'Changing').filter(({ kind }) => kind === 'Committed')
          if (commits.length > 1)
            for (const action of commits)
              if (action.kind === 'Committed')
                parts.push(`${Zxids.show(action.zxid)} by ${action.among.toSorted().join()}`)
          checker.stepped(server, before, after, what)
        },
      }
    }
    const { network, violation } = runningEnsemble(rules, recording)
    proposeAroundReconfiguration(network)
    // Server 1 syncs up to the reconfiguration, and server 4 syncs everything. Nothing commits until the leader syncs.
    for (const [id, count] of [
      [1, 3],
      [4, 5],
    ] as const)
      network.sync(id, count)
    network.settle()
    expect(network.deliveredBy(LEADER)).toEqual(['a'])
    network.sync(LEADER)
    expect(parts).toEqual(['1:3 by 1,3,4', '1:4 by 1,3,4', '1:6 by 3,4'])
    expect(violation()).toBeUndefined()
  })

  it(`takes only allowed steps and reaches every reconfiguration case in situations.ts in ${SEEDS.length} random runs`, {
    tags: 'full',
  }, () => {
    const counts = new Map<string, number>()
    const count = (what: string): unknown => counts.set(what, (counts.get(what) ?? 0) + 1)
    const checker = refinement({ count, fullCheckInterval: 50 })
    expect(SEEDS.flatMap((seed) => violationsOf(simulate(reconfiguringSchedule(seed), noFault, checker)))).toEqual([])
    expect(Object.values(reconfigurationSituations).filter((mark) => (counts.get(mark) ?? 0) < 5)).toEqual([])
  })
})
