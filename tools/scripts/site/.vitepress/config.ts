/** Builds the site from the repository's Markdown, which is written for GitHub. */
import { dirname, join, relative } from 'node:path'
import { slug } from 'github-slugger'
import type { MarkdownEnv, MarkdownRenderer } from 'vitepress'
import { defineConfig } from 'vitepress'
import { LOCAL_EXPLAINER } from '../../../explainer/markdown.js'
import { buildExplainer } from '../../../explainer/load-page.js'
import manifest from '../../../../package.json'
import { buildApi } from '../api.js'
import { deadLinks, isListed } from '../check.js'
import { EXCLUDED, ROOT, isHosted, isPage, urlOf, writeSource } from '../files.js'
import { sidebar } from '../sidebar.js'

const base = join('/', process.env['ZAB_SITE_BASE'] ?? '', '/')
const linkedFiles = new Set<string>()

/**
 * Overrides the Markdown rendering rules, so that pages written for GitHub work on the site. Links to repository files
 * point to the site's copies, links to scenarios open the site's explainer, and Mermaid blocks become diagrams.
 */
const renderLikeGitHub = ({ renderer: { rules } }: MarkdownRenderer): void => {
  const { link_open, fence, code_inline } = rules
  rules['link_open'] = (tokens, index, options, env: MarkdownEnv, self) => {
    const token = tokens[index]
    const href = token?.attrGet('href') ?? ''
    // Matches `path#anchor`, but neither a URL with a scheme nor a bare anchor.
    const [, path, hash = ''] = /^([^:#]+)(#.*)?$/.exec(href) ?? []
    if (token !== undefined && path !== undefined) {
      const page = env.realPath ?? env.path
      const file = relative(ROOT, join(dirname(page), decodeURI(path)))
      // Without an address, the label is plain text. The theme appends the path.
      if (!isHosted(file, relative(ROOT, page))) return `<a data-file="${encodeURI(file)}">`
      // `buildEnd` publishes every linked file.
      linkedFiles.add(file)
      // A link with a target bypasses the VitePress router, and VitePress does not add the base path to it.
      if (!isPage(file)) token.attrSet('target', '_self')
      token.attrSet('href', join(isPage(file) ? '' : base, urlOf(file)) + hash)
    }
    if (token !== undefined && href.startsWith(LOCAL_EXPLAINER)) {
      token.attrSet('target', '_self')
      token.attrSet('href', href.replace(LOCAL_EXPLAINER, `${base}explain/`))
    }
    return link_open?.(tokens, index, options, env, self) ?? ''
  }
  rules.fence = (tokens, index, options, env, self) =>
    tokens[index]?.info === 'mermaid'
      ? `<Diagram source="${encodeURIComponent(tokens[index].content)}" />`
      : (fence?.(tokens, index, options, env, self) ?? '')
  // The theme styles only fenced code, so a long line of an indented block would widen the page.
  rules.code_block = rules.fence
  // Vue drops a newline between two inline elements, which would join words.
  rules.softbreak = () => ' '
  // Without v-pre, Vue evaluates {{ }} in inline code.
  rules.code_inline = (tokens, index, options, env, self) =>
    code_inline?.(tokens, index, options, env, self).replace('<code', '<code v-pre') ?? ''
}

export default defineConfig({
  title: 'Zab',
  description: manifest.description,
  head: [['link', { rel: 'icon', href: 'data:,' }]],
  base,
  srcDir: ROOT,
  srcExclude: EXCLUDED.map((folder) => `${folder}**`),
  outDir: join(ROOT, 'dist/site'),
  rewrites: { 'README.md': 'index.md' },
  markdown: { anchor: { slugify: slug }, attrs: { disable: true }, config: renderLikeGitHub },
  themeConfig: {
    sidebar,
    search: {
      provider: 'local',
      options: {
        // VitePress copies these functions to the browser as text, so they cannot use other declarations.
        miniSearch: {
          // The id of a clause is one word.
          options: { tokenize: (text) => text.match(/[\p{L}\p{N}]+(?:-\d+)?/gu) ?? [] },
          searchOptions: {
            // As a prefix, a word such as "a" would match most of every long section.
            prefix: (word) => word.length > 2,
            // First come a clause with this id, the runbook's usual way to do a task, and the other manuals. An id
            // without a number, such as RESTORE, can also be a word of a task.
            boostDocument: (id: string, word) => {
              if (id.includes(`#${word}--`)) return /\d/.test(word) ? 8 : 3
              return id.includes('/docs/runbook.') ? 4 : id.includes('/docs/') ? 2 : 1
            },
          },
        },
      },
    },
    nav: [
      { text: 'Explainer', link: '/explain/', target: '_self' },
      { text: 'API', link: '/api/', target: '_self' },
    ],
  },
  vite: {
    // Pages are outside the package that installs Vue. The server bundle is inside, so it can import Vue at run time.
    plugins: [
      {
        name: 'external-vue',
        config: ({ build }) =>
          build?.ssr ? { build: { rollupOptions: { external: ['vue', 'vue/server-renderer'] } } } : {},
      },
    ],
  },
  /**
   * Adds the linked source files, the explainer and the API reference to the built pages. Then fails the build if a
   * link is dead or a page is missing from the sidebar.
   */
  buildEnd: async ({ outDir, pages }) => {
    for (const file of linkedFiles) await writeSource(file, outDir, base)
    buildExplainer(join(outDir, 'explain'), base)
    await buildApi(join(outDir, 'api'), base)
    const problems = [
      ...deadLinks(outDir, base).map((link) => `Dead link in ${link}`),
      ...pages
        .filter((page) => !isListed(urlOf(page), sidebar))
        .map((page) => `Add ${page} to tools/scripts/site/sidebar.ts.`),
    ]
    if (problems.length > 0) throw new Error(problems.join('\n'))
    console.log(`Preview the site: npx vite preview --outDir ${relative(ROOT, outDir)} --base ${base}`)
  },
})
