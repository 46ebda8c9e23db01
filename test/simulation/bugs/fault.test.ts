// Tests the patches of step functions.
import { describe, expect, it } from 'vitest'
import { drawCommands } from '../../../simulation/schedules/workloads/workloads.js'
import { runSchedule } from '../../../simulation/checks/schedule.js'
import type { Program } from '../../../simulation/world/machines/node.js'
import { faults } from '../../../simulation/bugs/catalogue.js'
import {
  ignoreEvents,
  patchCore,
  rewriteConfig,
  rewriteEffects,
  rewriteEvents,
  rewriteSteps,
  rewriteStepsWithState,
} from '../../../simulation/bugs/fault.js'
import * as Core from '../../../src/core/peer.js'
import type { ServerEvent } from '../../../src/server/event.js'

const options = { seed: 7, voters: 3, observers: 0, clients: 3 }
const commands = drawCommands(options)
const fingerprintOf = (program?: Program): number => runSchedule(options, commands, program).world.fingerprint()

describe('a server wrapper that injects no bug', () => {
  it.each([
    ['rewriteSteps', rewriteSteps((_, __, step) => step)],
    ['rewriteEffects', rewriteEffects((effect) => [effect])],
    ['rewriteEvents', rewriteEvents((event) => event)],
    ['rewriteConfig', rewriteConfig((config) => config)],
    ['patchCore', patchCore(Core.step).program],
    ['ignoreEvents', ignoreEvents(() => false)],
    ['rewriteStepsWithState', rewriteStepsWithState(0, (_, __, step, note) => [step, note + 1])],
  ])('behaves like the unwrapped server (%s)', (_, program) => {
    expect(fingerprintOf(program)).toBe(fingerprintOf())
  })
})

describe("a wrapper's extra state", () => {
  it('is reset at every start', () => {
    const notes: number[] = []
    fingerprintOf(
      rewriteStepsWithState(0, (_, event, step, note) => {
        if (event.kind === 'Started') notes.push(note)
        return [step, note + 1]
      }),
    )
    expect(notes.length).toBeGreaterThan(3)
    expect(new Set(notes)).toEqual(new Set([0]))
  })
})

describe('a patch of the core', () => {
  it('also changes the behaviour of a whole server', () => {
    expect(fingerprintOf(faults['server drops all deliveries'].program)).not.toBe(fingerprintOf())
  })

  it("keeps the server's check of incoming packets (EDGE-2)", () => {
    const { program } = patchCore(Core.step)
    if (program === undefined) expect.fail('the patch has no server')
    const inflating: Program = {
      ...program,
      step: (config, server, event, now) => program.step(config, server, withImplausibleEpoch(event), now),
    }
    const { world } = runSchedule(options, [{ kind: 'advance', ms: 1500 }], inflating)
    expect([...world.clausesReached()]).toContain('EDGE-2')
  })

  const withImplausibleEpoch = (event: ServerEvent): ServerEvent =>
    event.kind === 'Received' && event.packet.type === 'FOLLOWERINFO'
      ? { ...event, packet: { ...event.packet, acceptedEpoch: 1_000_000_000 } }
      : event
})
