/** Tests the generated HTML page of the explainer. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { renderDocumentation, renderMarkdown } from '../../../tools/explainer/documentation.js'
import { buildExplainer, explainerPage } from '../../../tools/explainer/load-page.js'
import { sharedDirectory } from '../../support/ensemble.js'

const folder = sharedDirectory()

it('links to the documentation site, or else embeds the first pages', () => {
  const built = (): string => readFileSync(join(folder, 'site', 'index.html'), 'utf8')
  buildExplainer(join(folder, 'site'))
  expect(built()).toContain(renderDocumentation())
  buildExplainer(join(folder, 'site'), '../index.html')
  expect(built()).toContain('<link rel="help" href="../index.html">')
  expect(built()).not.toContain('<template')
})

it('renders Markdown, and keeps only the links that work in a single file', () => {
  const links = '[a](../a.md) [b](http://127.0.0.1:8765/#scenario=snap) [c](https://example.org/)'
  expect(renderMarkdown(`## <A>\n\n${links}\n\n2. *x*\n3. **\`y\`**\n\n| h |\n|---|\n| d |\n`)).toBe(
    '<h3>&lt;A&gt;</h3><p>a <a href="#scenario=snap">b</a> <a href="https://example.org/">c</a></p>' +
      '<ol start="2"><li><i>x</i></li><li><b><code>y</code></b></li></ol>' +
      '<table tabindex="0"><tr><th>h</th></tr><tr><td>d</td></tr></table>',
  )
})

it('leaves no Markdown syntax in the embedded pages', () => {
  const prose = renderDocumentation().replaceAll(/<(code|pre)>[^<]*/g, '')
  expect(prose.match(/[*`|\\]|\]\(|&lt;[!a-z]|^ *(?:-|\d+\.|#+) /gm)).toBeNull()
})

it('embeds a run and escapes its title', () => {
  const page = explainerPage({ token: 'zab1.abc', title: 'violated: <b>' })
  expect(page).toContain('<title>violated: &lt;b&gt;</title>')
  expect(page).toContain('id="run">run=zab1.abc</script>')
})
