/**
 * The explainer in a real browser: a story is played to its end, a bug breaks what it broke, a run is a link, and everybody can use
 * it, by keyboard, on a narrow window, light and dark. `ZAB_SCREENSHOTS=directory` keeps what it looks like.
 */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { gzipSync } from 'node:zlib'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { explainerPage } from '../../cli/explainer.js'
import type { Served } from '../../cli/explain/serve.js'
import { servePage } from '../../cli/explain/serve.js'
import { packToken, unpackToken } from '../../cli/fuzz/token.js'
import { bugStories } from '../../cli/explain/run/scenarios.js'
import type { Command } from '../../model/simulator/command.js'
import { showCommand } from '../../model/simulator/command.js'
import type { Place } from '../support/browser.mjs'
import { findProgram } from '../groups/prerequisites.js'
import { openPage } from '../support/browser.mjs'
import { mentioning } from '../support/messages.js'

const CHROMIUM = findProgram('chromium') ?? 'chromium'

const screenshots = process.env['ZAB_SCREENSHOTS']
const axe = readFileSync(fileURLToPath(new URL('../../node_modules/axe-core/axe.min.js', import.meta.url)), 'utf8')

const MOST_BYTES = 1_000_000

/** What rules of accessibility are broken, and where; a person with a screen reader would mind. */
const SERIOUS = `axe.run().then(({ violations }) => violations
  .filter(({ impact }) => impact === 'serious' || impact === 'critical')
  .map(({ id, nodes }) => id + ': ' + nodes.map(({ html }) => html).join(' ')))`

/** The page draws itself anew after the browser has had a turn. */
const until = (condition: string): string => `new Promise((resolve, reject) => {
  const end = Date.now() + 20000
  const look = () => (${condition}) ? resolve(true) : Date.now() > end ? reject(new Error(document.body.innerText)) : setTimeout(look, 20)
  look()
})`

const choose = (story: string): string => `(() => {
  const select = document.querySelector('header select')
  select.value = '${story}'
  select.dispatchEvent(new Event('change', { bubbles: true }))
})()`

const click = (selector: string): string => `document.querySelector('${selector}').click()`

/** The number of elements that match the selector and whose text matches the pattern. */
const count = (selector: string, text = /^/): string =>
  `[...document.querySelectorAll('${selector}')].filter(({ innerText }) => ${String(text)}.test(innerText)).length`

const shows = (selector: string, text?: RegExp): string => until(`${count(selector, text)} > 0`)

const showsCommand = (command: Command): string => shows('.telling li span', mentioning(showCommand(command)))

const CREATE: Command = { kind: 'request', client: 0, action: { op: 'create', path: '/a', value: 0 } }
const CRASH: Command = { kind: 'crash', server: 1, loss: 'none' }

describe('the explainer', () => {
  let served: Served
  let page: Awaited<ReturnType<typeof openPage>>

  beforeAll(async () => {
    const made = await servePage(explainerPage(), 0)
    if (made._tag === 'Left') throw new Error(made.left)
    served = made.right
    page = await openPage(CHROMIUM, served.url)
    await page.evaluate(until('document.querySelector("main") !== null'))
  })

  const middleOf = async (selector: string): Promise<Place> => {
    const box = `document.querySelector('${selector}').getBoundingClientRect()`
    const [x, y] = String(
      await page.evaluate(`(({ x, y, width, height }) => [x + width / 2, y + height / 2].join())(${box})`),
    ).split(',')
    return { x: Number(x), y: Number(y) }
  }

  const endsOfMessage = async (): Promise<{ readonly from: number; readonly to: number }> => {
    const title = await page.evaluate(`document.querySelector('.message.quorum title').textContent`)
    const [, from, to] = /(\d+) → (\d+)/.exec(String(title)) ?? []
    return { from: Number(from), to: Number(to) }
  }

  afterAll(async () => {
    await page.close()
    served.server.close()
  })

  it('is small, and asks for nothing but itself', () => {
    expect(gzipSync(explainerPage()).length).toBeLessThan(MOST_BYTES)
    expect([page.problems, page.requests]).toEqual([[], [served.url]])
  })

  it('plays a story to its end, and goes back', async () => {
    await page.press('ArrowRight')
    await page.evaluate(shows('.telling li span', mentioning(1, 'election.resend')))
    await page.press('End')
    await page.evaluate(shows('tr.leading th', mentioning(3, 'broadcasting')))
    expect(await page.evaluate(count('tr.following .phase', mentioning(3, 'broadcasting')))).toBe(4)
    await page.press('Home')
    await page.evaluate(shows('tr.looking th b', mentioning(1)))
  })

  it('shows what a bug breaks, and which clause would have prevented it', async () => {
    await page.evaluate(choose('bug-ZK-4643'))
    await page.evaluate(shows('.ahead'))
    await page.evaluate(click('.ahead button'))
    await page.evaluate(shows('[data-finding=promise]'))
    await page.evaluate(shows('.findings .clause', /SYNC-2 \S/))
  })

  it('lets one drag a message to where it goes, or away', async () => {
    await page.evaluate(choose('change-of-leader'))
    await page.evaluate(showsCommand(CREATE))
    const press = click('button[aria-keyshortcuts=ArrowRight]')
    await page.evaluate(until(`document.querySelector('.message.quorum') !== null || (${press}, false)`))
    const { from, to } = await endsOfMessage()
    const [message, server] = await Promise.all([middleOf('.message.quorum'), middleOf(`.server:nth-of-type(${to})`)])
    await page.drag(message, server)
    await page.evaluate(showsCommand({ kind: 'arrive', from, to, port: 'quorum' }))
    await page.evaluate(until(`document.querySelector('.message.quorum') !== null || (${press}, false)`))
    const next = await middleOf('.message.quorum')
    const dropped = await endsOfMessage()
    await page.drag(next, { x: 5, y: 5 })
    await page.evaluate(showsCommand({ kind: 'reset', first: dropped.from, second: dropped.to }))
  })

  it('makes a link of what one has done, which zab replay takes', async () => {
    await page.evaluate(choose('change-of-leader'))
    await page.evaluate(showsCommand(CREATE))
    await page.evaluate(click('[data-command=crash]'))
    await page.evaluate(showsCommand(CRASH))
    // The address by itself follows later, and may still be that of the run before.
    const label = 'document.querySelector(".copy").innerText'
    const before = JSON.stringify(await page.evaluate(label))
    await page.evaluate(click('.copy'))
    await page.evaluate(until(`${label} !== ${before}`))
    const hash = String(await page.evaluate('location.hash'))
    const shown = await page.evaluate('document.querySelector("main").innerText')
    const token = new URLSearchParams(hash.slice(1)).get('run') ?? ''
    expect(unpackToken(token)).toMatchObject({
      right: { commands: expect.arrayContaining([CRASH]) },
    })
    await page.evaluate(choose('snap'))
    await page.evaluate(until('location.hash.includes("story=snap")'))
    await page.evaluate(`location.hash = ${JSON.stringify(hash)}`)
    await page.evaluate(showsCommand(CRASH))
    expect(await page.evaluate('document.querySelector("main").innerText')).toBe(shown)
  })

  it('is a file of its own, with a run in it', async () => {
    const story = bugStories.find(({ id }) => id === 'bug-ZK-1291')
    const token = story === undefined ? '' : packToken(story.scenario)
    const alone = await servePage(explainerPage({ token, title: 'a run' }), 0)
    if (alone._tag === 'Left') throw new Error(alone.left)
    const other = await openPage(CHROMIUM, alone.right.url)
    await other.evaluate(shows('[data-finding=promise]'))
    expect([other.problems, await other.evaluate('document.title')]).toEqual([[], 'a run'])
    await other.close()
    alone.right.server.close()
  })

  it('can be used by everybody, on any screen', async () => {
    await page.evaluate(axe)
    for (const story of ['first-boot', 'bug-ZK-4643', 'attack-startEpoch-a-quorum-has-promised'])
      for (const colorScheme of ['light', 'dark'] as const) {
        await page.evaluate(choose(story))
        await page.press('End')
        await page.evaluate(`document.querySelectorAll('details').forEach((each) => { each.open = true })`)
        await page.evaluate(shows('.proof h3'))
        for (const width of [1280, 500]) {
          await page.show(colorScheme, width)
          expect(await page.evaluate('document.documentElement.scrollWidth')).toBe(width)
          if (screenshots !== undefined)
            await page.screenshot(join(screenshots, `${story}-${colorScheme}-${width}.png`))
        }
        expect(await page.evaluate(SERIOUS)).toEqual([])
      }
    // What nobody can read, or press, would be found.
    await page.evaluate(`document.querySelector('h1').style.color = 'var(--rule)'`)
    expect(await page.evaluate(SERIOUS)).toHaveLength(1)
  })
})
