/** Measures the README's animation in Chromium. */
import { expect, it, onTestFinished } from 'vitest'
import { findProgram } from '../groups/prerequisites.js'
import { openPage } from '../support/browser.mjs'

it('has no label below 11 px on a phone that shows it 340 px wide', async () => {
  const picture = new URL('../../docs/pictures/failover.svg', import.meta.url)
  const page = await openPage(findProgram('chromium') ?? 'chromium', picture.href)
  onTestFinished(() => page.close())
  const smallestPx = await page.evaluate(`{
    const sizes = [...document.querySelectorAll('text')].map((label) => parseFloat(getComputedStyle(label).fontSize))
    sizes.sort((one, other) => one - other)[0] * 340 / document.documentElement.viewBox.baseVal.width
  }`)
  expect(smallestPx).toBeGreaterThanOrEqual(11)
}, 60_000)
