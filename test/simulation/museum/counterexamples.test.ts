/**
 * Tests that each recorded counterexample reproduces its bug and that its report matches the golden file. The
 * unmodified core must pass the same run. Set `ZAB_GOLDEN=write` to regenerate the golden files.
 */
import { readFileSync, readdirSync, writeFileSync } from 'node:fs'
import { fileURLToPath } from 'node:url'
import { describe, expect, it } from 'vitest'
import type { CatalogueId } from '../../../simulation/museum/catalogue.js'
import { catalogue } from '../../../simulation/museum/catalogue.js'
import { replay } from '../../../simulation/museum/counterexample.js'
import { counterexamples } from '../../../simulation/museum/counterexamples.js'
import { withoutBug } from '../../../simulation/museum/variation-world.js'
import { isReproducible, renderCounterexamples } from '../../../simulation/museum/record.js'
import { renderFuzzingReport } from '../../../simulation/museum/report.js'
import { readClauseTitles } from '../../../tools/cli/clauses/clause-files.js'

const golden = fileURLToPath(new URL('./golden/', import.meta.url))
const generated = fileURLToPath(new URL('../../../simulation/museum/counterexamples.ts', import.meta.url))
const ids = Object.keys(catalogue) as CatalogueId[] // Object.keys loses the key type.

/** A counterexample should fit on one screen. */
const MAX_COMMANDS = 20

const titles = readClauseTitles()
const reportOf = (id: CatalogueId): string =>
  renderFuzzingReport(catalogue[id], counterexamples[id], (clause) => titles.get(clause))

describe('a counterexample', () => {
  it.each(ids)('reproduces %s and matches the golden report', { tags: 'gate' }, (id) => {
    expect(isReproducible(catalogue[id], counterexamples[id])).toBe(true)
    expect(counterexamples[id].commands.length).toBeLessThanOrEqual(MAX_COMMANDS)
    const file = `${golden}${id}.txt`
    if (process.env['ZAB_GOLDEN'] === 'write') writeFileSync(file, reportOf(id))
    else expect(reportOf(id)).toBe(readFileSync(file, 'utf8'))
  })

  it.each(ids)('for %s passes all checks on the unmodified core', { tags: 'gate' }, (id) => {
    const { run, violation } = replay(withoutBug(catalogue[id]), { ...counterexamples[id], checkedBy: 'all' })
    expect(run.violation).toBeUndefined()
    expect(violation).toBeUndefined()
  })

  it('no longer reproduces its bug when its commands are removed', () => {
    const { seed, checkedBy, check } = counterexamples['ZK-2845']
    expect(isReproducible(catalogue['ZK-2845'], { seed, checkedBy, check, commands: [] })).toBe(false)
  })
})

describe('the recorded museum data', () => {
  it('matches the output of `zab museum --record`', () => {
    expect(readFileSync(generated, 'utf8')).toBe(renderCounterexamples(ids.map((id) => [id, counterexamples[id]])))
  })

  it('has one golden report per bug', () => {
    const reports = readdirSync(golden).filter((file) => file.endsWith('.txt'))
    expect(reports.sort()).toEqual(ids.map((id) => `${id}.txt`).sort())
  })

  it('cites only clauses that exist', () => {
    expect(ids.flatMap((id) => catalogue[id].breaks.filter((clause) => !titles.has(clause)))).toEqual([])
  })
})
