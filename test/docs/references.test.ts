/**
 * Checks that comments and docs refer only to files that exist in the repository. The tests in test/spec check clause
 * ids.
 */
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { describe, expect, it } from 'vitest'

const root = fileURLToPath(new URL('../..', import.meta.url))
const FOLDERS = /^(\.ci|\.github|deploy|docs|model|oracle|proofs|spec|src|test|tools)(\/|$)/

const filesIn = (directory: string): readonly string[] =>
  readdirSync(join(root, directory), { withFileTypes: true }).flatMap((entry) => {
    const path = join(directory, entry.name)
    if (!entry.isDirectory()) return [path]
    return FOLDERS.test(path) && entry.name !== 'node_modules' ? filesIn(path) : []
  })

const tracked = filesIn('.')

/** Returns the whole line of a Markdown file, or the comment on a line of source code. */
const proseOf = (file: string, line: string): string =>
  file.endsWith('.md') ? line : (/(?:^\s*\*|\/\*\*|(?:^|\s)\/\/)(.*)/.exec(line)?.[1] ?? '')

/**
 * Matches a section number. Sections in this repository are not numbered, so a match refers to an external document.
 */
const SECTION_NUMBER = /(?:^|[^\w])§ ?\d/

/** Exempts recorded test vectors and this file, which contains dead references as test data. */
const isExempt = (file: string): boolean => file.startsWith('test/vectors/') || file.endsWith('references.test.ts')

/**
 * Returns a function that finds references to files that are not in `files`. Each result has the form `file:line:
 * reference`.
 */
const deadReferencesTo = (files: readonly string[]) => {
  const paths = new Set(files.flatMap((path) => [path, path.replace(/\.ts$/, ''), ...foldersOf(path)]))
  const tops = new Set(files.flatMap((path) => (path.includes('/') ? [path.split('/')[0]] : [])))
  const names = new Set(files.map((path) => path.split('/').at(-1)))
  const isDead = (reference: string): boolean =>
    reference.includes('/')
      ? tops.has(reference.split('/')[0]) && !paths.has(reference)
      : /^\w.*\.(?:ts|md|mjs|cjs)$/.test(reference) && !names.has(reference)
  return (file: string, text: string): readonly string[] =>
    text.split('\n').flatMap((line, index) => {
      const prose = proseOf(file, line)
      const references = Array.from(prose.matchAll(/[\w.@-]+(?:\/[\w.@-]+)*/g), ([word]) => word.replace(/\.+$/, ''))
      return [...references.filter(isDead), ...(SECTION_NUMBER.exec(prose) ?? [])].map(
        (dead) => `${file}:${index + 1}: ${dead.trim()}`,
      )
    })
}

const foldersOf = (path: string): readonly string[] => {
  const parts = path.split('/').slice(0, -1)
  return parts.map((_, index) => parts.slice(0, index + 1).join('/'))
}

describe('references', () => {
  it('in comments and docs point to existing files', () => {
    const read = tracked.filter((file) => /\.(?:ts|mjs|cjs|md)$/.test(file) && !isExempt(file))
    expect(read.length).toBeGreaterThan(500)
    const deadReferences = deadReferencesTo(tracked)
    expect(read.flatMap((file) => deadReferences(file, readFileSync(join(root, file), 'utf8')))).toEqual([])
  })

  const sampleFiles = ['src/a/b.ts', 'docs/c.md']
  it.each([
    ['// see src/a/b.ts, src/a, src/a/b and b.ts', []],
    ["const path = 'src/gone.ts'", []],
    ['// see src/gone.ts.', ['src/x.ts:1: src/gone.ts']],
    ['/** gone.md says so */', ['src/x.ts:1: gone.md']],
    [' * as other/gone.ts does elsewhere', []],
    ['const x = 1 // as in §2.3 of something', ['src/x.ts:1: §2']],
  ])('%s', (line, dead) => {
    expect(deadReferencesTo(sampleFiles)('src/x.ts', line)).toEqual(dead)
  })
})
