/** Tests the generated HTML page of the explainer. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { buildExplainer, explainerPage } from '../../../tools/explainer/load-page.js'
import { sharedDirectory } from '../../support/ensemble.js'

const folder = sharedDirectory()

it('includes a home link only on request', () => {
  const built = (): string => readFileSync(join(folder, 'site', 'index.html'), 'utf8')
  buildExplainer(join(folder, 'site'))
  expect(built()).not.toContain('class="home"')
  buildExplainer(join(folder, 'site'), '../index.html')
  expect(built()).toContain('<a class="home" href="../index.html">')
})

it('embeds a run and escapes its title', () => {
  const page = explainerPage({ token: 'zab1.abc', title: 'violated: <b>' })
  expect(page).toContain('<title>violated: &lt;b&gt;</title>')
  expect(page).toContain('id="run">run=zab1.abc</script>')
})
