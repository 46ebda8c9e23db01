/**
 * Tests the status page in a real browser. The page must load no other resources, fit a narrow window, and be legible
 * in light and dark themes. It must agree with a known sequence of faults. Set `ZAB_SCREENSHOTS=directory` to save screenshots.
 */
import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import { describe, expect, it, onTestFinished } from 'vitest'
import { statusPage } from '../../src/admin/status-page.js'
import { PAGE_HEADERS } from '../../src/shell/node/http/admin-server.js'
import { view } from '../admin/view.js'
import { findProgram } from '../groups/prerequisites.js'
import { type BrowserPage, openPage } from '../support/browser.mjs'
import { inFullRun } from '../support/campaign.js'
import { makeEnsemble } from '../support/ensemble.js'
import { openInFirefox } from '../support/firefox.js'
import { get, withHttp } from '../support/http.js'
import { mentioning } from '../support/messages.js'
import { untilTrue } from '../support/wait.js'

const CHROMIUM = findProgram('chromium') ?? 'chromium'

const screenshots = process.env['ZAB_SCREENSHOTS']

/** A browser expression that returns the lowest WCAG contrast ratio of any text on the page. */
const MIN_CONTRAST = `(() => {
  const numbersOf = (color) => color.match(/[\\d.]+/g).map(Number)
  const luminance = (color) => {
    const [red, green, blue] = numbersOf(color).map((value) => {
      const share = value / 255
      return share <= 0.03928 ? share / 12.92 : ((share + 0.055) / 1.055) ** 2.4
    })
    return 0.2126 * red + 0.7152 * green + 0.0722 * blue
  }
  const behind = (element) => {
    const { backgroundColor } = getComputedStyle(element)
    return numbersOf(backgroundColor)[3] === 0 ? behind(element.parentElement) : backgroundColor
  }
  const hasText = ({ childNodes }) => [...childNodes].some((node) => node.nodeType === 3 && node.data.trim() !== '')
  return Math.min(
    ...[...document.querySelectorAll('body *:not(svg *)')].filter(hasText).map((element) => {
      const [one, other] = [getComputedStyle(element).color, behind(element)].map(luminance)
      return (Math.max(one, other) + 0.05) / (Math.min(one, other) + 0.05)
    }),
  )
})()`

/** A browser expression that returns the start, epoch, leader and downtime in each row of the last table. */
const PERIODS = `[...[...document.querySelectorAll('table')].at(-1).rows].slice(1).map(({ cells }) => {
  const [, amount, unit] = /([\\d.]+)\\s(m?s)/.exec(cells[3].innerText) ?? []
  return {
    sinceMs: Date.parse(cells[0].querySelector('time').dateTime),
    epoch: Number(cells[1].innerText),
    leader: parseInt(cells[2].innerText),
    downtimeMs: amount && amount * (unit === 's' ? 1000 : 1),
  }
})`

/** Whether the warning is visible, and whether the page still claims to be ready. */
const FRESHNESS = `({
  isMarked: document.querySelector('#stale').checkVisibility({ visibilityProperty: true }),
  isReady: getComputedStyle(document.querySelector('header .good')).textDecorationLine === 'none',
})`

const UPDATED = 'Date.parse(document.querySelector("#updated time").dateTime)'

/** This timeout only detects a hang. */
const POLL = { timeout: 60_000 }

const between = (low: number, high: number): unknown =>
  expect.toSatisfy((value: number) => low <= value && value <= high, `between ${low} and ${high}`)

const saveScreenshots = async (page: BrowserPage, name: string): Promise<void> => {
  if (screenshots === undefined) return
  for (const width of [1100, 390]) {
    await page.show('light', width)
    await page.screenshot(join(screenshots, `status-${name}-${width}.png`))
  }
}

const openInChromium = async (address: string): Promise<BrowserPage> => {
  const page = await openPage(CHROMIUM, address, { canNavigate: true })
  onTestFinished(page.close)
  return page
}

/** Serves the result of `next` with the headers of the admin server. For undefined, it closes the connection. */
const servePage = async (next: () => string | undefined): Promise<string> => {
  const server = createServer(({ url }, response) => {
    const html = url === '/' ? next() : ''
    if (html === undefined) response.destroy()
    else response.writeHead(200, { ...PAGE_HEADERS, 'Content-Type': 'text/html' }).end(html)
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  onTestFinished(() => void server.close())
  // A TCP server's address is always an object.
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}/`
}

describe('the status page', () => {
  it('shows the leader and its followers legibly in both themes and at both widths', async () => {
    const ensemble = await makeEnsemble()
    const ports = await withHttp(ensemble.servers)
    await ensemble.start()
    const leader = await ensemble.leader()
    const address = `http://127.0.0.1:${ports.get(leader)?.admin ?? 0}/`
    for (const [server, { admin }] of ports)
      expect((await get(admin, '/')).text.includes(`href="${address}"`)).toBe(server !== leader)
    const page = await openPage(CHROMIUM, address)
    onTestFinished(page.close)
    expect(await page.evaluate('document.title')).toMatch(mentioning(leader.id, 'leader'))
    expect(await page.evaluate('document.body.innerText.match(/\\bfollowing\\b/g).length')).toBe(2)
    expect(await page.evaluate('document.querySelectorAll("svg").length')).toBe(3)
    for (const colorScheme of ['light', 'dark'] as const)
      for (const width of [1100, 390]) {
        await page.show(colorScheme, width)
        expect(await page.evaluate('document.documentElement.scrollWidth')).toBe(width)
        expect(await page.evaluate(MIN_CONTRAST)).toBeGreaterThanOrEqual(4.5)
        if (screenshots !== undefined) await page.screenshot(join(screenshots, `status-${colorScheme}-${width}.png`))
      }
    expect([page.problems, page.requests.filter((url) => url !== address)]).toEqual([[], []])
    // Verify that the contrast check detects invisible text.
    await page.evaluate('document.querySelector("h1").style.color = "var(--paper)"')
    expect(await page.evaluate(MIN_CONTRAST)).toBe(1)
  })

  it('agrees with a pause and a restart, and links to the new leader', { tags: 'full' }, async () => {
    const ensemble = await makeEnsemble({ settings: { syncLimit: 6 } })
    const ports = await withHttp(ensemble.servers)
    const addressOf = (id: number): string => `http://127.0.0.1:${ports.get(ensemble.server(id))?.admin ?? 0}/`
    const page = await openPage(CHROMIUM, 'about:blank', { canNavigate: true })
    onTestFinished(page.close)
    const periodsOf = (id: number): Promise<unknown> => page.goto(addressOf(id)).then(() => page.evaluate(PERIODS))
    const startedAtMs = Date.now()
    await ensemble.startLedByThird()
    const [first, third] = [ensemble.server(1), ensemble.server(3)]
    await third.pause()
    const pausedAtMs = Date.now()
    await untilTrue(
      'server 1 is in a later epoch',
      async () => (await first.fourLetter('srvr'))?.includes('Zxid: 0x2') === true,
    )
    const resumedAtMs = Date.now()
    third.signal('SIGCONT')
    await third.waitForMode('follower')
    const rejoinedAtMs = Date.now()
    const { id: leader } = await ensemble.leader()
    const initial = { sinceMs: between(startedAtMs, pausedAtMs), epoch: 1, leader: 3, downtimeMs: undefined }
    // Both outages include the three seconds that the servers need to notice the pause. The page rounds them.
    const downtimeMs = between(3000 - 100, rejoinedAtMs - startedAtMs)
    expect(await periodsOf(1)).toEqual([
      { sinceMs: between(pausedAtMs, resumedAtMs), epoch: 2, leader, downtimeMs },
      initial,
    ])
    expect(await periodsOf(3)).toEqual([
      {
        sinceMs: between(resumedAtMs, rejoinedAtMs),
        epoch: 2,
        leader,
        downtimeMs: between(resumedAtMs - pausedAtMs - 100, rejoinedAtMs - startedAtMs),
      },
      initial,
    ])
    await saveScreenshots(page, 'follower')

    await third.kill()
    const killedAtMs = Date.now()
    await ensemble.start()
    expect(await periodsOf(3)).toEqual([
      { sinceMs: between(killedAtMs, Date.now()), epoch: 2, leader, downtimeMs: undefined },
    ])
    expect(await page.evaluate('document.querySelector("#leader").href')).toBe(addressOf(leader))
  })

  it.each([{ name: 'Firefox', open: openInFirefox }, ...inFullRun({ name: 'Chromium', open: openInChromium })])(
    'marks itself as out of date until an update comes, which keeps the focus and shows markup as text, in $name',
    async ({ open }) => {
      let html: string | undefined = statusPage(view, [], '/commands')
      let refused = 0
      const page = await open(
        await servePage(() => {
          if (html === undefined) refused += 1
          return html
        }),
      )
      html = undefined
      const atAge = async (ms: number): Promise<unknown> => {
        await page.evaluate(`document.getAnimations().forEach((each) => { each.pause(); each.currentTime = ${ms} })`)
        return page.evaluate(FRESHNESS)
      }
      await page.evaluate('document.querySelector("footer a").focus()')
      expect(await atAge(14_000)).toEqual({ isMarked: false, isReady: true })
      expect(await atAge(16_000)).toEqual({ isMarked: true, isReady: false })
      expect(await page.evaluate(MIN_CONTRAST)).toBeGreaterThanOrEqual(4.5)
      await expect.poll(() => refused, POLL).toBeGreaterThan(0)
      expect(await page.evaluate(UPDATED)).toBe(view.now.wallMs)

      const host = '<img src=x>'
      const members = view.own.configuration.members.map((each) => ({ ...each, host }))
      const now = { ...view.now, wallMs: view.now.wallMs + 20_000 }
      const own = { ...view.own, configuration: { ...view.own.configuration, members } }
      html = statusPage({ ...view, now, own }, [], '/commands')
      await expect.poll(() => page.evaluate(UPDATED), POLL).toBe(now.wallMs)
      expect(await page.evaluate(FRESHNESS)).toEqual({ isMarked: false, isReady: true })
      expect(await page.evaluate('[document.activeElement.pathname, document.images.length]')).toEqual(['/commands', 0])
      expect(await page.evaluate('document.body.innerText')).toContain(host)
    },
  )
})
