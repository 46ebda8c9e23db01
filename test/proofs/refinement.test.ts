/**
 * Every step of the real core is a step of the abstract system: checked on worlds of whole servers and on ensembles of bare
 * cores. The refinement checker finds planted bugs of the core within a few seeds, and lies about what happened.
 */
import { describe, expect, it } from 'vitest'
import type { Observe, Observer } from '../../model/simulator/observer.js'
import type { WorldOptions } from '../../model/simulator/options.js'
import { makeRandom } from '../../model/simulator/random.js'
import { randomCommands, runSchedule } from '../../model/simulator/schedule.js'
import type { CatalogueId } from '../../proofs/museum/catalogue.js'
import { catalogue } from '../../proofs/museum/catalogue.js'
import { hunt } from '../../proofs/museum/hunt.js'
import { situations, refinement } from '../../proofs/refinement.js'
import { zab } from '../../spec/zab.js'
import type { Rules } from '../../src/core/rules.js'
import { rules } from '../../src/core/rules.js'
import { ZERO } from '../../src/core/zxid.js'
import { run } from '../core/support/safety.js'
import { mentioning } from '../support/messages.js'

const FIRST_SEED = Number(process.env['ZAB_SEED'] ?? 1)
const WORLDS = Number(process.env['ZAB_WORLDS'] ?? 120)
const ENSEMBLES = Number(process.env['ZAB_ENSEMBLES'] ?? 60)
const seedsFrom = (first: number, count: number): readonly number[] =>
  Array.from({ length: count }, (_, index) => first + index)

/** Schedules of 60 commands, for each seed. The world's own checks may end one before the refinement checker has seen anything. */
const BUG_SCHEDULES = 40
const BUG_SEEDS = seedsFrom(1, 3)

/** The violation that the refinement checker finds in one world, as `id: text`. */
const checkWorld = (seed: number, using: Rules, observe: Observe<unknown>, voters = 3): string | undefined => {
  let violation: string | undefined
  const watching: Observe<unknown> = (host) =>
    observe({
      ...host,
      report: (id, what) => {
        violation ??= `${id}: ${what}`
        host.report(id, what)
      },
    })
  const options: WorldOptions = { seed, voters, observers: 1, clients: 3, rules: using, observe: watching }
  runSchedule(options, randomCommands(makeRandom(seed), options, 60))
  return violation
}

const counting = (): { readonly counts: Map<string, number>; readonly observe: Observe<unknown> } => {
  const counts = new Map<string, number>()
  const count = (what: string): void => {
    counts.set(what, (counts.get(what) ?? 0) + 1)
  }
  return { counts, observe: refinement({ count, wholeEvery: 50 }) }
}

describe('the unmodified core', () => {
  it(`takes only abstract steps in ${WORLDS} worlds from seed ${FIRST_SEED}`, () => {
    const { counts, observe } = counting()
    const violations = seedsFrom(FIRST_SEED, WORLDS).flatMap(
      (seed) => checkWorld(seed, rules, observe, seed % 5 === 0 ? 5 : 3) ?? [],
    )
    expect(violations).toEqual([])
    expect(zab.actions.filter(({ name }) => (counts.get(name) ?? 0) < WORLDS)).toEqual([])
  })

  it(`takes only abstract steps in ${ENSEMBLES} ensembles of bare cores, which reach every remarkable situation`, () => {
    const { counts, observe } = counting()
    const outcomes = seedsFrom(FIRST_SEED, ENSEMBLES).map((seed) => run(seed, 3000, rules, [9], observe).violation)
    expect(outcomes.filter((violation) => violation !== undefined)).toEqual([])
    expect(Object.values(situations).filter((mark) => !counts.has(mark))).toEqual([])
  })
})

/**
 * It sees neither that an election goes wrong, nor sessions, nor what a snapshot contains: digests, SM-3 in the world
 * and the checks of elections do (test/proofs/museum).
 */
const beyondRefinement: readonly CatalogueId[] = ['ZK-1367', 'ZK-1419', 'ZK-1514', 'ZK-3104']

describe('a historical bug', () => {
  const ids = Object.keys(catalogue) as CatalogueId[] // keys of a constant record are its names

  it.each(ids.filter((id) => !beyondRefinement.includes(id)))(`%s is seen by the checker alone`, (id) => {
    expect(violationOf(id)).toBeDefined()
  })

  it.each(beyondRefinement)('%s is none of its business', (id) => {
    expect(violationOf(id)).toBeUndefined()
  })

  /** The first violation that the refinement checker finds; what the world itself finds does not count. */
  const violationOf = (id: CatalogueId): string | undefined => {
    let violation: string | undefined
    const watching: Observe<unknown> = (host) =>
      refinement()({
        ...host,
        report: (what) => {
          violation ??= what
          host.report(what, what)
        },
      })
    for (const seed of BUG_SEEDS)
      if (violation === undefined)
        hunt(catalogue[id].variation, { seed, schedules: BUG_SCHEDULES, checkers: [watching] })
    return violation
  }

  it('is told with the step, the nearest action, the guard that failed, the clauses and the difference', () => {
    const early = catalogue['ZK-4643'].variation.rules ?? rules
    const violations = seedsFrom(1, 20).map((seed) => checkWorld(seed, early, refinement()))
    const violation = violations.find((text) => text?.startsWith('adopt: ') === true)
    const guard = 'the initial history is durable'
    const [what, step, clauses, ...changes] = violation?.split('\n') ?? []
    expect(what).toMatch(mentioning(guard, 'spec/zab.ts'))
    expect(step).toContain('CurrentEpoch')
    expect(clauses).toContain('SYNC-2, RECV-3')
    expect(changes).toContainEqual(expect.stringMatching(/lineage\(\d, \d\)/))
  })
})

describe('a lie about what happened is found', () => {
  /** The refinement checker, told something else than what is so. */
  const lying =
    (lie: (checker: Observer<unknown>) => Partial<Observer<unknown>>): Observe<unknown> =>
    (host) => {
      const checker = refinement()(host)
      return { ...checker, ...lie(checker) }
    }

  it.each<[string, string, (checker: Observer<unknown>) => Partial<Observer<unknown>>]>([
    [
      'a disk that forgets an append',
      'acknowledge',
      (checker) => ({
        synced: (server, durable) => {
          if (durable.kind !== 'Append') checker.synced(server, durable)
        },
      }),
    ],
    [
      'an acknowledgement of a proposal that does not exist',
      'universe',
      (checker) => ({
        sent: (server, to, message) => {
          checker.sent(server, to, message.type === 'ACK' ? { type: 'ACK', zxid: { epoch: 1, counter: 999 } } : message)
        },
      }),
    ],
    [
      'a promise of another epoch',
      'LEADERINFO',
      (checker) => ({
        synced: (server, durable) => {
          checker.synced(
            server,
            durable.kind === 'AcceptedEpoch' ? { kind: 'AcceptedEpoch', epoch: durable.epoch + 1 } : durable,
          )
        },
      }),
    ],
    [
      'a server whose state goes back without a snapshot',
      'deliver',
      (checker) => ({
        stepped: (server, before, after, what) => {
          const { role, history } = after
          const goesBack = role.kind === 'Following' && history.delivered > 2
          checker.stepped(server, before, goesBack ? { ...after, history: { ...history, delivered: 0 } } : after, what)
        },
      }),
    ],
    [
      'a state machine that is given nothing',
      'deliveries',
      (checker) => ({
        stepped: (server, before, after, what) => {
          checker.stepped(server, before, after, what, ZERO)
        },
      }),
    ],
    [
      'UPTODATE before the epoch is established',
      'UPTODATE',
      (checker) => ({
        sent: (server, to, message) => {
          checker.sent(server, to, message.type === 'NEWLEADER' ? { type: 'UPTODATE' } : message)
        },
      }),
    ],
  ])('%s', (_, id, lie) => {
    expect(checkWorld(1, rules, lying(lie))).toMatch(new RegExp(`^${id}: `))
  })
})
