/** Collects what the explainer shows of the specification: clauses and invariants, and the code of each clause. */
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { isLeft } from 'fp-ts/lib/Either.js'
import { checkout, readProjectFile } from '../../src/host/node/project.js'
import { parseInvariants } from '../../spec/clauses/invariants.js'
import type { Clause } from '../../spec/clauses/parse.js'
import { parseClauses, topics } from '../../spec/clauses/parse.js'
import type { Listing, Rule, Rules } from '../explainer/embedded.js'
import { renderInline, renderMarkdown } from '../explainer/markdown.js'
import { declarationsIn } from './declarations.js'

/** Matches the pure server, which is the code that runs in the page. */
const RUNS_IN_PAGE = /^src\/(?:core|server|service)\//

/**
 * Returns the rules that the page's `script` names. The page cannot show the others, such as those of whole servers.
 * Throws if a file of clauses is malformed.
 */
export const readRules = (script: string): Rules => {
  const words = new Set(script.match(/[\w-]+/g))
  const isNamed = ({ id }: { readonly id: string }): boolean => words.has(id)
  const files = topics.map((topic) => `spec/clauses/${topic}.md`)
  const parsed = parseClauses(files.map((file) => ({ file, text: readProjectFile(file) })))
  if (isLeft(parsed)) throw new Error(parsed.left.join('\n'))
  const clauses = parsed.right.filter(isNamed)
  const cited = new Set(clauses.flatMap(({ declarations }) => declarations))
  const sources = new Set(clauses.flatMap(({ code }) => code).filter((file) => RUNS_IN_PAGE.test(file)))
  const listings = Object.fromEntries([...sources].flatMap(listingsOf).filter(([key]) => cited.has(key)))
  const invariants = parseInvariants(readProjectFile('spec/clauses/invariants.md')).filter(isNamed)
  const byId = Object.fromEntries([
    ...clauses.map((clause) => [clause.id, ruleOf(clause, listings)] as const),
    ...invariants.map((each) => [each.id, ruleOf({ ...each, premises: [], declarations: [] }, listings)] as const),
  ])
  return { byId, listings }
}

const ruleOf = (
  { title, prose, premises, declarations }: Pick<Clause, 'title' | 'prose' | 'premises' | 'declarations'>,
  listings: Rules['listings'],
): Rule => ({
  titleHtml: renderInline(title),
  // The closing safety argument is too long for the page.
  textHtml: renderMarkdown(prose.split('\n\n**Argument.**')[0] ?? prose),
  premisesHtml: Object.fromEntries(premises.map(({ name, text }) => [name, renderInline(text)])),
  code: declarations.filter((key) => key in listings),
})

/** Returns the declarations of a file by `file#name`. A clause may still name a file that an edit has removed. */
const listingsOf = (file: string): readonly (readonly [string, Listing])[] => {
  const source = existsSync(join(checkout(), file)) ? readProjectFile(file) : ''
  return declarationsIn(source).map(({ name, start, end, label }) => {
    // The blank lines and the heading of a section come before the last empty line above the name.
    const from = Math.max(start, source.lastIndexOf('\n\n', label.start))
    const line = source.slice(0, label.start).split('\n').length
    return [`${file}#${name}`, { line, text: source.slice(from, end).replace(/^\n+/, '') }]
  })
}
