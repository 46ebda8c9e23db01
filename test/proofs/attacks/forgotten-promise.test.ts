/**
 * Shows that the invariant of lost disks is not vacuous. In a run of the intact protocol, a candidate counts a promise
 * after its sender has forgotten it and recovered. The candidacy is then doomed (proofs/protocol/lost-disks.ts).
 */
import { expect, it } from 'vitest'
import { forgottenPromiseIsCounted } from '../../../proofs/attacks/lost-disks.js'
import type { Script } from '../../../proofs/attacks/script.js'
import { connectionsIn, count } from '../../../proofs/attacks/script.js'
import { fiveServers, holdsFor, structureOf } from '../../../proofs/induction/finite-instances.js'
import { play } from '../../../proofs/induction/script.js'
import { invariant } from '../../../proofs/protocol/invariant.js'
import { makeMonitor } from '../../../spec/logic/monitor.js'
import { compileSystem } from '../../../spec/logic/perform.js'
import { properties } from '../../../spec/properties.js'
import { acceptedEpoch, countedPromise, isCollecting, isDoomed } from '../../../spec/protocol/symbols.js'
import { protocol } from '../../../spec/protocol/system.js'

/** The attempt of server 4 to start epoch 2. Server 5 has promised that epoch, and has recovered in epoch 1. */
const CANDIDACY = '4@2*'

const compiled = compileSystem(protocol)
const monitor = makeMonitor(protocol, [...protocol.axioms, ...invariant, ...properties])

/** Runs the script, and checks the axioms, the invariant and the properties after each step. */
const run = (script: Script) => {
  const steps = script.flatMap((passage) => passage.steps)
  const state = structureOf(compiled, { ...fiveServers, connections: connectionsIn(steps) })
  const refused = play(compiled, state, steps, {
    observe: ({ step }) => expect(monitor.checkAll(state), step.action).toBeUndefined(),
  })
  return { state, refused }
}

it('keeps the invariant while a doomed candidacy counts a forgotten promise', () => {
  const { state, refused } = run(forgottenPromiseIsCounted)
  expect(refused).toBeUndefined()
  expect({
    isForgotten: holdsFor(state, acceptedEpoch, '5', '1'),
    isCounted: holdsFor(state, countedPromise, CANDIDACY, '5'),
    isCollecting: holdsFor(state, isCollecting, CANDIDACY),
    isDoomed: holdsFor(state, isDoomed, CANDIDACY),
  }).toEqual({ isForgotten: true, isCounted: true, isCollecting: true, isDoomed: true })
})

it('refuses the promise that would complete the quorum of a doomed candidacy', () => {
  const [sender, candidate, epoch] = [3, 4, 2]
  const lastPromise = count(sender, candidate, epoch, { current: '1', last: '1:1' })
  const { refused } = run([...forgottenPromiseIsCounted, lastPromise])
  expect(refused?.guards.map(({ name }) => name)).toEqual(['the sender has no later epoch'])
})
