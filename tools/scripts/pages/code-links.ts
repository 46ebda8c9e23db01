/** Ends each clause with links to the code that cites it. A link names a declaration, so moving lines changes none. */
import { range } from 'fp-ts/lib/ReadonlyNonEmptyArray.js'
import type { SourceText } from '../../../spec/clauses/parse.js'
import { CODE_HEADING } from '../../../spec/clauses/parse.js'
import { declarationsIn } from '../../build/declarations.js'

/** One mention of a clause in the code. `name` is undefined in the comment at the top of a file. */
interface Citation {
  readonly id: string
  readonly file: string
  readonly name: string | undefined
}

/** Matches one id, or a range such as `SM-1 … SM-4` or `SM-1…4`. */
const CITATION = /\b([A-Z]+)-(\d+)(?: ?… ?(?:\1-)?(\d+))?/g

/** Returns the mentions of clauses, of their steps and of their premises, in the order of the sources. */
export const citationsOf = (sources: readonly SourceText[]): readonly Citation[] =>
  sources.flatMap(({ file, text }) => {
    const matches = [...text.matchAll(CITATION)]
    const declarations = matches.length === 0 ? [] : declarationsIn(text)
    return matches.flatMap(({ 1: family, 2: first, 3: last = first, index }) => {
      const name = declarations.findLast(({ start, end }) => start <= index && index < end)?.name
      const isInHeader = text.startsWith('/**') && index < text.indexOf('*/')
      // A type that mentions a clause does not implement it.
      return name === undefined && !isInHeader
        ? []
        : range(Number(first), Number(last)).map((n) => ({ id: `${family}-${n}`, file, name }))
    })
  })

/** Returns a page of spec/clauses, in which the last paragraph of each cited clause lists its code. */
export const withCodeLinks = (page: string, citations: readonly Citation[]): string =>
  page
    .split(/^(?=#{2,3} )/m)
    .map((section) => {
      const id = /^### (\S+)/.exec(section)?.[1]
      const links = linksTo(citations.filter((each) => each.id === id))
      const written = section.trimEnd().split('\n\n')
      const paragraphs = written.filter((paragraph) => !paragraph.startsWith(CODE_HEADING))
      return [...paragraphs, ...(links.length === 0 ? [] : [`${CODE_HEADING}\n${links.join(',\n')}`])].join('\n\n')
    })
    .join('\n\n')
    .concat('\n')

/**
 * Returns one line per file: a link to the file, and then to each of its declarations. The files that cite the clause
 * most often come first, because they implement it, whereas the last ones may only mention it.
 */
const linksTo = (citations: readonly Citation[]): readonly string[] =>
  [...Map.groupBy(citations, ({ file }) => file)]
    .toSorted(([, one], [, other]) => other.length - one.length)
    .map(([file, own]) => {
      const links = [...new Set(own.flatMap(({ name }) => name ?? []))].map(
        (name) => `[${name}](../../${file}#${name})`,
      )
      return `[${file.replace('src/', '')}](../../${file})${links.length === 0 ? '' : ` (${links.join(', ')})`}`
    })
