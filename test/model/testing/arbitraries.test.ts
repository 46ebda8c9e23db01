// Tests the public fast-check arbitraries for schedules, faults and model-based commands.
import { describe, expect, it } from 'vitest'
import fc from 'fast-check'
import type { Command, Fault } from '../../../model/testing/index.js'
import { arbitraries, assertWorld, runWorld, showFault, worldSetup } from '../../../model/testing/index.js'
import { faults } from '../../../proofs/faults/catalogue.js'
import { untyped } from '../../support/untyped.js'

const { command, fault, schedule, worldCommands, worldOptions } = arbitraries(fc)

/** Commits a proposal that no quorum has stored (Q2). */
const mutant = faults['leader commits without a quorum'].rules

const messageOf = (run: () => void): string => {
  try {
    run()
    return 'held'
  } catch (error) {
    return error instanceof Error ? error.message : String(error)
  }
}

describe('arbitraries', () => {
  it('generate options within range and preserve fixed options', () => {
    fc.assert(
      fc.property(worldOptions({ voters: 3 }), ({ voters, observers, clients }) => {
        expect(voters).toBe(3)
        expect(observers).toBeLessThanOrEqual(1)
        expect(clients).toBeGreaterThan(0)
      }),
      { seed: 1 },
    )
  })

  it('refer only to existing servers and clients', () => {
    const shape = { servers: 4, clients: 2 }
    const check = (value: Command | Fault): void => {
      if ('server' in value) expect([1, 2, 3, 4]).toContain(value.server)
      if ('client' in value) expect([0, 1]).toContain(value.client)
    }
    fc.assert(fc.property(command(shape), check), { seed: 1 })
    fc.assert(fc.property(fault(shape), check), { seed: 1 })
  })

  it('generate faults that print on one line', () => {
    for (const each of fc.sample(fault(), { seed: 1, numRuns: 100 })) expect(showFault(each)).toMatch(/^.+$/)
  })

  it('shrink to a single fault on server 1', () => {
    const { counterexample } = fc.check(
      fc.property(fc.array(fault({ servers: 5 })), (faults) => !faults.some(({ kind }) => kind === 'isolate')),
      { seed: 1 },
    )
    expect(counterexample).toEqual([[{ kind: 'isolate', server: 1 }]])
  })
})

describe('generated simulations', () => {
  it('get random values for undefined options, and cannot be created with invalid options', () => {
    expect(fc.sample(worldOptions(untyped({ voters: undefined })), 5)).toEqual(fc.sample(worldOptions(), 5))
    expect(() => worldOptions({ voters: NaN })).toThrow('BADARGUMENTS')
    expect(() => worldSetup(untyped({ seed: 1 }))).toThrow('BADARGUMENTS')
    expect(() => fault(untyped({ server: 5 }))).toThrow('BADARGUMENTS')
  })

  it('pass all checks', () => fc.assert(fc.property(schedule(), assertWorld), { seed: 1, numRuns: 30 }))

  it('expose an injected bug with a short counterexample', () => {
    const { counterexample } = fc.check(
      fc.property(schedule({ voters: 3, rules: mutant }), (each) => runWorld(each).violation === undefined),
      { seed: 1, numRuns: 100 },
    )
    const [found] = counterexample ?? []
    if (found === undefined) throw new Error('the injected bug was not detected')
    expect(found.commands.length).toBeLessThan(9)
    const text = messageOf(() => assertWorld(found))
    expect(text.split('\n')[0]).toContain('Q2')
    expect(text).toContain(JSON.stringify(found.commands))
    expect(text).not.toContain('sequenceDiagram')
  })
})

describe('model-based commands', () => {
  const options = { seed: 1, voters: 3, observers: 0, clients: 2 }

  it('keep the model consistent with the simulator', () => {
    fc.assert(
      fc.property(worldCommands(), fc.nat(), (commands, seed) =>
        fc.modelRun(() => worldSetup({ ...options, seed }), commands),
      ),
      { seed: 1, numRuns: 30 },
    )
  })

  it('replay a shrunk counterexample with its replayPath', () => {
    const crashesTwo = (constraints: fc.CommandsContraints) =>
      fc.property(worldCommands({}, constraints), (commands) => {
        const setup = worldSetup(options)
        fc.modelRun(() => setup, commands)
        return setup.model.up.size > 1
      })
    const found = fc.check(crashesTwo({ maxCommands: 20 }), { seed: 1, numRuns: 1000 })
    const [steps, replayPath = ''] = fc.stringify(found.counterexample).split('"')
    const replay = { seed: 1, path: found.counterexamplePath ?? '', endOnFailure: true }
    const again = fc.check(crashesTwo({ maxCommands: 20, replayPath }), replay)
    expect([again.failed, again.numRuns, fc.stringify(again.counterexample).split('"')[0]]).toEqual([true, 1, steps])
  })

  it('detect an injected bug', () => {
    const { errorInstance } = fc.check(
      fc.property(worldCommands(), (commands) =>
        fc.modelRun(() => worldSetup({ ...options, rules: mutant }), commands),
      ),
      { seed: 1, numRuns: 100 },
    )
    expect(String(errorInstance)).toContain('Q2')
  })
})
