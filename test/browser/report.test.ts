/** Tests the layout of an HTML report in a real browser. Set `ZAB_SCREENSHOTS=directory` to save a screenshot. */
import { join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { renderPage } from '../../oracle/report/page.js'
import { findProgram } from '../groups/prerequisites.js'
import { descriptions, held, violated } from '../oracle/report/examples.js'
import { openPage } from '../support/browser.mjs'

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
