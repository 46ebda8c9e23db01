/** Checks the built site. VitePress itself checks only links between Markdown pages, and no anchors. */
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'

/** Returns `page: URL` for every dead link, dead anchor, and resource on another host. */
export const deadLinks = (outDir: string, base: string): readonly string[] => {
  const read = (file: string) => (file.endsWith('.html') ? readFileSync(join(outDir, file), 'utf8') : '')
  const names = readdirSync(outDir, { recursive: true, encoding: 'utf8' })
  const files = new Map(names.map((file) => [base + file, read(file)]))
  return [...files].flatMap(([page, html]) =>
    [...html.matchAll(/<(a|img|link|script)\b[^<>]*? (?:href|src)="([^"]*)"/g)].flatMap(([, tag, href = '']) => {
      // Resolve the link against a placeholder host. Only links within the site keep that host.
      const { protocol, host, pathname, hash } = new URL(href, `https://site.invalid${page}`)
      const target = files.get(decodeURI(pathname).replace(/\/$/, '/index.html'))
      // In the explainer, the fragment selects a scenario. test/docs/pages.test.ts checks those links.
      const hasAnchor = hash !== '' && pathname !== `${base}explain/`
      const exists =
        target !== undefined && (!hasAnchor || target.includes(` id="${decodeURIComponent(hash.slice(1))}"`))
      // A page may link to another host, but must not load anything from one.
      const isValid = host === 'site.invalid' ? exists : tag === 'a' || protocol === 'data:'
      return isValid ? [] : [`${page}: ${href}`]
    }),
  )
}

interface Item {
  readonly link?: string
  readonly items?: readonly Item[]
}

/** Returns whether the sidebar links to `url` at any depth. */
export const isListed = (url: string, sidebar: readonly Item[]): boolean =>
  sidebar.some(({ link, items = [] }) => link === url || isListed(url, items))
