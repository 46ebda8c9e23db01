/** Tests HTML reports in a real browser. Set `ZAB_SCREENSHOTS=directory` to save a screenshot. */
import { spawnSync } from 'node:child_process'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { expect, it, onTestFinished } from 'vitest'
import { renderPage } from '../../oracle/report/page.js'
import { packToken } from '../../tools/cli/fuzz/token.js'
import { opening } from '../../tools/explainer/run/failover.js'
import { findProgram } from '../groups/prerequisites.js'
import { descriptions, held, violated } from '../oracle/report/examples.js'
import { openPage } from '../support/browser.mjs'
import { temporaryDirectory } from '../support/ensemble.js'
import { ROOT } from '../support/server-process.js'
import { expectAll, openExplainer, readAll, waitForAddress } from './explainer-page.js'

const PHONE_WIDTH = 390
const LONG_PATH = '/home/runner/work/application/application/artifacts/histories/nightly'

/** A browser expression for the width of the narrowest cell that ends a table row. */
const NARROWEST_TEXT = `Math.min(...[...document.querySelectorAll('td:last-child')].map((cell) => cell.offsetWidth))`

it('fits a phone, and gives the text of each row most of the width', async () => {
  const html = renderPage([violated, held('two.ndjson')], descriptions).replaceAll('night/', `${LONG_PATH}/`)
  const page = await openPage(findProgram('chromium') ?? 'chromium', `data:text/html,${encodeURIComponent(html)}`)
  onTestFinished(page.close)
  await page.show('light', PHONE_WIDTH)
  const screenshots = process.env['ZAB_SCREENSHOTS']
  if (screenshots !== undefined) await page.screenshot(join(screenshots, 'report.png'))
  expect(await page.evaluate('document.documentElement.scrollWidth')).toBe(PHONE_WIDTH)
  expect(await page.evaluate(NARROWEST_TEXT)).toBeGreaterThan(PHONE_WIDTH / 2)
})

it('shows the new run after the file is written again, and warns that this replay differs', async () => {
  const file = join(temporaryDirectory(), 'report.html')
  const write = (voters: number, recorded: { readonly fingerprint?: number }): void => {
    const token = packToken({ options: { ...opening.scenario.options, voters }, commands: [], ...recorded })
    const args = [join(ROOT, 'dist/bundle/main.js'), 'fuzz', '--replay', token, '--html', file]
    expect(spawnSync(process.execPath, args).status).toBe(0)
  }
  write(3, {})
  const page = await openExplainer(pathToFileURL(file).href)
  await waitForAddress(page)
  expect(await readAll(page, '.report', 'node.querySelector("[data-warning]")')).toEqual([null])
  write(5, { fingerprint: 1 })
  await page.reload()
  await expectAll(page, '[data-server]').toHaveLength(5)
  expect(await readAll(page, '.report [data-warning]')).toHaveLength(1)
})
