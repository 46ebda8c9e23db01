// Tests that the refinement checker accepts safe disk replacements and rejects unsafe ones.
import { describe, expect, it } from 'vitest'
import type { Command } from '../../../model/simulator/command.js'
import type { WorldOptions } from '../../../model/simulator/options.js'
import type { CheckedWorld } from '../../../model/checks/checked-world.js'
import { makeCheckedWorld } from '../../../model/checks/checked-world.js'
import { refinement, runEvents } from '../../../proofs/refinement.js'
import { rules } from '../../../src/core/rules.js'
import { mentioning } from '../../support/messages.js'

const OBSERVER = 4
const wait = (ms: number): Command => ({ kind: 'advance', ms })
const write: Command = { kind: 'request', client: 0, action: { op: 'createSequential', path: '/a', value: 1 } }

/** Returns an ensemble that has committed one write. The flag makes recovery conceal a loss. */
const ensemble = (isReckless: boolean, counted: string[] = [], chosen = rules): CheckedWorld => {
  const checkers = [refinement({ count: (what) => counted.push(what) })]
  const options: WorldOptions = { seed: 5, voters: 3, observers: 1, clients: 1, isReckless, checkers, rules: chosen }
  const world = makeCheckedWorld(options)
  for (const command of [wait(3000), write, wait(500)]) world.run(command)
  return world
}
const followerOf = (world: CheckedWorld): number =>
  world.servers.find((id) => world.stateOf(id)?.service.kind === 'Follower') ?? 0
const violationOf = (world: CheckedWorld, ...commands: readonly Command[]): string | undefined => {
  for (const command of commands) world.run(command)
  const violation = world.violation()
  return violation === undefined ? undefined : `${violation.clause}: ${violation.what}`
}

describe('an unsafe disk replacement', () => {
  it('is rejected if a voter loses an acknowledged transaction', () => {
    const world = ensemble(true)
    const violation = violationOf(world, { kind: 'replaceDisk', server: followerOf(world), lost: 1 })
    const guard = 'loses nothing durable'
    expect(violation).toMatch(mentioning(/^crash: /, guard, 'RECV-10'))
  })

  it('is rejected if a voter loses all its data', () => {
    const world = ensemble(true)
    expect(violationOf(world, { kind: 'replaceDisk', server: followerOf(world) })).toMatch(/^crash: /)
  })
})

describe('a safe disk replacement', () => {
  it.each([undefined, 1, 2])(
    'is accepted for an observer, and for a voter that reports its loss (lost writes: %s)',
    (lost) => {
      const counted: string[] = []
      const world = ensemble(false, counted)
      const follower = followerOf(world)
      const replace = (server: number): Command => ({
        kind: 'replaceDisk',
        server,
        ...(lost === undefined ? {} : { lost }),
      })
      const commands = [
        replace(OBSERVER),
        wait(3000),
        replace(follower),
        write,
        wait(3000),
        replace(follower),
        wait(3000),
      ]
      expect(violationOf(world, ...commands)).toBeUndefined()
      expect(world.stateOf(follower)?.service.kind).toBe('Follower')
      expect(counted).not.toContain(runEvents.unexplainedLoss)
      expect(counted.filter((event) => event === runEvents.leftProtocol)).toHaveLength(1)
    },
  )

  it('ends the check without a violation if a voter loses an acknowledged entry that never commits', () => {
    const counted: string[] = []
    // The changed premise lets the promise of an incomplete server count, as it does if a second server is new.
    const world = ensemble(false, counted, {
      ...rules,
      premises: { ...rules.premises, 'ELEC-10.completeQuorum': () => false },
    })
    const commands: readonly Command[] = [
      // Only server 2 stores the write. Leader 3 never syncs it.
      ...[{ kind: 'move', client: 0, server: 3 } as const, wait(500)],
      { kind: 'crash', server: 1 },
      { kind: 'slowDisk', server: 3, factor: 1000 },
      ...[write, wait(100)],
      { kind: 'crash', server: 3, loss: 'all' },
      { kind: 'replaceDisk', server: 2, lost: 1 },
      // The promise of server 2 completes discovery, because the disk of server 1 is slow.
      { kind: 'repair', server: 3 },
      { kind: 'slowDisk', server: 1, factor: 1000 },
      ...[1, 3].map((server) => ({ kind: 'restart', server }) as const),
      wait(5000),
    ]
    expect(violationOf(world, ...commands)).toBeUndefined()
    expect(counted.at(-1)).toBe(runEvents.unexplainedLoss)
  })
})
