/** The fuzzer, at both levels, and the explorer report a state of the core that violates an invariant. */
import { expect, it } from 'vitest'
import { patchCore } from '../../../simulation/bugs/fault.js'
import { boundsOf } from '../../../simulation/exploration/bounds.js'
import { modelOf } from '../../../simulation/exploration/explore.js'
import { search } from '../../../simulation/exploration/search.js'
import { makeExecutor } from '../../../simulation/fuzzing/execute.js'
import { subjectOf } from '../../../simulation/fuzzing/subject.js'
import { runHostSchedule } from '../../../simulation/host/run-schedule.js'
import type { Peer } from '../../../src/core/peer.js'
import { step } from '../../../src/core/peer.js'
import { value } from '../../support/decoded.js'
import { write } from '../host/commands.js'
import { below } from '../host/tampering.js'

/** An established leader forgets its promise in memory. No message or write shows that at once. */
const spoil = <T>(peer: Peer<T>): Peer<T> => (peer.service.kind === 'Leader' ? { ...peer, acceptedEpoch: 0 } : peer)

const fault = patchCore((config, peer, event) => {
  const result = step(config, peer, event)
  return { ...result, state: spoil(result.state) }
})

it('fails a run in the world', () => {
  const execute = makeExecutor({ ...value(subjectOf(undefined)).subject, ...fault })
  expect(execute({ seed: 1, voters: 3, observers: 0, clients: 1 }, []).violation?.clause).toBe('CORE-STATE')
})

it('fails a run of whole servers', { tags: 'gate' }, async () => {
  const patch = below(({ step: stepServer }) => ({
    step: (...inputs) => {
      const result = stepServer(...inputs)
      return { ...result, server: { ...result.server, peer: spoil(result.server.peer) } }
    },
  }))
  const schedule = { level: 'host', seed: 1, voters: 3, observers: 0, settings: [''], commands: [write] } as const
  expect((await runHostSchedule(schedule, patch)).violation?.clause).toBe('CORE-STATE')
})

it('fails an exploration', () => {
  expect(search(modelOf(boundsOf({ servers: 1 }), fault, true), () => true).counterexample?.violation.id).toBe(
    'CORE-STATE',
  )
})
