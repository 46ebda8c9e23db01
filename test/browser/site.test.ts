/**
 * Builds the documentation site under a base path and uses it in Chromium. `ZAB_SCREENSHOTS=directory` saves images.
 * The build takes a minute, so the gate checks only the links of the pages, in test/docs/links.test.ts.
 *
 * @module-tag full
 */
import { execFile } from 'node:child_process'
import { readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { promisify } from 'node:util'
import * as t from 'io-ts'
import { preview } from 'vite'
import { beforeAll, expect, it, onTestFinished } from 'vitest'
import { premises } from '../../src/core/rules.js'
import { deadLinks, isListed } from '../../tools/scripts/site/check.js'
import { findProgram } from '../groups/prerequisites.js'
import type { BrowserPage } from '../support/browser.mjs'
import { openPage } from '../support/browser.mjs'
import { sharedDirectory } from '../support/ensemble.js'
import { jsonOf } from '../support/json.js'

const BASE = '/some/base/'
const MIN_LABEL_PIXELS = 10
const POLL = { timeout: 30_000 }
const root = fileURLToPath(new URL('../..', import.meta.url))
const outDir = join(sharedDirectory(), 'site')
const screenshots = process.env['ZAB_SCREENSHOTS']

let page: BrowserPage
let address: string

beforeAll(async () => {
  const env = { ...process.env, NODE_ENV: 'production', ZAB_SITE_BASE: BASE }
  await promisify(execFile)('npm', ['run', 'build:site', '--', '--outDir', outDir], { cwd: root, env })
  const server = await preview({
    base: BASE,
    appType: 'mpa',
    build: { outDir },
    preview: { host: '127.0.0.1', port: 0 },
  })
  address = server.resolvedUrls?.local[0] ?? ''
  page = await openPage(findProgram('chromium') ?? 'chromium', address, { canNavigate: true })
  return async () => {
    await page.close()
    await server.close()
  }
}, 600_000)

/** Polls an expression for every element that matches the selector. The expression refers to the element as `node`. */
const expectAll = (selector: string, value = 'node.textContent') =>
  expect.poll(() => page.evaluate(`[...document.querySelectorAll('${selector}')].map((node) => ${value})`), POLL)

/** Loads a page and waits until Vue has mounted it. */
const visit = async (path: string): Promise<void> => {
  await page.goto(address + path)
  await expectAll('#app', '"__vue_app__" in node').toEqual([true])
}

const expectClean = async (name: string): Promise<void> => {
  if (screenshots !== undefined) await page.screenshot(join(screenshots, `site-${name}.png`))
  expect(page.problems).toEqual([])
  expect(page.requests.filter((url) => !url.startsWith(address) && !url.startsWith('blob:'))).toEqual([])
}

it.each([
  ['DISC-4', 'spec/clauses/discovery.html#disc-4-'],
  ['replace a host', 'docs/runbook.html#replace-a-host'],
  ['restore a backup', 'docs/runbook.html#restore'],
  ['status page', 'docs/monitoring.html#the-status-page'],
  ['renew a certificate', 'docs/runbook.html#renew'],
])('leads a search for "%s" first to %s', async (query, target) => {
  await page.evaluate('sessionStorage.clear()')
  await visit('')
  await page.click('#local-search button')
  await page.click('#localsearch-input')
  for (const key of query) await page.press(key)
  await expectAll('li:first-child > a.result', 'node.href').toEqual([expect.stringContaining(address + target)])
  await expectClean('search')
  await page.click('a.result')
  await expectAll(`main [id^="${target.replace(/.*#/, '')}"]`).not.toHaveLength(0)
})

/** Lists the built pages that contain a piece of HTML. */
const pagesWith = (html: string): readonly string[] =>
  readdirSync(outDir, { recursive: true, encoding: 'utf8' }).filter(
    (file) => file.endsWith('.html') && readFileSync(join(outDir, file), 'utf8').includes(html),
  )

it('cuts off no table on a desktop', async () => {
  const pages = pagesWith('<table tabindex')
  expect(pages).toContain('docs/configuration.html')
  await page.show('light', 1280)
  const hiddenPixels = 'node.scrollWidth - node.clientWidth'
  for (const path of pages) {
    await visit(path)
    await expectAll('main table', `${hiddenPixels} > 0 && location.pathname`).not.toContain(BASE + path)
  }
  // Confirm that the check can fail.
  await page.evaluate(`document.querySelector('main td').style.minWidth = '900px'`)
  await expectAll('main table', `${hiddenPixels} > 0`).toContain(true)
})

it('has no page that is wider than a phone', async () => {
  const pages = pagesWith('class="vp-doc')
  expect(pages).toContain('docs/configuration.html')
  await page.show('light', 360)
  onTestFinished(() => page.show('light', 1280))
  for (const path of [...pages, 'source/src/core/discovery.ts.html']) {
    await page.goto(address + path)
    expect(await page.evaluate('document.documentElement.scrollWidth'), path).toBe(360)
  }
})

it.each([
  ['docs/why-zab-is-safe.html', 'Safety.lean.html#L'],
  ['docs/why-zab-is-safe.html#the-central-step', '/explain/'],
  ['docs/one-change-of-leader.html', '/spec/clauses/'],
  ['docs/runbook.html', 'runbook.html#restore'],
])('returns to the same place in %s after a link to %s', async (path, target) => {
  await page.goto('about:blank')
  await visit(path)
  await expectAll('.diagram:not(:has(svg))').toEqual([])
  const link = `[...document.querySelectorAll('main a:not(.header-anchor)')].findLast(({ href }) => href.includes('${target}'))`
  const place = await page.evaluate(`${link}.scrollIntoView({ block: 'center' }), ${link}.id = 'followed', scrollY`)
  expect(place).toBeGreaterThan(1000)
  await page.click('#followed')
  await expectAll('html', 'location.href').toEqual([expect.stringContaining(target)])
  await page.back()
  await expectAll('#app', '"__vue_app__" in node').toEqual([true])
  await expectAll('.diagram:not(:has(svg))').toEqual([])
  await expectAll('html', 'scrollY').toEqual([place])
})

it('shows a listing in the theme that the reader has chosen', async () => {
  onTestFinished(async () => {
    await page.evaluate('localStorage.clear()')
    await page.show('light', 1280)
  })
  for (const system of ['light', 'dark'] as const) {
    await page.evaluate('localStorage.clear()')
    await page.show(system, 1280)
    await visit('')
    await page.click('.VPNavBarAppearance button')
    await page.goto(`${address}source/src/core/discovery.ts.html`)
    const hasLightText = 'parseInt(getComputedStyle(node).color.slice(4)) > 128'
    await expectAll('#onLeaderInfo span', hasLightText).toEqual([system === 'light'])
  }
})

it('renders diagrams in the light and the dark theme', async () => {
  const diagrams = readFileSync(join(root, 'docs/one-change-of-leader.md'), 'utf8').match(/^```mermaid/gm) ?? []
  expect(diagrams).not.toHaveLength(0)
  await visit('docs/one-change-of-leader.html')
  const hasLightText = 'parseInt(getComputedStyle(node).fill.slice(4)) > 128'
  for (const theme of ['light', 'dark'] as const) {
    await page.show(theme, 1280)
    await expectAll('.diagram > svg:has(.actor)', hasLightText).toEqual(diagrams.map(() => theme === 'dark'))
    await expectClean(theme)
  }
})

it.each([360, 390])('shows every label of every diagram, legibly, on a phone of %i px', async (width) => {
  const pages = pagesWith('<div class="diagram"')
  expect(pages).toContain('docs/one-change-of-leader.html')
  await page.show('light', width)
  onTestFinished(() => page.show('light', 1280))
  const isUnreadable = `node.getBoundingClientRect().left < 0 || node.getBoundingClientRect().right > ${width} ||
    parseFloat(getComputedStyle(node).fontSize) * node.getScreenCTM().a < ${MIN_LABEL_PIXELS}`
  for (const path of pages) {
    await visit(path)
    await expectAll('.diagram:not(:has(svg))').toEqual([])
    await expectAll('.diagram text', isUnreadable).not.toContain(true)
  }
  await expectClean(`phone-${width}`)
  // Confirm that the check can fail, by making a diagram wider than the screen.
  await page.evaluate(`document.querySelector('.diagram svg').style.minWidth = '560px'`)
  await expectAll('.diagram text', isUnreadable).toContain(true)
})

it.each(['docs/one-change-of-leader.html', 'docs/why-zab-is-safe.html', 'docs/findings/README.html'])(
  'shows every label of the log pictures in %s, legibly, on a phone',
  async (path) => {
    await page.show('light', 360)
    onTestFinished(() => page.show('light', 1280))
    await visit(path)
    // A script cannot measure the labels inside an image, so replace each image with its SVG at the same width.
    await page.evaluate(`Promise.all([...document.querySelectorAll('main img')].map(async (image) => {
      await image.decode()
      const svg = await (await fetch(image.src)).text()
      image.outerHTML = svg.replace('<svg', '<svg class="logs" style="width: ' + image.width + 'px"')
    }))`)
    const isUnreadable = `node.getBoundingClientRect().right > node.ownerSVGElement.getBoundingClientRect().right ||
      parseFloat(getComputedStyle(node).fontSize) * node.getScreenCTM().a < ${MIN_LABEL_PIXELS}`
    await expectAll('.logs text').not.toHaveLength(0)
    await expectAll('.logs text', isUnreadable).not.toContain(true)
  },
)

it('links to a line of a source file', async () => {
  await visit('docs/why-zab-is-safe.html')
  await page.click('main a[href*="Safety.lean.html#L"]')
  await expectAll('.line:target').toHaveLength(1)
  await expectClean('source')
})

it.each(['onLeaderInfo', 'DISC-4.newer'])('links a clause to the declaration of %s', async (name) => {
  await visit('spec/clauses/discovery.html')
  await page.click(`main a[href$=".ts.html#${name}"]`)
  await expectAll('.line :target').toHaveLength(1)
})

it.each(['discovery', 'synchronization', 'broadcast'])(
  'links every citation in %s.ts to its definition',
  async (name) => {
    const source = readFileSync(join(root, `src/core/${name}.ts`), 'utf8').trimEnd()
    const cited = source.match(/\b(?!ZOOKEEPER)[A-Z]+-\d+(?:\.\w+)?/g) ?? []
    expect(cited.length).toBeGreaterThan(20)
    await page.goto(`${address}source/src/core/${name}.ts.html`)
    await expectAll('code a').toEqual(cited)
    const definitions = await page.evaluate(`Promise.all([...document.querySelectorAll('code a')].map(async (link) => {
    const target = new DOMParser().parseFromString(await (await fetch(link.href)).text(), 'text/html')
    return target.getElementById(link.hash.slice(1))?.textContent.trim().split(/[ :]/)[0]
  }))`)
    expect(definitions).toEqual(cited.map((id) => (id in premises ? `'${id}'` : id.split('.')[0])))
    // The links change neither the text that a reader copies nor the anchors of the lines.
    expect(
      await page.evaluate(`getSelection().selectAllChildren(document.querySelector('code')), String(getSelection())`),
    ).toBe(source)
    await expectAll('.line', 'node.id').toEqual(source.split('\n').map((_, index) => `L${index + 1}`))
    await expectClean(name)
  },
)

it('hosts the sources that the course links to, but only names the tests that a manual cites', async () => {
  await visit('docs/build-your-own-zab.html')
  await expectAll('a[data-file]').toEqual([])
  await visit('docs/compatibility.html')
  await expectAll('a[data-file]', 'node.dataset.file').toContain('test/apps/tooz.test.ts')
  const hosted = readdirSync(join(outDir, 'source'), { recursive: true })
  expect(hosted).toContain('src/core/discovery.ts.html')
  // A link to a tree of folders must not publish it either.
  for (const file of ['test/apps/tooz.test.ts', 'src', 'test', 'simulation', 'oracle', 'tools'])
    expect(hosted).not.toContain(`${file}.html`)
})

it('links to the explainer and back', async () => {
  await visit('')
  await page.click('header a[href$="/explain/"]')
  await expectAll('dialog [data-open]').not.toHaveLength(0)
  await expectAll('a[data-control=docs]', 'node.href').toEqual([address])
  await expectClean('explainer')
})

it('links from the safety argument to a counterexample in the explainer', async () => {
  await visit('docs/why-zab-is-safe.html')
  await page.click('main a[href$="/explain/#scenario=bug-epoch-promised-twice"]')
  await expectAll('[data-control=scenarios]', 'node.dataset.preset').toContain('bug-epoch-promised-twice')
  await expectClean('counterexample')
})

it('documents every entry point', async () => {
  const { exports } = jsonOf(t.type({ exports: t.UnknownRecord }), readFileSync(join(root, 'package.json'), 'utf8'))
  const names = Object.keys(exports).flatMap((name) => (name.endsWith('.json') ? [] : [join('zab', name)]))
  await visit('')
  await page.click('header a[href$="/api/"]')
  await expectAll('.col-content a[href^="modules/"]').toEqual(names)
  await page.click('.col-content a[href$="zab_core.html"]')
  await page.click('.col-content a[href$="functions/zab_core.step.html"]')
  await expectAll('.tsd-signature').toContainEqual(expect.stringContaining('Peer'))
  await expectClean('api')
})

it('detects injected dead links, dead anchors and external resources', () => {
  const dead = ['gone.html', '#gone', 'SECURITY.html#gone', '/SECURITY.html', 'source/LICENSE.html#L9999']
  const live = ['./', 'source/LICENSE.html#L1', 'https://example.org/']
  const script = 'https://example.org/cdn.js'
  const links = [...dead, ...live].map((href) => `<a href="${href}"></a>`)
  writeFileSync(join(outDir, 'injected.html'), `${links.join('')}<script src="${script}"></script>`)
  expect(deadLinks(outDir, BASE)).toEqual([...dead, script].map((href) => `${BASE}injected.html: ${href}`))
})

it('detects a page that is missing from the sidebar', () => {
  expect(['/old', '/new'].map((url) => isListed(url, [{ items: [{ link: '/old' }] }]))).toEqual([true, false])
})
