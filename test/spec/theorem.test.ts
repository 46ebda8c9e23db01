/** The theorem about the specification lists its actions. These tests check that it omits no change of state. */
import { readFileSync } from 'node:fs'
import { expect, it } from 'vitest'
import * as Zab from '../../spec/zab.js'
import { readSources } from './sources.js'

const read = (file: string): string => readFileSync(new URL(`../../proofs/${file}`, import.meta.url), 'utf8')

it('states a case for each action of the specification', () => {
  const cases = read('source/Spec/Statement.lean').match(/(?<=IsStep state \(Zab\.)\w+/g)
  expect(new Set(cases)).toEqual(new Set(Object.keys(Zab)))
})

/** Matches an import of a function of state.ts that returns a changed state. */
const UPDATE = /^import \{[^}]*\bwith[A-Z][^}]*\} from '[./]+spec\/state\.js'/m

it('names each file that changes the state without an action', () => {
  const callers = readSources('oracle', 'simulation', 'tools').filter(({ text }) => UPDATE.test(text))
  const section = /^### Where the checkers leave the theorem$[^#]*/m.exec(read('README.md'))?.[0] ?? ''
  const named = section.match(/(?<=`\]\(\.\.\/)[\w/-]+\.ts/g)
  expect(new Set(named)).toEqual(new Set(callers.map(({ file }) => file)))
})
