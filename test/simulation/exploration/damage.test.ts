/**
 * Explores three servers with one bad disk (ELEC-10). Each search starts after a directed prefix,
 * because a search from the empty state is too large.
 */
import { describe, expect, it } from 'vitest'
import { search } from '../../../simulation/exploration/engine/search.js'
import type { Model } from '../../../simulation/exploration/model.js'
import { makeModel } from '../../../simulation/exploration/model.js'
import { allReductions } from '../../../simulation/exploration/reductions.js'
import { fastBoundsOf } from '../../../simulation/exploration/system/bounds.js'
import { showTransition } from '../../../simulation/exploration/system/counterexample.js'
import { makeLedger } from '../../../simulation/exploration/system/ledger.js'
import type { Transition } from '../../../simulation/exploration/system/transition.js'
import { faults } from '../../../simulation/bugs/catalogue.js'
import type { Observation } from '../../../simulation/refinement/mapping.js'
import type { Rules } from '../../../src/core/rules.js'
import { rules } from '../../../src/core/rules.js'
import { z } from '../../core/support/server.js'
import { mentioning } from '../../support/messages.js'
import { inFullRun } from '../../support/campaign.js'

type Filter = (transition: Transition) => boolean

/** Takes the first transition that passes the filter, until none does. */
const advance = (model: Model, state: Int32Array, isAllowed: Filter): Int32Array => {
  const index = model.transitionsFrom(state).findIndex((transitions) => transitions.slice(0, 1).some(isAllowed))
  const successors: Int32Array[] = []
  model.successors(state, (next) => successors.push(next.slice()))
  const next = successors[index]
  return next === undefined ? state : advance(model, next, isAllowed)
}

const isProgress: Filter = ({ kind }) => kind === 'Arrive' || kind === 'Dial' || kind === 'Sync'
const isWipe: Filter = ({ kind }) => kind === 'Wipe'

interface Setting {
  readonly damaged: number
  /** The follower that has not yet received the write. Server 3 leads. */
  readonly lagging: number
  readonly timeouts: number
  readonly elections: number
  /** The transitions to take before the search, after the write has committed. */
  readonly prefix?: Filter
}

const run = ({ damaged, lagging, timeouts, elections, prefix = () => false }: Setting, chosen: Rules = rules) => {
  const bounds = {
    ...fastBoundsOf({ servers: 3, transactions: 1, timeouts, restarts: 1 }, elections),
    damaged: [damaged],
  }
  const model = makeModel({ bounds, rules: chosen, reductions: allReductions })
  const isWriting: Filter = (each) => each.kind === 'Submit' || (isProgress(each) && each.server !== lagging)
  const initial = [isProgress, isWriting, prefix].reduce((state, each) => advance(model, state, each), model.initial)
  return search({ ...model, initial }, { maxStates: 1_000_000, subsumes: true })
}

const follower: Setting = { damaged: 1, lagging: 2, timeouts: 1, elections: 5 }
const leader: Setting = { damaged: 3, lagging: 1, timeouts: 0, elections: 5 }
/** All three servers enter a new election. */
const wipedLeader: Setting = { ...leader, elections: 6, prefix: isWipe }

describe('exhaustive search with one bad disk', () => {
  it.each([
    ['a follower is damaged or wiped', follower, 41_771],
    ['the leader is damaged or wiped', leader, 9389],
    ...inFullRun(['the leader is wiped and all servers vote again', wipedLeader, 316_507]),
  ] as const)('loses no delivered transaction if %s', (_, setting, states) => {
    expect(run(setting)).toMatchObject({ verdict: 'Held', states })
  })

  it('finds a lost transaction if an incomplete server does not wait for all reports', () => {
    const { counterexample } = run(follower, {
      ...rules,
      premises: { ...rules.premises, 'ELEC-10.allReported': () => true },
    })
    expect(counterexample?.violation.id).toBe('lost transaction')
  })

  it('shows the damage in a trace', () => {
    expect(showTransition({ kind: 'Damage', server: 3, kept: 1, entries: 2 })).toMatch(mentioning(3, 1, 2))
    expect(showTransition({ kind: 'Wipe', server: 3 })).toMatch(mentioning(3))
  })
})

describe('exhaustive search with one bad disk and stale votes', () => {
  /** Elects `leader`, and runs its epoch with these followers. */
  const startsEpoch =
    (leader: number, ...followers: readonly number[]): Filter =>
    (each) =>
      (each.kind === 'Lead' && each.server === leader) ||
      (each.kind === 'Follow' && each.leader === leader && followers.includes(each.server)) ||
      isProgress(each)
  /** Elects `leader`. Server 1 promises its epoch, but does not adopt it. */
  const obtainsPromise =
    (leader: number): Filter =>
    (each) =>
      startsEpoch(leader, 1)(each) &&
      !(each.kind === 'Arrive' && each.item.kind === 'Message' && each.item.message.type === 'NEWLEADER')
  const timesOut: Filter = ({ kind, server }) => kind === 'TimeOut' && server === 1
  const losesFollowers: Filter = (each) => each.kind === 'Drop' || isProgress(each)
  const writes: Filter = (each) => (each.kind === 'Submit' && each.transaction === 1) || isProgress(each)
  const written = [startsEpoch(3, 1, 2), writes]

  /** Searches from the state after the prefix and the loss of the disk of server 1. */
  const runAfter = (prefix: readonly Filter[], { timeouts }: { readonly timeouts: number }, chosen: Rules = rules) => {
    const bounds = { servers: 3, transactions: 2, timeouts, restarts: 1, leaderships: 2, damaged: [1] }
    const model = makeModel({ bounds, rules: chosen, reductions: allReductions })
    const initial = [...prefix, isWipe].reduce((state, each) => advance(model, state, each), model.initial)
    return search({ ...model, initial }, { maxStates: 200_000, subsumes: true })
  }

  // In both cases, the wiped server has promised a later epoch to server 2, and can still join server 3.
  it.each([
    [
      'leader synchronizes a wiped voter at once',
      [obtainsPromise(3), timesOut, obtainsPromise(2)],
      { timeouts: 2, states: 2889 },
    ],
    ['fence accepts an old commit', [...written, losesFollowers, obtainsPromise(2)], { timeouts: 3, states: 15_711 }],
  ] as const)('finds a truncated commit only with the fault "%s"', (name, prefix, { timeouts, states }) => {
    expect(runAfter(prefix, { timeouts }, faults[name].rules).counterexample?.violation.clauses).toContain('SYNC-9')
    expect(runAfter(prefix, { timeouts })).toMatchObject({ verdict: 'Held', states })
  })

  it('loses no delivered transaction if the wiped server can pass the fence before the leader changes', () => {
    expect(runAfter(written, { timeouts: 2 })).toMatchObject({ verdict: 'Held', states: 188_502 })
  })
})

describe('the ledger', () => {
  const delivers = (zxid: string): Observation => ({
    kind: 'Delivered',
    zxid: z(zxid),
    entries: [],
    hasSnapshot: false,
  })
  const establishes = (epoch: number, last: string): readonly Observation[] => [
    { kind: 'Established', epoch, among: [] },
    delivers(last),
  ]

  it.each<[string, readonly Observation[], string | undefined]>([
    ['accepts a later epoch that has the transaction', [delivers('1:2'), ...establishes(2, '1:2')], undefined],
    ['reports a later epoch that lacks it', [delivers('1:2'), ...establishes(2, '1:1')], 'lost transaction'],
    ['reports a late delivery by a stale leader', [...establishes(2, '1:1'), delivers('1:2')], 'lost transaction'],
    ['reports an epoch with two leaders', [...establishes(2, '1:1'), ...establishes(2, '1:1')], 'duplicate epoch'],
  ])('%s', (_, observations, id) => {
    const ledger = makeLedger()
    const result = ledger.applyStep(ledger.initial, { server: 1, observations, releases: [] })
    expect(typeof result === 'number' ? undefined : result.id).toBe(id)
  })
})
