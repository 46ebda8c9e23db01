/**
 * Shows that the proof of the abstract system is not vacuous: the axioms have a model, and one execution takes every
 * action. The invariant and the properties hold after each of its steps.
 */
import { describe, expect, it } from 'vitest'
import { EMPTY, holdsFor, structureOf, threeServers } from '../../../proofs/induction/finite-instances.js'
import { invariant } from '../../../proofs/induction/invariant.js'
import type { ExecutedStep, Script } from '../../../proofs/induction/script.js'
import { play } from '../../../proofs/induction/script.js'
import { commit, deliver, propose } from '../../../proofs/induction/violations.js'
import { makeMonitor } from '../../../spec/logic/monitor.js'
import { compileSystem } from '../../../spec/logic/perform.js'
import { properties } from '../../../spec/properties.js'
import { delivered, log } from '../../../spec/symbols.js'
import { zab } from '../../../spec/zab.js'

const compiled = compileSystem(zab)
const monitor = makeMonitor(zab, [...zab.axioms, ...invariant, ...properties])

const store = (server: string, epoch: string, point: string): Script => [
  { action: 'synchronize', of: { server, epoch, point } },
  { action: 'flush', of: { server, point } },
]

const follow = (server: string, epoch: string, last: string): Script => [
  ...store(server, epoch, last),
  { action: 'adopt', of: { server, epoch } },
]

/** The first server of the quorum establishes the epoch with a history that ends at `last`. */
const lead = (epoch: string, quorum: string, last: string): Script => [
  ...[...quorum].map((server) => ({ action: 'promise', of: { server, leader: quorum.charAt(0), epoch } })),
  { action: 'startEpoch', of: { leader: quorum.charAt(0), epoch, quorum } },
  ...[...quorum].flatMap((server) => follow(server, epoch, last)),
  { action: 'establish', of: { epoch, quorum } },
]

/** Servers 1 and 2 commit and deliver the transaction. */
const write = (zxid: string): Script => [
  propose(zxid),
  ...['1', '2'].flatMap((server) => [
    ...store(server, zxid.charAt(0), zxid),
    { action: 'acknowledge', of: { server, zxid } },
  ]),
  commit(zxid),
  deliver('1', zxid),
  deliver('2', zxid),
]

const execution: Script = [
  ...lead('1', '12', EMPTY),
  ...write('1:1'),
  // 1:2 is durable at server 1, but only in memory at server 2, which crashes and delivers 1:1 again.
  propose('1:2'),
  ...store('1', '1', '1:2'),
  { action: 'synchronize', of: { server: '2', epoch: '1', point: '1:2' } },
  { action: 'crash', of: { server: '2', point: '1:1', snapshot: EMPTY } },
  deliver('2', '1:1'),
  // Server 1 joins epoch 2 late and truncates 1:2.
  ...lead('2', '23', '1:1'),
  { action: 'promise', of: { server: '1', leader: '2', epoch: '2' } },
  ...follow('1', '2', '1:1'),
  ...write('2:1'),
]

describe('an execution with a crash, a change of leader and a truncation', () => {
  it('satisfies the axioms, the invariant and the properties in every state', () => {
    const state = structureOf(compiled, threeServers)
    expect(monitor.checkAll(state)).toBeUndefined()
    const { refused } = play(compiled, state, execution, {
      observe: ({ step }) => expect(monitor.checkAll(state), step.action).toBeUndefined(),
    })
    expect(refused).toBeUndefined()
    expect(holdsFor(state, delivered, '1', '2:1')).toBe(true)
    expect(holdsFor(state, log, '1', '1:2')).toBe(false)
  })

  it('changes the state with every action, and changes every symbol of the state', () => {
    const taken: ExecutedStep[] = []
    play(compiled, structureOf(compiled, threeServers), execution, { observe: (each) => taken.push(each) })
    const actions = taken.filter(({ changes }) => changes.length > 0).map(({ step }) => step.action)
    expect(new Set(actions)).toEqual(new Set(zab.actions.map(({ name }) => name)))
    const symbols = taken.flatMap(({ changes }) => changes.flatMap((each) => ('symbol' in each ? [each.symbol] : [])))
    expect(new Set(symbols)).toEqual(new Set(zab.state))
  })

  it('cannot truncate a committed transaction', () => {
    const script = [...execution, ...store('1', '2', '1:1')]
    const { refused } = play(compiled, structureOf(compiled, threeServers), script)
    expect(refused?.guards.map(({ name }) => name)).toEqual(['truncation is safe'])
  })
})
