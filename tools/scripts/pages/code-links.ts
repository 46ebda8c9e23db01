/** Ends each clause with links to the code that cites it. A link names a declaration, so moving lines changes none. */
import type { SourceText } from '../../../spec/clauses/parse.js'
import { CODE_HEADING } from '../../../spec/clauses/parse.js'
import { declarationsIn } from './declarations.js'

/** One mention of a clause in the code. `name` is undefined in the comment at the top of a file. */
interface Citation {
  readonly id: string
  readonly file: string
  readonly name: string | undefined
}

/** Returns the mentions of clauses, of their steps and of their premises, in the order of the sources. */
export const citationsOf = (sources: readonly SourceText[]): readonly Citation[] =>
  sources.flatMap(({ file, text }) => {
    const matches = [...text.matchAll(/\b[A-Z]+-\d+\b/g)]
    const declarations = matches.length === 0 ? [] : declarationsIn(text)
    return matches.flatMap(({ 0: id, index }) => {
      const name = declarations.findLast(({ start, end }) => start <= index && index < end)?.name
      const isInHeader = text.startsWith('/**') && index < text.indexOf('*/')
      // A type that mentions a clause does not implement it.
      return name === undefined && !isInHeader ? [] : [{ id, file, name }]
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

/** Returns one line per file: a link to the file, and then to each of its declarations. */
const linksTo = (citations: readonly Citation[]): readonly string[] =>
  [...new Set(citations.map(({ file }) => file))].map((file) => {
    const names = new Set(citations.flatMap((each) => (each.file === file ? (each.name ?? []) : [])))
    const links = [...names].map((name) => `[${name}](../../${file}#${name})`)
    return `[${file.replace('src/', '')}](../../${file})${links.length === 0 ? '' : ` (${links.join(', ')})`}`
  })
