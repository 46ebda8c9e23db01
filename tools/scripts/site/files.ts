/** Maps repository files to URLs. There is no public repository to link to, so the site hosts some source files. */
import { cpSync, readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs'
import { dirname, extname, join } from 'node:path'
import { fileURLToPath } from 'node:url'
import type { DecorationItem } from 'shiki'
import { bundledLanguages, codeToHtml } from 'shiki'
import { escapeText } from '../../../src/text/markup.js'
import { makeDirectorySync } from '../../../src/host/node/make-directory.js'
import { declarationsIn } from '../../build/declarations.js'
import { citationsIn } from './citations.js'

export const ROOT = fileURLToPath(new URL('../../..', import.meta.url))

/** Markdown in these folders is not documentation. */
export const EXCLUDED = ['test/', 'data/', 'coverage/']

/** Returns whether the site renders this repository file as a documentation page. */
export const isPage = (file: string): boolean => file.endsWith('.md') && !EXCLUDED.some((top) => file.startsWith(top))

/** The pages that teach the protocol, in reading order. */
export const LESSONS = [
  'docs/one-change-of-leader.md',
  'docs/zab-in-one-page.md',
  'docs/zab-and-raft.md',
  'docs/why-zab-is-safe.md',
  'docs/build-your-own-zab.md',
  'docs/exercises.md',
]

/** Matches the front page, the guides to the code that a learner reads, and the clauses. */
const GUIDE = /^(?:(?:(?:spec|model|proofs)\/)?README|(?:src\/core|spec\/clauses)\/[\w-]+)\.md$/

/**
 * Returns whether the site keeps a link from `page` to `file`. It hosts the examples, the deployment files and the
 * sources that a learner is sent to, but never a whole tree of folders. Throws if the file is missing.
 */
export const isHosted = (file: string, page: string): boolean => {
  if (isFolder(file) && childrenOf(file).some(isFolder)) return false
  return isPage(file) || /^(?:docs|deploy)\//.test(file) || LESSONS.includes(page) || GUIDE.test(page)
}

const isFolder = (file: string): boolean => statSync(join(ROOT, file)).isDirectory()

const childrenOf = (folder: string): string[] => readdirSync(join(ROOT, folder)).map((name) => join(folder, name))

const isDownload = (file: string): boolean => /\.(?:png|svg)$/.test(file)

/** Returns a file's URL without the base path. A leading dot is replaced because static hosts hide dotfiles. */
export const urlOf = (file: string): string => {
  if (isPage(file)) return file === 'README.md' ? '/' : `/${file.replace(/\.md$/, '.html')}`
  return `/source/${file}${isDownload(file) ? '' : '.html'}`.replaceAll('/.', '/dot-')
}

const STYLE = `:root { color-scheme: light dark; font: 16px/1.5 system-ui } h1 { font-size: 1.2rem } body { margin: 1rem }
.line span { color: light-dark(var(--shiki-light), var(--shiki-dark)) } :target { background: #fc04; scroll-margin: 5rem }
.line::before { counter-increment: n; content: counter(n); display: inline-block; width: 6ch; color: gray }
pre { overflow-x: auto } code { counter-reset: n } .line a { text-underline-offset: .2em }`

/** Applies the theme that the reader has chosen with the switch of VitePress. Without one, the system's applies. */
const FOLLOW_THEME = `const theme = localStorage.getItem('vitepress-theme-appearance')
if (theme === 'dark' || theme === 'light') document.documentElement.style.colorScheme = theme`

/** Returns a link for each clause and premise that a file cites. */
const linksIn = (file: string, source: string, base: string): DecorationItem[] =>
  citationsIn(file, source).map(({ start, end, target }) => {
    const [path = '', anchor = ''] = target.split('#')
    const properties = { href: `${join(base, urlOf(path))}#${anchor}` }
    return { start, end, properties, tagName: 'a', alwaysWrap: true }
  })

/** Returns an anchor for each declaration, such as #onProposal. The clauses link to them. */
const anchorsIn = (file: string, source: string): DecorationItem[] =>
  (file.endsWith('.ts') ? declarationsIn(source) : []).map(({ name, label }) => ({
    ...label,
    properties: { id: name },
    alwaysWrap: true,
  }))

/** Lines have the same anchors as on GitHub: #L12. */
const highlight = (file: string, base: string): Promise<string> => {
  const source = readFileSync(join(ROOT, file), 'utf8').trimEnd()
  return codeToHtml(source, {
    lang: Object.keys(bundledLanguages).find((name) => extname(file) === `.${name}`) ?? 'text',
    decorations: [...anchorsIn(file, source), ...linksIn(file, source, base)],
    themes: { light: 'github-light', dark: 'github-dark-default' },
    defaultColor: false,
    transformers: [{ line: (node, line) => ({ ...node, properties: { ...node.properties, id: `L${line}` } }) }],
  })
}

/** Publishes a file, or a folder with its contents. */
export const writeSource = async (file: string, outDir: string, base: string): Promise<void> => {
  const [from, to] = [join(ROOT, file), join(outDir, urlOf(file))]
  if (isPage(file) || file.startsWith('..')) return
  if (isDownload(file)) return cpSync(from, to)
  const children = isFolder(file) ? childrenOf(file) : undefined
  for (const child of children ?? []) await writeSource(child, outDir, base)
  const link = (child: string) => `<a href="${encodeURI(join(base, urlOf(child)))}">${escapeText(child)}</a>`
  const html = `<!doctype html><html lang="en"><meta charset="utf-8">
<meta name="viewport" content="width=device-width, initial-scale=1">
<title>${escapeText(file)}</title><link rel="icon" href="data:,"><style>${STYLE}</style><script>${FOLLOW_THEME}</script>
<h1><a href="${base}">Zab</a> / ${escapeText(file)}</h1>
${children?.map(link).join('<br>') ?? (await highlight(file, base))}`
  makeDirectorySync(dirname(to))
  writeFileSync(to, html)
}
