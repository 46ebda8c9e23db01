/** Finds dead links in Markdown pages, and dead references to pages in other files. */
import { execFileSync } from 'node:child_process'
import { existsSync, readFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { marked } from 'marked'
import { declarationsIn } from '../../tools/build/declarations.js'
import { anchorOf } from '../../tools/scripts/pages/references.js'
import { ROOT } from './server-process.js'

/** The files of a checkout or a package. Names are relative to its root. */
export interface Files {
  readonly names: readonly string[]
  readonly read: (name: string) => string
}

export const filesIn = (root: string, names: readonly string[]): Files => ({
  names,
  read: (name) => readFileSync(join(root, name), 'utf8'),
})

/** Returns the files of this checkout that git does not ignore. */
export const repositoryFiles = (): Files => {
  const listed = execFileSync('git', ['ls-files', '-z', '--cached', '--others', '--exclude-standard'], { cwd: ROOT })
  const names = String(listed)
    .split('\0')
    .filter((name) => name !== '' && existsSync(join(ROOT, name)))
  return filesIn(ROOT, names)
}

/** Adds a file in memory, so that a test can inject a fault. */
export const withFile = ({ names, read }: Files, added: string, text: string): Files => ({
  names: [...names, added],
  read: (name) => (name === added ? text : read(name)),
})

/** Returns `page: link` for every relative link, picture or anchor that leads nowhere. Throws if there are no links. */
export const deadLinks = (files: Files, pages = files.names.filter((name) => name.endsWith('.md'))): string[] => {
  const links = pages.flatMap((page) =>
    linksOf(files.read(page))
      .filter((link) => !URL.canParse(link))
      .map((link) => ({ page, link })),
  )
  if (links.length === 0) throw new Error('found no links to check')
  return links.flatMap(({ page, link }) => {
    const [path = '', anchor] = decodeURI(link).split('#')
    const target = path === '' ? page : join(dirname(page), path)
    return !path.startsWith('/') && hasTarget(files, target, anchor) ? [] : [`${page}: ${link}`]
  })
}

/** Matches `docs/page.md`, `docs/page.md#anchor` and `"Heading" in docs/page.md`, with a path from the root. */
const REFERENCE = /(?:"([^"\n]+)" in )?(?<![\w./-])((?:[\w-]+\/)+[\w-]+\.md|[A-Z]+\.md)(?:#([\w-]+))?/g

/** Returns `source: reference` for every mention of a missing page or section. Throws if there are no mentions. */
export const deadReferences = (files: Files, sources: readonly string[]): string[] => {
  const references = sources.flatMap((source) =>
    Array.from(files.read(source).matchAll(REFERENCE), (match) => ({ source, match })),
  )
  if (references.length === 0) throw new Error('found no references to check')
  return references.flatMap(({ source, match: [text, heading, page = '', anchor] }) =>
    hasTarget(files, page, heading === undefined ? anchor : anchorOf(heading)) ? [] : [`${source}: ${text}`],
  )
}

const withoutCodeBlocks = (page: string): string =>
  page
    .split(/^ *```.*/m)
    .filter((_, index) => index % 2 === 0)
    .join('')

/** Returns the targets of a page's links and pictures. Throws instead of skipping a link in HTML or a definition. */
const linksOf = (page: string): readonly string[] => {
  const links: string[] = []
  void marked.walkTokens(marked.lexer(page), (token) => {
    if (token.type === 'def' || (token.type === 'html' && /\b(?:href|src|srcset)=/.test(token.raw)))
      throw new Error(`write this link as [text](target): ${token.raw}`)
    if (token.type === 'link' || token.type === 'image') links.push(String(token.href))
  })
  return links
}

/** Returns whether a file or folder exists. An anchor must name a heading of a page, a line or a declaration. */
const hasTarget = ({ names, read }: Files, target: string, anchor: string | undefined): boolean => {
  const folder = join(target, '/')
  if (!names.includes(target)) return anchor === undefined && names.some((name) => name.startsWith(folder))
  if (anchor === undefined) return true
  if (target.endsWith('.md')) return anchorsOf(read(target)).includes(anchor)
  if (target.endsWith('.ts') && !/^L\d+$/.test(anchor))
    return declarationsIn(read(target)).some(({ name }) => name === anchor)
  return /^L[1-9]\d*$/.test(anchor) && Number(anchor.slice(1)) <= read(target).trimEnd().split('\n').length
}

/** Returns the anchors of a page's headings. GitHub appends -1, -2 and so on to those of repeated headings. */
const anchorsOf = (page: string): readonly string[] =>
  Array.from(withoutCodeBlocks(page).matchAll(/^#+ (.*)/gm), ([, heading = '']) => anchorOf(heading)).map(
    (anchor, index, all) => {
      const repetitions = all.slice(0, index).filter((earlier) => earlier === anchor).length
      return repetitions === 0 ? anchor : `${anchor}-${repetitions}`
    },
  )
