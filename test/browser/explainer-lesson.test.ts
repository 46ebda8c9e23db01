/** Reads in Chromium what the explainer and its reports say: the fate of writes, the reasons, and the address. */
import { spawnSync } from 'node:child_process'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { isLeft } from 'fp-ts/lib/Either.js'
import { describe, expect, it, onTestFinished } from 'vitest'
import { packToken } from '../../tools/cli/fuzz/token.js'
import { explainerPage } from '../../tools/explainer/load-page.js'
import { opening } from '../../tools/explainer/run/failover.js'
import { boot, heal, isolate, wait, write } from '../../tools/explainer/run/presets/script.js'
import { servePage } from '../../tools/explainer/serve.js'
import type { BrowserPage, Device } from '../support/browser.mjs'
import { inFullRun } from '../support/campaign.js'
import { sharedDirectory } from '../support/ensemble.js'
import { ROOT } from '../support/server-process.js'
import * as Pages from './explainer-page.js'

const { DESKTOP, PHONE, boxOf, expectAll, openExplainer, playUntil, positionOf, readAll, waitFor } = Pages

const MAIN = join(ROOT, 'dist/bundle/main.js')

const folder = sharedDirectory()

/** Without motion, no fade is in progress while a screenshot is taken or a contrast is measured. */
const still = (device: Device): Device => ({ ...device, reducedMotion: 'reduce' })

/** Serves the explainer as `zab explain` does, and opens it. */
const open = async (suffix: string, device = DESKTOP): Promise<BrowserPage> => {
  const served = await servePage(explainerPage(), 0)
  if (isLeft(served)) throw new Error(served.left)
  onTestFinished(() => void served.right.server.close())
  return openExplainer(served.right.url + suffix, still(device))
}

/** Runs `zab fuzz` with `--html`, and opens the file that it names. */
const openReport = (name: string, args: readonly string[], device = DESKTOP): Promise<BrowserPage> => {
  const file = join(folder, name)
  const { stderr } = spawnSync(process.execPath, [MAIN, 'fuzz', ...args, '--html', file], {
    cwd: ROOT,
    encoding: 'utf8',
  })
  expect(stderr).toContain(file)
  return openExplainer(pathToFileURL(file).href, still(device))
}

const textOf = async (page: BrowserPage, selector: string): Promise<string> =>
  String(await readAll(page, selector, 'node.innerText')).replaceAll('\u00a0', ' ')

/** Saves a screenshot, and checks that nothing is cut off, and that the element is in view without scrolling. */
const look = async (page: BrowserPage, name: string, selector: string): Promise<void> => {
  await Pages.saveScreenshot(page, `${name}-${String(await page.evaluate('innerWidth'))}`)
  expect(await Pages.clippedElements(page)).toEqual([])
  expect((await boxOf(page, selector)).bottom).toBeLessThanOrEqual((await boxOf(page, '.playback')).top)
}

const choose = async (page: BrowserPage, server: number, command: string): Promise<void> => {
  await page.click(`[data-server="${server}"]`)
  await page.click(`.menu:popover-open [data-command=${command}]`)
}

const expandAll = async (page: BrowserPage, selector: string): Promise<void> => {
  await page.evaluate(`document.querySelectorAll('${selector}').forEach((each) => { each.open = true })`)
  await expectAll(page, selector, 'node.children.length > 1').not.toContain(false)
}

it.each([DESKTOP, ...inFullRun(PHONE)])(
  'names the write that an isolated leader drops, and says why, at a width of $viewport.width',
  async (device) => {
    const page = await open('#scenario=servers-3&at=0&speed=8', device)
    await choose(page, 3, 'isolate')
    // The page waits for a slow reader.
    const isolatedAt = await positionOf(page)
    await page.runFor(5000)
    expect(await positionOf(page)).toBe(isolatedAt)
    await look(page, 'invited', '.narration h2 strong')
    await page.click('[data-write="3"]')
    await page.click('[data-write="1"]')
    await playUntil(page, '[data-yours][data-fate=committed]')
    expect(await readAll(page, '[data-yours]', 'node.dataset.fate')).toEqual(['committed', 'doomed'])
    await look(page, 'both-sides', '.writes .fate')
    await choose(page, 3, 'heal')
    await playUntil(page, '.narration[data-event=Dropped]')
    await page.click('[data-control=play]')

    expect(await textOf(page, '.narration h2')).toMatch(/1:2.*\/yours1/)
    // The reason names the server that was alone with the write, and the leader that lacks it.
    expect(await textOf(page, '.narration h2 + p')).toMatch(/server 3.*1:2.*server 3.*server 2.*epoch 2/i)
    expect(await textOf(page, '[data-yours][data-fate=dropped]')).toMatch(/1:2.*\/yours1[^]*step \d+.*step \d+/)
    await look(page, 'dropped', '.narration h2 + p')

    const screen = await textOf(page, 'main')
    await Pages.waitForAddress(page)
    await page.reload()
    await waitFor(page, '.narration')
    expect(await textOf(page, 'main')).toBe(screen)
  },
)

describe.each([DESKTOP, PHONE])('at a width of $viewport.width', { tags: 'full' }, (device) => {
  it('TRUNC names the write that it removes', async () => {
    const page = await open('#scenario=change-of-leader&at=0', device)
    await page.click('.chapters [data-chapter=truncated]')
    await expectAll(page, '.narration h2').toEqual([expect.stringMatching(/1:3.*\/lost/)])
    await look(page, 'trunc', '.narration h2 + p')
    expect(await Pages.accessibilityViolations(page)).toEqual([])
  })

  it('a write to a crashed server gets a row in view, and the run stays paused', async () => {
    const page = await open('#scenario=servers-5&at=0', device)
    await choose(page, 1, 'crash')
    await page.click('[data-control=play]')
    await page.click('[data-write="1"]')
    await waitFor(page, '.writes li:first-child[data-fate=unproposed]')
    await waitFor(page, '[data-state=Play]')
    await look(page, 'refused', '.writes .reason')
  })

  it('a step leads to its clause and on to its code, without raw Markdown', async () => {
    const page = await open('#scenario=change-of-leader&at=0', device)
    await page.click('.chapters [data-chapter=truncated]')
    await page.click('[data-control=why]')
    await page.click('.step .clause:has(b:text-is("SYNC-4")) > summary')
    await page.click('.step .code:has(code:text-is("chooseSync")) > summary')
    await expectAll(page, '.step pre').toEqual([expect.stringContaining('export const chooseSync')])
    await page.evaluate(`document.querySelector('.step pre').scrollIntoView({ block: 'center' })`)
    await look(page, 'code', '.step .code summary')
    const position = await positionOf(page)
    await page.evaluate(`document.querySelector('.step pre').focus()`)
    await page.press('ArrowRight')
    await expectAll(page, '.step pre', 'node.scrollLeft > 0').toEqual([true])
    expect(await positionOf(page)).toBe(position)
    await expandAll(page, '.step .clause')
    expect(await readAll(page, '.step .prose li')).not.toHaveLength(0)
    expect(await textOf(page, '.step :is(.prose, .premises, summary)')).not.toMatch(/[`*]|\]\(/)
    expect(await Pages.accessibilityViolations(page)).toEqual([])
  })

  it('the report of the stale read opens at the stale result, and narrates no restart', async () => {
    const page = await openReport('stale.html', ['--replay', 'docs/examples/stale-read.json'], device)
    expect(await readAll(page, '.narration', 'node.dataset.event')).toEqual(['Read'])
    expect(await textOf(page, '.narration h2')).toMatch(/client 1.*\/ready.*server 1/i)
    await waitFor(page, '.read.stale')
    expect(await readAll(page, '.report[data-verdict=held]:has([data-seed="1"]) code')).toEqual([
      expect.stringContaining('zab fuzz --replay docs/examples/stale-read.json'),
    ])
    await look(page, 'stale-read', '.narration h2')
    const events = await page.evaluate(`(async () => {
      const [seen, step] = [new Set(), document.querySelector('[data-control=step]')]
      while (step.ariaDisabled === 'false') {
        await step.click()
        seen.add(document.querySelector('.narration').dataset.event)
      }
      return [...seen]
    })()`)
    expect(events).toEqual(['Read', 'LinksHealed'])
  })

  it('the report of a violation has a short caption, its verdict and its seed', async () => {
    const page = await openReport('bug.html', ['--bug', 'commit-without-quorum', '--seed', '7', '--cases', '9'], device)
    await waitFor(page, '.report[data-verdict^=violated] [data-seed="7"]')
    expect(await textOf(page, '.narration.violation :is(h2, h2 + p)')).toMatch(/^[^[\](){}]{1,250}$/)
    await look(page, 'violation', '.narration h2 + p')
    expect(await Pages.accessibilityViolations(page)).toEqual([])
  })
})

describe('the page', { tags: 'full' }, () => {
  it('gives a step the same number everywhere', async () => {
    const page = await open('#scenario=bug-ZK-4643&at=0&details')
    const [announced] = /\d+/.exec(await textOf(page, '.ahead')) ?? []
    await page.click('.ahead button')
    await waitFor(page, '[data-finding]')
    await look(page, 'details', '.event-log')
    const shown = [
      await textOf(page, '#step-title'),
      await textOf(page, '.event-log [aria-current]'),
      String(await readAll(page, '.timeline input', 'node.ariaValueText')),
      (await Pages.waitForAddress(page)).split('at=')[1] ?? '',
    ]
    await page.click('[data-control=details]')
    shown.push(await textOf(page, '.step-title'))
    expect(shown.map((text) => /\d+/.exec(text)?.[0])).toEqual(shown.map(() => announced))
    expect(String(await positionOf(page))).toBe(announced)
  })

  it('opens a shared address with a query, in the same view and with the same narration', async () => {
    const page = await open('?from=chat#scenario=change-of-leader&at=0')
    await page.click('.chapters [data-chapter=crash]')
    await page.click('[data-control=details]')
    await page.click('.controls [data-command=crash]')
    await page.click('.event-log li:has(+ [aria-current]) button')
    const other = await openExplainer(await Pages.waitForAddress(page), still(DESKTOP))
    expect(await textOf(other, '#page')).toBe(await textOf(page, '#page'))
    await other.click('[data-control=details]')
    await waitFor(other, '.narration[data-chapter=crash]')
  })

  it('shows the name of a node and of a file as text', async () => {
    const name = '<img src=x onerror=console.log(1)>**a**`b`'
    const commands = [...boot(3), isolate(3), ...write(`/${name}`), wait(3200), heal, wait(1500)]
    const page = await openReport(`${name}.html`, ['--replay', packToken({ ...opening.scenario, commands })])
    for (const selector of ['.narration h2', '.writes', '.report']) expect(await textOf(page, selector)).toContain(name)
    await page.click('[data-control=details]')
    expect(await textOf(page, '.details .writes')).toContain(name)
    expect(await readAll(page, '#page img:not(dialog *)')).toEqual([])
  })
})
