/** Opens the explainer in Chromium, and reads its state. Set `ZAB_SCREENSHOTS=directory` to save screenshots. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import * as t from 'io-ts'
import { expect, onTestFinished } from 'vitest'
import { findProgram } from '../groups/prerequisites.js'
import type { BrowserPage, Device, Point } from '../support/browser.mjs'
import { openPage } from '../support/browser.mjs'
import { jsonOf } from '../support/json.js'

export const DESKTOP: Device = { viewport: { width: 1440, height: 900 } }
export const PHONE: Device = { viewport: { width: 390, height: 844 }, hasTouch: true, isMobile: true }

/** This timeout only detects a hang, even on a busy machine. */
const POLL = { timeout: 120_000, interval: 20 }
/** The playback time that passes between two looks at the page. */
const STRIDE_MS = 500

/** Opens the page for one test, and waits until it is drawn. The test fails if the page logs an error. */
export const openExplainer = async (address: string, device = DESKTOP): Promise<BrowserPage> => {
  const page = await openPage(findProgram('chromium') ?? 'chromium', address, {
    device,
    hasClock: true,
    canNavigate: true,
  })
  onTestFinished(async () => {
    await page.close()
    expect(page.problems).toEqual([])
  })
  await waitFor(page, '.stage .node, .details')
  return page
}

/** A page in Chromium or in Firefox. */
type ReadablePage = Pick<BrowserPage, 'evaluate'>

/** Evaluates an expression for every element that matches the selector. The expression refers to it as `node`. */
export const readAll = (page: ReadablePage, selector: string, value = 'node.textContent'): Promise<unknown> =>
  page.evaluate(`[...document.querySelectorAll(${JSON.stringify(selector)})].map((node) => ${value})`)

/** Like `expect(readAll(…))`, but waits until the assertion holds. */
export const expectAll = (page: ReadablePage, selector: string, value?: string) =>
  expect.poll(() => readAll(page, selector, value), POLL)

/** Waits until an element matches the selector. */
export const waitFor = (page: ReadablePage, selector: string): Promise<void> =>
  expectAll(page, selector, 'true').not.toHaveLength(0)

/** Fast-forwards playback until an element matches the selector. The element must then stay on the page. */
export const playUntil = (page: BrowserPage, selector: string): Promise<void> =>
  expect.poll(() => page.runFor(STRIDE_MS).then(() => readAll(page, selector, 'true')), POLL).not.toHaveLength(0)

const Box = t.type({ left: t.number, top: t.number, right: t.number, bottom: t.number })
type Box = t.TypeOf<typeof Box>

/** Returns the edges of the first element that matches, in pixels. Throws if there is none. */
export const boxOf = async (page: BrowserPage, selector: string): Promise<Box> => {
  const box = `document.querySelector(${JSON.stringify(selector)}).getBoundingClientRect()`
  return jsonOf(Box, String(await page.evaluate(`JSON.stringify(${box})`)))
}

/** Returns the centre of a box. */
export const middleOf = ({ left, top, right, bottom }: Box): Point => ({ x: (left + right) / 2, y: (top + bottom) / 2 })

/** Returns the position in the run. */
export const positionOf = async (page: ReadablePage): Promise<number> =>
  Number(await page.evaluate('document.querySelector(".timeline input").dataset.position'))

/** Waits until the address names the step at which the page is paused, and returns the address. */
export const waitForAddress = async (page: ReadablePage): Promise<string> => {
  const state = `((address) => [address.get('at'), address.has('play'), address.has('details')])(new URLSearchParams(location.hash.slice(1)))`
  const showsDetails = await page.evaluate(`document.querySelector('.details') !== null`)
  await expect.poll(() => page.evaluate(state), POLL).toEqual([String(await positionOf(page)), false, showsDetails])
  return String(await page.evaluate('location.href'))
}

/** Returns the elements whose content is wider than they are, or is hidden below them. Only the time line and code may scroll. */
export const clippedElements = (page: BrowserPage): Promise<unknown> =>
  page.evaluate(`[...document.querySelectorAll('#page :not(svg, svg *, h1, select, .visually-hidden, .visually-hidden *, .timeline, .code pre)')]
    .filter((node) => node.checkVisibility() && node.clientWidth > 0)
    .filter((node) => node.scrollWidth > node.clientWidth + 1 ||
      (getComputedStyle(node).overflowY === 'hidden' && node.scrollHeight > node.clientHeight + 1))
    .map((node) => node.outerHTML.slice(0, 100))`)

const AXE = readFileSync(new URL('../../node_modules/axe-core/axe.min.js', import.meta.url), 'utf8')

/** Returns the serious and critical accessibility violations, with the affected elements. */
export const accessibilityViolations = async (page: BrowserPage): Promise<unknown> => {
  await page.evaluate(`void (window.axe ?? (() => { ${AXE} })())`)
  return page.evaluate(`axe.run().then(({ violations }) => violations
    .filter(({ impact }) => impact === 'serious' || impact === 'critical')
    .map(({ id, nodes }) => id + ': ' + nodes.map(({ html }) => html).join(' ')))`)
}

/** Saves a screenshot if `ZAB_SCREENSHOTS` is set. */
export const saveScreenshot = async (page: BrowserPage, name: string): Promise<void> => {
  const directory = process.env['ZAB_SCREENSHOTS']
  if (directory !== undefined) await page.screenshot(join(directory, `${name}.png`))
}
