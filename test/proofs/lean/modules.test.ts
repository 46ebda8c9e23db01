/** Checks the generated Lean modules without Lean. `ZAB_GOLDEN=write` regenerates them. */
import { mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { describe, expect, it } from 'vitest'
import { findOutdated } from '../../../tools/cli/prove/lean.js'
import { generateModules, HANDWRITTEN, zabInduction } from '../../../proofs/lean/modules.js'
import { identifierOf } from '../../../proofs/lean/syntax.js'

const FOLDER = fileURLToPath(new URL('../../../proofs/lean', import.meta.url))
const read = (file: string): string => readFileSync(join(FOLDER, file), 'utf8')
const modules = generateModules(zabInduction)
const { system, obligations, hints } = zabInduction

describe('the generated modules', () => {
  it.each([...modules])('include an up-to-date %s', (file, text) => {
    if (process.env['ZAB_GOLDEN'] === 'write') {
      mkdirSync(dirname(join(FOLDER, file)), { recursive: true })
      writeFileSync(join(FOLDER, file), text)
    }
    expect(read(file)).toBe(text)
  })

  it.each(['Zab/Safe.lean', 'Zab/Missing.lean'])('are outdated if %s differs from the checked-in file', (file) => {
    expect(findOutdated(new Map([...modules, [file, 'changed']]))).toEqual([{ kind: 'Outdated', file }])
  })

  it('are the only modules apart from the hand-written ones', () => {
    const files = readdirSync(join(FOLDER, 'Zab'), { recursive: true, encoding: 'utf8' }).map((file) => `Zab/${file}`)
    expect(files.filter((file) => file.endsWith('.lean') && !modules.has(file) && !HANDWRITTEN.includes(file))).toEqual(
      [],
    )
  })

  it('state a theorem for each obligation', () => {
    const stated = new Set([...modules.values()].flatMap((text) => text.match(/(?<=^theorem )\S+/gm) ?? []))
    expect(obligations.filter(({ step, goal }) => !stated.has(`${step}.${identifierOf(goal.name)}`))).toEqual([])
  })
})

it('every hint belongs to an existing obligation or action', () => {
  expect(obligations.map(({ name }) => name)).toEqual(expect.arrayContaining(Object.keys(hints.proofs)))
  expect(system.actions.map(({ name }) => name)).toEqual(expect.arrayContaining(Object.keys(hints.lemmas)))
})

it('the run in the witness takes every action', () => {
  const taken = new Set(read('Zab/Witness.lean').match(/(?<=^ {2}have run := run\.step \(\.)\w+/gm))
  expect(taken).toEqual(new Set(system.actions.map(({ name }) => name)))
})
