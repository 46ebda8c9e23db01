/** Tests the links from a clause to the code that cites it. */
import { expect, it } from 'vitest'
import { citationsOf, withCodeLinks } from '../../../../tools/scripts/pages/code-links.js'

const SOURCE = `/** The header cites A-1. */
const silent = 1
/** A comment above cites A-2.1. */
export const documented = () => 1
const inner = () => ['A-3']
/** A type cites A-4. */
type Shape = number
class Port {
  /** A member cites A-5. */
  open() {}
}
export const premises = { 'A-6.newer': () => true }
/** A generator cites A-7 … A-9. */
function* items() {}
`

const PAGE = '# Title\n\n### A-2 — Two\n`ours` · `must`\n\nText.\n\n## Section\n\n### A-4 — Four\n`ours` · `may`\n'

const pageFor = (text: string, page = PAGE): string => withCodeLinks(page, citationsOf([{ file: 'src/x.ts', text }]))

it('attributes a citation to the declaration around or below it, and ignores one in a type', () => {
  expect(citationsOf([{ file: 'src/x.ts', text: SOURCE }]).map(({ id, name }) => [id, name])).toEqual([
    ['A-1', undefined],
    ['A-2', 'documented'],
    ['A-3', 'inner'],
    ['A-5', 'Port.open'],
    ['A-6', 'A-6.newer'],
    ...['A-7', 'A-8', 'A-9'].map((id) => [id, 'items']),
  ])
})

it('adds the links at the end of a cited clause', () => {
  const links = '[x.ts](../../src/x.ts) ([documented](../../src/x.ts#documented))'
  expect(pageFor(SOURCE)).toBe(PAGE.replace('Text.', `Text.\n\n**Code:**\n${links}`))
})

it('keeps a page unchanged if lines of the code move', () => {
  expect(pageFor(SOURCE.replace('const silent', '\n\nconst silent'), pageFor(SOURCE))).toBe(pageFor(SOURCE))
})

it('removes the link to code that no longer cites the clause', () => {
  expect(pageFor('', pageFor(SOURCE))).toBe(PAGE)
})
