/** Tests the assumptions behind the reductions on states of small ensembles. */
import { describe, expect, it } from 'vitest'
import { makeRandom } from '../../../simulation/world/random.js'
import { boundsOf, serversOf } from '../../../simulation/exploration/system/bounds.js'
import type { Model } from '../../../simulation/exploration/model.js'
import { makeModel } from '../../../simulation/exploration/model.js'
import type { Reductions } from '../../../simulation/exploration/reductions.js'
import { allReductions, noReductions } from '../../../simulation/exploration/reductions.js'
import type { Output } from '../../../simulation/exploration/system/node-step.js'
import { serialize } from '../../../simulation/exploration/engine/intern.js'
import { takeStep } from '../../../simulation/exploration/system/node-step.js'
import { configurationOf } from '../../../simulation/exploration/system/oracle.js'
import { permuteNode } from '../../../simulation/exploration/system/permutation.js'
import { serializeNode } from '../../../simulation/exploration/system/node-state.js'
import { permutationsOf } from '../../../simulation/exploration/reductions/symmetry.js'
import { rules } from '../../../src/core/rules.js'
import { visitAll } from './visit.js'
import { inFullRun } from '../../support/campaign.js'

const bounds = boundsOf({ servers: 3, transactions: 2, timeouts: 1, restarts: 1 })
const servers = serversOf(bounds)

const ensembleWith = (reductions: Reductions): Model => makeModel({ bounds, rules, reductions })

/** Returns the states along seeded random walks. */
const statesOf = (model: Model, paths: number): readonly Int32Array[] => {
  const random = makeRandom(1)
  return Array.from({ length: paths }).flatMap(() => {
    const path = [model.initial]
    for (let length = 0; length < 80; length += 1) {
      const after: Int32Array[] = []
      const state = path.at(-1) ?? model.initial
      model.successors(state, (next) => after.push(next.slice()))
      const chosen = after[random.below(Math.max(1, after.length))]
      if (chosen === undefined) break
      path.push(chosen)
    }
    return path
  })
}

const fingerprintOf = (model: Model, state: Int32Array): string => {
  const fingerprint = new Int32Array(2)
  model.canonicalize(state, new Int32Array(model.width), fingerprint)
  return fingerprint.join()
}

const successorsOf = (model: Model, state: Int32Array): readonly string[] => {
  const found: string[] = []
  model.successors(state, (next) => found.push(fingerprintOf(model, next)))
  return found
}

describe('symmetry reduction', () => {
  it('merges next states that differ only in server ids', () => {
    // Up to symmetry, there are three successors: a server leads, follows a LOOKING server, or crashes.
    const symmetric = ensembleWith({ ...noReductions, symmetry: true })
    expect(new Set(successorsOf(symmetric, symmetric.initial)).size).toBe(3)
    // Without symmetry reduction, there are three possible leaders, six follower-leader pairs and one crash state. All
    // initial crashes lead to the same state, because they change only the budget.
    const unreduced = ensembleWith(noReductions)
    expect(new Set(successorsOf(unreduced, unreduced.initial)).size).toBe(10)
  })

  it('restores a server state after a permutation and its inverse', () => {
    const model = ensembleWith(allReductions)
    for (const state of statesOf(model, 6))
      for (const server of servers)
        for (const images of permutationsOf(servers)) {
          const node = model.nodeStateOf(state, server)
          const inverse = servers.map((name) => images.indexOf(name) + 1)
          expect(serializeNode(permuteNode(permuteNode(node, images), inverse))).toBe(serializeNode(node))
        }
  })
})

describe('a crash during an append of several entries', () => {
  it('can leave any prefix of the entries on disk', () => {
    // An observer joins late and receives both transactions in one batch.
    const late = { ...boundsOf({ servers: 1, transactions: 2, timeouts: 0, restarts: 1 }), observers: 1 }
    const model = makeModel({ bounds: late, rules, reductions: allReductions })
    const outcomes = new Set<string>()
    visitAll(model, (state) => {
      const { writes } = model.nodeStateOf(state, 2)
      if (!writes.some(({ durable }) => durable.kind === 'Append' && durable.entries.length === 2)) return
      const crashes = model.transitionsFrom(state).map(([first]) => first)
      const after: Int32Array[] = []
      model.successors(state, (next) => after.push(next.slice()))
      crashes.forEach((crash, index) => {
        if (crash?.kind !== 'Crash' || crash.server !== 2) return
        const { disk } = model.nodeStateOf(after[index] ?? state, 2)
        outcomes.add(`${crash.kept} and ${crash.entries ?? 0}: ${disk.entries.length}`)
      })
    })
    expect([...outcomes].sort()).toEqual(['0 and 0: 0', '0 and 1: 1', '1 and 0: 2'])
  })
})

const all = (...outputs: readonly (readonly Output[])[]): readonly Output[] => outputs.flat()

/** Omits the ACK of UPTODATE. It is redundant (SYNC-12), so its position among the outputs does not matter. */
const withoutSecondAck = (...outputs: readonly (readonly Output[])[]): readonly Output[] =>
  all(...outputs).filter(
    (output) => output.kind !== 'Send' || output.message.type !== 'ACK' || output.message.zxid.counter > 0,
  )

describe("a follower's disk sync", () => {
  it('gives the same result before or after a message from the leader arrives', () => {
    const model = ensembleWith(noReductions)
    let compared = 0
    for (const state of statesOf(model, 150)) {
      const arrivals = model.transitionsFrom(state).flatMap((merged) => merged)
      for (const transition of arrivals) {
        if (transition.kind !== 'Arrive' || transition.item.kind !== 'Message') continue
        const { server, from, item } = transition
        const node = model.nodeStateOf(state, server)
        const { role } = node.peer
        if (node.writes.length === 0 || role.kind !== 'Following' || role.leader !== from) continue
        const config = configurationOf(rules, server, servers)
        const arrival = {
          kind: 'Core',
          event: { kind: 'Received', from, side: 'leader', message: item.message },
          isLinked: true,
        } as const
        const sync = { kind: 'Sync', count: node.writes.length } as const
        const [first, second] = [takeStep(config, node, arrival), takeStep(config, node, sync)]
        const [late, early] = [takeStep(config, first.node, sync), takeStep(config, second.node, arrival)]
        expect(serializeNode(early.node)).toBe(serializeNode(late.node))
        const outputs = item.message.type === 'UPTODATE' ? withoutSecondAck : all
        expect(outputs(second.outputs, early.outputs)).toEqual(outputs(first.outputs, late.outputs))
        compared += 1
      }
    }
    expect(compared).toBeGreaterThan(10)
  })
})

describe('the reduced search', () => {
  /**
   * Returns the disk contents, up to symmetry, of each state in which all servers are LOOKING with no pending writes.
   */
  const disksWhileLooking = (small: Parameters<typeof boundsOf>[0], reductions: Reductions): readonly string[] => {
    const names = serversOf(boundsOf(small))
    const model = makeModel({ bounds: boundsOf(small), rules, reductions })
    const found = new Set<string>()
    visitAll(model, (state) => {
      const nodes = names.map((server) => model.nodeStateOf(state, server))
      if (nodes.every(({ peer, writes }) => peer.role.kind === 'Looking' && writes.length === 0))
        found.add(
          nodes
            .map(({ disk }) => serialize(disk))
            .sort()
            .join(' '),
        )
    })
    return [...found].sort()
  }

  const cases = [
    { servers: 2, transactions: 1, timeouts: 1, restarts: 0 },
    { servers: 2, transactions: 1, timeouts: 0, restarts: 1 },
    ...inFullRun(
      { servers: 2, transactions: 2, timeouts: 1, restarts: 0 },
      { servers: 2, transactions: 1, timeouts: 2, restarts: 0 },
    ),
  ]
  for (const small of cases)
    it(`reaches the same disk contents as a search of all schedules with bounds (${Object.values(small).join()})`, () => {
      // The projection changes only the abstract state, so it omits no schedule.
      const all = disksWhileLooking(small, { ...noReductions, deadVariableProjection: true })
      expect(disksWhileLooking(small, allReductions)).toEqual(all)
      expect(all.length).toBeGreaterThan(5)
    })
})
