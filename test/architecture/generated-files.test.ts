/** Checks that .gitattributes marks the generated files. It does not run Git, because `npm test` needs only Node. */
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { expect, it } from 'vitest'
import { generatedFiles } from '../../tools/scripts/pages/generated.js'

const root = fileURLToPath(new URL('../..', import.meta.url))
const read = (file: string): string => readFileSync(join(root, file), 'utf8')
const rulesIn = (file: string): readonly string[] => read(file).match(/^[^#\n].*/gm) ?? []

/** A comment with which a file declares that it is generated, within its first `HEADER_LENGTH` characters. */
const HEADER = /^(?:\/[*/]|--|#|<!--).*\b(?:GENERATED|Generated) (?:by|from)\b/m
const HEADER_LENGTH = 500

const WILDCARDS: Readonly<Record<string, string>> = { '**': '.*', '*': '[^/]*', '.': '\\.' }

/** Translates a pattern of Git. If its only slash is at the end, or if it has none, it matches in every folder. */
const expressionOf = (pattern: string): RegExp => {
  const start = /\/./.test(pattern) ? '^' : '(?:^|/)'
  const path = pattern.replace(/^\/|\/$/g, '').replace(/\*\*?|\./g, (token) => WILDCARDS[token] ?? token)
  return new RegExp(`${start}${path}$`)
}

const ignored = ['.git', ...rulesIn('.gitignore')].map(expressionOf)

const filesIn = (prefix: string): readonly string[] =>
  readdirSync(join(root, prefix), { withFileTypes: true })
    .filter(({ name }) => !ignored.some((expression) => expression.test(prefix + name)))
    .flatMap((entry) => {
      if (entry.isDirectory()) return filesIn(`${prefix}${entry.name}/`)
      return entry.isFile() ? [prefix + entry.name] : []
    })

const files = filesIn('')

const rules = rulesIn('.gitattributes').map((line) => {
  const [pattern = '', ...attributes] = line.split(' ')
  return { pattern, expression: expressionOf(pattern), isGenerated: attributes.includes('linguist-generated') }
})

/** As in Git, the last matching rule decides. */
const isMarked = (file: string): boolean =>
  rules.findLast(({ expression }) => expression.test(file))?.isGenerated ?? false

it('marks every file whose header says that it is generated', () => {
  const declared = files.filter((file) => HEADER.test(read(file).slice(0, HEADER_LENGTH)))
  expect(declared).toEqual(expect.arrayContaining(['src/core/clause.ts', 'deploy/kubernetes/zab.yaml']))
  expect(declared.filter((file) => !isMarked(file))).toEqual([])
})

it('marks the output of generate-pages.ts, except for the partly generated pages', { tags: 'gate' }, () => {
  const written = generatedFiles(root).map(({ file }) => file)
  expect(written.filter(isMarked)).toEqual(written.filter((file) => !file.endsWith('.md')))
})

it('has no pattern that matches no file', () => {
  const unused = rules.filter(({ expression }) => !files.some((file) => expression.test(file)))
  expect(unused.map(({ pattern }) => pattern)).toEqual([])
})
