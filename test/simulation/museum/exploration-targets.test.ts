/**
 * Tests that exploration detects each bug within the recorded bounds, with the recorded violation and trace. The
 * reports must match the files in simulation/museum/shortest, which the explainer shows. Also tests that the bounds are
 * minimal and that the unmodified core passes. Set `ZAB_FULL=1 ZAB_GOLDEN=write` to regenerate the reports.
 */
import { readFileSync, readdirSync, writeFileSync } from 'node:fs'
import { fileURLToPath } from 'node:url'
import { describe, expect, it } from 'vitest'
import type { CatalogueId } from '../../../simulation/museum/catalogue.js'
import { catalogue } from '../../../simulation/museum/catalogue.js'
import { noFault } from '../../../simulation/bugs/fault.js'
import { explore } from '../../../simulation/exploration/explore.js'
import type { Detectable } from '../../../simulation/museum/exploration-targets.js'
import { explorationTargets, exploreBug } from '../../../simulation/museum/exploration-targets.js'
import { renderExplorationReport } from '../../../simulation/museum/exploration-report.js'
import { readClauseTitles } from '../../../tools/cli/clauses/clause-files.js'
import { sampleBugs } from '../../support/museum.js'

const golden = fileURLToPath(new URL('../../../simulation/museum/shortest/', import.meta.url))
const titles = readClauseTitles()
const ids = Object.keys(catalogue) as CatalogueId[] // Object.keys loses the key type.

const detectable = ids.flatMap((id): readonly (readonly [CatalogueId, Detectable])[] => {
  const target = explorationTargets[id]
  return target.kind === 'Detectable' ? [[id, target]] : []
})

describe('exploration', () => {
  it.each(sampleBugs(detectable))('finds the recorded counterexample for %s', (id, target) => {
    const exploration = exploreBug(catalogue[id], target)
    const { verdict, counterexample } = exploration
    expect([verdict, counterexample?.violation.id, counterexample?.path.length]).toEqual([
      'Violated',
      target.check,
      target.steps,
    ])
    const report = renderExplorationReport(catalogue[id], target, exploration, (clause) => titles.get(clause))
    const file = `${golden}${id}.txt`
    if (process.env['ZAB_GOLDEN'] === 'write') writeFileSync(file, report)
    else expect(report).toBe(readFileSync(file, 'utf8'))
  })

  it('covers 30 of the 36 bugs and has one report for each of them', () => {
    expect([detectable.length, ids.length]).toEqual([30, 36])
    expect(readdirSync(golden).sort()).toEqual(detectable.map(([id]) => `${id}.txt`).sort())
  })
})

describe('the unmodified core', { tags: 'full' }, () => {
  const settings = new Map(detectable.map(([, target]) => [JSON.stringify(target.bounds), target]))
  it.each([...settings])('does not have a violation within %s', (_, target) => {
    expect(explore(target.bounds, noFault).verdict).toBe('Held')
  })
})

describe('the recorded bounds', { tags: 'full' }, () => {
  const smaller = detectable.flatMap(([id, target]) =>
    (['servers', 'observers', 'transactions', 'timeouts', 'restarts'] as const).flatMap((what) => {
      const number = target.bounds[what]
      const canDecrease = number > (what === 'servers' ? 1 : 0)
      return canDecrease ? [{ id, what, sight: { ...target, bounds: { ...target.bounds, [what]: number - 1 } } }] : []
    }),
  )
  it.each(smaller)('no longer expose $id with fewer $what', ({ id, sight: target }) => {
    expect(exploreBug(catalogue[id], target).verdict).toBe('Held')
  })
})

describe('exploration without an injected bug', () => {
  const [, target] = detectable.find(([id]) => id === 'ZK-3911') ?? []
  const harmless = { ...catalogue['ZK-3911'], variation: {} }

  it('reports that all checks held', () => {
    if (target === undefined) throw new Error('expected exploration bounds for ZK-3911')
    const exploration = exploreBug(harmless, target)
    expect(exploration.verdict).toBe('Held')
    expect(exploration.counterexample).toBeUndefined()
    expect(renderExplorationReport(harmless, target, exploration, () => undefined)).toContain(harmless.id)
  })

  it('does not report success if the search stops early', () => {
    if (target === undefined) throw new Error('expected exploration bounds for ZK-3911')
    const exploration = exploreBug(harmless, target, () => false)
    expect(exploration.verdict).not.toBe('Held')
    expect(exploration.counterexample).toBeUndefined()
    expect(renderExplorationReport(harmless, target, exploration, () => undefined)).not.toBe(
      renderExplorationReport(harmless, target, exploreBug(harmless, target), () => undefined),
    )
  })
})
