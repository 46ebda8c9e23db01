/**
 * Checks that the test runs evaluate every premise to both true and false, and reach every clause that the core cites.
 */
import { readdirSync, readFileSync } from 'node:fs'
import { fileURLToPath } from 'node:url'
import { describe, expect, it } from 'vitest'
import { rules } from '../../src/core/rules.js'
import { recording, unseen } from '../../simulation/world/recording.js'
import { scenarios } from './support/scenarios.js'
import { reconfiguringSchedule, seedsFrom, simulate, staticSchedule } from './support/simulation.js'

const SCHEDULES = [
  ...seedsFrom(1, 12).map((seed) => staticSchedule(seed)),
  ...seedsFrom(1, 6).map(reconfiguringSchedule),
]

const { rules: recorded, verdicts } = recording()
const reached = new Set([
  ...SCHEDULES.flatMap((schedule) => [...simulate(schedule, { rules: recorded }).clausesReached()]),
  ...Object.values(scenarios).flatMap((scenario) => scenario(recorded)),
])

/** Unreachable premise results, each with a reason. */
const unreachable: Readonly<Record<string, string>> = {}

/** Unreachable clauses, each with a reason. */
const unreachableClauses: Readonly<Record<string, string>> = {}

/**
 * Returns the clause ids that appear as string literals in the core, such as `'SYNC-2'`. Premise names do not match.
 */
const cited = (): readonly string[] => {
  const root = fileURLToPath(new URL('../../src/core', import.meta.url))
  const files = readdirSync(root, { recursive: true, encoding: 'utf8' }).filter(
    (file) => file.endsWith('.ts') && file !== 'clause.ts',
  )
  const ids = files.flatMap((file) =>
    [...readFileSync(`${root}/${file}`, 'utf8').matchAll(/'((?:ELEC|DISC|SYNC|BCAST|RECV|OBS|RECFG)-\d+)'/g)].map(
      ([, id = '']) => id,
    ),
  )
  return [...new Set(ids)].sort()
}

describe('premise coverage', () => {
  it('evaluates every premise to both true and false', () => {
    expect(new Set(unseen(Object.keys(rules.premises), verdicts()))).toEqual(new Set(Object.keys(unreachable)))
  })

  it('reports a premise that is never evaluated', () => {
    expect(unseen(['ELEC-3.unused', 'ELEC-3.better'], verdicts())).toEqual([
      'ELEC-3.unused: true',
      'ELEC-3.unused: false',
    ])
  })

  it('counts how often a premise is true and false without changing its result', () => {
    const counted = recording()
    const results = [2, 1, 0].map((offered) => counted.rules.premises['DISC-4.newer'](offered, 1))
    expect(results).toEqual([true, false, false])
    expect(counted.verdicts().get('DISC-4.newer')).toEqual({ true: 1, false: 2 })
  })
})

describe('clause coverage', () => {
  it('reaches every clause that the core cites', () => {
    expect(cited().length).toBeGreaterThan(40)
    expect(cited().filter((id) => !reached.has(id))).toEqual(Object.keys(unreachableClauses))
  })
})
