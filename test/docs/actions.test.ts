/** The table in spec/README.md leads from each action to its code, and the comments of that code lead back. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { expect, it } from 'vitest'
import * as Zab from '../../spec/zab.js'
import { declarationsIn } from '../../tools/build/declarations.js'
import { pageOfActions } from '../../tools/scripts/pages/generated.js'
import { readSources } from '../spec/sources.js'

const root = fileURLToPath(new URL('../..', import.meta.url))
const page = readFileSync(join(root, 'spec/README.md'), 'utf8')

/** Each row's action, and its function as `file#name`. The function is undefined if the host performs the action. */
const rows = Array.from(
  page.matchAll(/^\| \[\w+\]\(zab\.ts#(\w+)\) \| (?:\[\w+\]\(\.\.\/([^)]+)\))?/gm),
  ([, action = '', performer]) => ({ action, performer }),
)

it('is up to date: run npx tsx tools/scripts/generate-pages.ts', { tags: 'gate' }, () => {
  expect(page).toBe(pageOfActions(root).text)
})

it('has every action, and a function for each but those of the host', () => {
  expect(new Set(rows.map(({ action }) => action))).toEqual(new Set(Object.keys(Zab)))
  expect(rows.flatMap(({ action, performer }) => (performer === undefined ? action : []))).toEqual([
    'flush',
    'crash',
    'loseDisk',
  ])
})

it('lists exactly the functions whose comments begin with the name of the action', () => {
  const named = readSources('src/core').flatMap(({ file, text }) =>
    declarationsIn(text).flatMap(({ name, start, label }) => {
      const opening = /\/\*\*[\s*]*Actions? ([^.\n]*)/.exec(text.slice(start, label.start))?.[1] ?? ''
      return Array.from(opening.matchAll(/`(\w+)`/g), ([, action]) => `${action} ${file}#${name}`)
    }),
  )
  const listed = rows.flatMap(({ action, performer }) => (performer === undefined ? [] : `${action} ${performer}`))
  expect(named.toSorted()).toEqual(listed.toSorted())
})
