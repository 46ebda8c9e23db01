/** Checks the generated Lean modules without Lean. `ZAB_GOLDEN=write` regenerates them. */
import { mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { describe, expect, it } from 'vitest'
import { findOutdated } from '../../../tools/cli/prove/lean.js'
import { generateModules, handwrittenFilesOf } from '../../../proofs/lean/modules.js'
import { abstractProject, protocolProject } from '../../../proofs/lean/projects.js'
import { identifierOf } from '../../../proofs/lean/syntax.js'

const FOLDER = fileURLToPath(new URL('../../../proofs/lean', import.meta.url))
const read = (file: string): string => readFileSync(join(FOLDER, file), 'utf8')
const modules = generateModules(protocolProject)

describe('the checked-in modules', () => {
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
    const expected = [...modules.keys(), ...[protocolProject, abstractProject].flatMap(handwrittenFilesOf)]
    expect(files.filter((file) => file.endsWith('.lean') && !expected.includes(file))).toEqual([])
  })
})

describe.each([protocolProject, abstractProject])('the project $namespace', (project) => {
  const { obligations, hints } = project

  it('states a theorem for each obligation', () => {
    const texts = [...generateModules(project).values()]
    const stated = new Set(texts.flatMap((text) => text.match(/(?<=^theorem )\S+/gm) ?? []))
    expect(obligations.filter(({ step, goal }) => !stated.has(`${step}.${identifierOf(goal.name)}`))).toEqual([])
  })

  it('has hints only for existing obligations', () => {
    expect(obligations.map(({ name }) => name)).toEqual(expect.arrayContaining(Object.keys(hints)))
  })
})

it.each([protocolProject, abstractProject])('the witness of $namespace takes every action', ({ system, witnesses }) => {
  const text = witnesses.map((name) => read(`Zab/${name}.lean`)).join('')
  const taken = new Set(text.match(/(?<=^ {2}have run := run\.step \(\.)\w+/gm))
  expect(taken).toEqual(new Set(system.actions.map(({ name }) => name)))
})
