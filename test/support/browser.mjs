// This file is JavaScript because the types of playwright-core need the DOM types, which other tests must not use.
import { chromium } from 'playwright-core'

export const openPage = async (
  executablePath,
  address,
  { canNavigate = false, hasClock = false, device = {} } = {},
) => {
  const browser = await chromium.launch({ executablePath, args: ['--no-sandbox'] })
  const page = await browser.newPage(device)
  const problems = []
  const requests = []
  page.on('console', (message) => problems.push(message.text()))
  page.on('pageerror', (error) => problems.push(error.message))
  page.on('request', (request) => requests.push(request.url()))
  if (hasClock) await page.clock.install()
  await page.goto(address)
  // Respond to reloads with status 204, so that the browser keeps the current page.
  if (!canNavigate) await page.route('**', (route) => route.fulfill({ status: 204 }))
  return {
    problems,
    requests,
    show: async (colorScheme, width) => {
      await page.emulateMedia({ colorScheme })
      await page.setViewportSize({ width, height: 900 })
    },
    goto: (url) => page.goto(url),
    back: () => page.goBack(),
    reload: () => page.reload(),
    click: (selector) => page.locator(selector).first().click(),
    doubleClick: (selector) => page.locator(selector).first().dblclick(),
    tap: (selector) => page.locator(selector).first().tap(),
    runFor: (ms) => page.clock.runFor(ms),
    press: (key) => page.keyboard.press(key),
    drag: async (from, to) => {
      await page.mouse.move(from.x, from.y)
      await page.mouse.down()
      await page.mouse.move(to.x, to.y, { steps: 5 })
      await page.mouse.up()
    },
    evaluate: (code) => page.evaluate(code),
    screenshot: (path) => page.screenshot({ path, fullPage: true }),
    close: () => browser.close(),
  }
}
