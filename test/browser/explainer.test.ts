/** Uses the explainer in Chromium with a mouse, a keyboard and a finger. The page's clock is fast-forwarded. */
import { execFile } from 'node:child_process'
import { readFileSync, readdirSync } from 'node:fs'
import { fileURLToPath } from 'node:url'
import { promisify } from 'node:util'
import { gzipSync } from 'node:zlib'
import * as t from 'io-ts'
import { beforeAll, describe, expect, it, onTestFinished } from 'vitest'
import { packToken, unpackToken } from '../../tools/cli/fuzz/token.js'
import { explainerPage } from '../../tools/explainer/load-page.js'
import { changeOfLeader, opening } from '../../tools/explainer/run/failover.js'
import { bugPresets } from '../../tools/explainer/run/scenarios.js'
import { describeCommand } from '../../tools/explainer/run/vocabulary.js'
import { servePage } from '../../tools/explainer/serve.js'
import { FAILOVER_CHAPTERS } from '../../tools/explainer/stage/captions.js'
import { openPreset, tick } from '../../tools/explainer/stage/player.js'
import { inFullRun, sampled } from '../support/campaign.js'
import type { BrowserPage, Device, Point } from '../support/browser.mjs'
import { jsonOf } from '../support/json.js'
import { mentioning } from '../support/messages.js'
import { unwrap } from '../tools/explainer/run/runs.js'
import * as Pages from './explainer-page.js'

const { DESKTOP, PHONE, boxOf, expectAll, openExplainer, playUntil, positionOf, readAll, waitFor } = Pages

const SITE = new URL('../../dist/explainer-site/', import.meta.url)
const PAGE = new URL('index.html', SITE).href
const MAX_COMPRESSED_BYTES = 400_000
const MIN_LABEL_PIXELS = 9.5
const MIN_TARGET_PIXELS = 44
/** The width of a slider's thumb in Chromium. */
const THUMB_PIXELS = 16

const control = (name: string): string => `[data-control=${name}]`
const PAUSED = `${control('play')}:not([data-state=Pause])`
const CRASH = '.menu:popover-open [data-command=crash]'
const BOX = '(({ x, y, width, height }) => [x, y, width, height].map(Math.round))(node.getBoundingClientRect())'

/** Opens a scenario, paused at its first step. */
const openPaused = (id: string, device?: Device) => openExplainer(`${PAGE}#scenario=${id}&at=0`, device)

beforeAll(async () => {
  await promisify(execFile)('npm', ['run', 'build:explainer'], {
    cwd: fileURLToPath(new URL('../..', import.meta.url)),
  })
})

/** One way to operate the page. */
interface Input {
  readonly name: string
  readonly device: Device
  readonly activate: (page: BrowserPage, selector: string) => Promise<void>
}

/** Moves the focus with the Tab key, or within a menu with the down arrow, and presses Enter. */
const activateWithKeys = async (page: BrowserPage, selector: string): Promise<void> => {
  const isMenuItem = selector.startsWith('.menu')
  if (isMenuItem) await waitFor(page, '.menu :focus')
  const target = JSON.stringify(`${selector}:focus`)
  for (let presses = 0; (await page.evaluate(`document.querySelector(${target}) === null`)) === true; presses += 1) {
    expect(presses).toBeLessThan(40)
    await page.press(isMenuItem ? 'ArrowDown' : 'Tab')
  }
  await page.press('Enter')
}

/** Selects a playback speed by typing it. */
const chooseSpeed = async (page: BrowserPage, speed: number): Promise<void> => {
  await page.evaluate(`document.querySelector('${control('speed')}').focus()`)
  await page.press(String(speed))
  await expectAll(page, control('speed'), 'Number(node.value)').toEqual([speed])
}

const INPUTS: readonly Input[] = [
  { name: 'a mouse', device: DESKTOP, activate: (page, selector) => page.click(selector) },
  { name: 'a keyboard', device: DESKTOP, activate: activateWithKeys },
  { name: 'a finger', device: PHONE, activate: (page, selector) => page.tap(selector) },
]

describe('the first two scenarios', () => {
  it.each(sampled(3, INPUTS))('can be played with $name, and no control moves', async ({ device, activate }) => {
    const page = await openExplainer(PAGE, device)
    const controls = await readAll(page, '[data-control], .timeline', BOX)
    await chooseSpeed(page, 4)
    await playUntil(page, '.write.acknowledged')
    await activate(page, '[data-server="3"]')
    await activate(page, CRASH)
    await waitFor(page, '.node.down')
    await waitFor(page, '[data-server="3"]:focus')
    await playUntil(page, '.chapters [data-chapter=committed][aria-disabled=false]')
    await activate(page, '.chapters [data-chapter=promised]')
    await expectAll(page, '.quorum', 'node.classList[1]').toEqual(['stored', 'promised', 'stored', 'promised'])
    // The legend of the quorums is below the logs, where it cannot be mistaken for a part of a server.
    expect((await boxOf(page, '.quorum-key')).top).toBeGreaterThan((await boxOf(page, '.entry.down')).bottom)

    await activate(page, control('next'))
    await waitFor(page, '[data-preset=change-of-leader]')
    await playUntil(page, PAUSED)
    await waitFor(page, '.narration[data-chapter=committed]')
    await activate(page, control('why'))
    await expectAll(page, '.node:has(.shared) .name').toEqual(['2'])
    await activate(page, control('play'))
    await playUntil(page, '[data-state=Replay]')
    expect(await readAll(page, '.entry')).toEqual(['1:1', '1:2', '1:1', '1:2', '1:1', '1:2'])
    expect(await readAll(page, '[data-control], .timeline', BOX)).toEqual(controls)
  })
})

it('keeps the labels of five servers legible on a small phone, and the headline in view', async () => {
  const device = { ...PHONE, viewport: { width: 360, height: 640 }, reducedMotion: 'reduce' } as const
  const page = await openPaused('servers-5', device)
  const pixels = 'parseFloat(getComputedStyle(node).fontSize) * node.getScreenCTM().a'
  expect(await readAll(page, '.stage text', `${pixels} < ${MIN_LABEL_PIXELS}`)).not.toContain(true)
  expect((await boxOf(page, '.narration h2')).bottom).toBeLessThan((await boxOf(page, '.playback')).top)
})

describe('a timeout', { tags: 'full' }, () => {
  it.each([DESKTOP, { ...PHONE, reducedMotion: 'reduce' } as const])(
    'runs down and expires when the leader freezes, at a width of $viewport.width',
    async (device) => {
      const page = await openPaused(opening.id, device)
      expect(await readAll(page, '.timeout')).toEqual([])
      // The page records every change, so that the time between two looks cannot matter.
      await page.evaluate(`window.arcs = []; new MutationObserver(() => {
        const arc = document.querySelector('.timeout.running .arc')
        if (document.querySelector('.timeout.expired') !== null) document.documentElement.className = 'has-expired'
        if (arc !== null && document.querySelector('.has-expired') === null) arcs.push(parseFloat(arc.getAttribute('stroke-dasharray')))
      }).observe(document.body, { subtree: true, childList: true, attributes: true })`)
      await page.click('[data-server="3"]')
      await page.click('.menu:popover-open [data-command=pause]')
      await playUntil(page, '.has-expired')
      const arcs = jsonOf(t.array(t.number), String(await page.evaluate('JSON.stringify([...new Set(arcs)])')))
      expect(arcs).toEqual(arcs.toSorted((one, other) => other - one))
      expect(arcs[0]).toBeGreaterThan(0.75)
      expect(arcs.at(-1)).toBeLessThan(0.3)
    },
  )
})

describe('the controls', { tags: 'full' }, () => {
  it('step with the arrow keys wherever the focus is', async () => {
    const page = await openPaused('change-of-leader')
    for (const selector of [
      '.timeline input',
      '[data-server="1"]',
      '.narration',
      control('scenarios'),
      control('undo'),
      control('speed'),
    ]) {
      await page.evaluate(`document.querySelector('${selector}').focus()`)
      const before = await positionOf(page)
      await page.press('ArrowRight')
      await expectAll(page, '.timeline input', 'Number(node.dataset.position)').toEqual([before + 1])
    }
  })

  it('open a chapter on a click on the slider below its name', async () => {
    const page = await openPaused('change-of-leader')
    const { x } = Pages.middleOf(await boxOf(page, '.chapters [data-chapter=truncated]'))
    const below = { ...Pages.middleOf(await boxOf(page, '.timeline input')), x }
    await page.drag(below, below)
    await waitFor(page, '.narration[data-chapter=truncated]')
  })

  it('play at the chosen speed', async () => {
    const page = await openPaused('change-of-leader')
    await chooseSpeed(page, 8)
    // The test supplies the animation frames, so that the speed of the machine cannot matter.
    await page.evaluate('void (window.requestAnimationFrame = (callback) => { window.onFrame = callback })')
    await page.click(control('play'))
    await expectAll(page, 'body', '"onFrame" in window').toEqual([true])
    await page.evaluate('for (let atMs = 0; atMs <= 3000; atMs += 50) onFrame(atMs)')
    const start = unwrap(openPreset(changeOfLeader))
    expect(tick(start, 8 * 3000).position).toBeGreaterThan(tick(start, 4 * 3000).position)
    await expectAll(page, '.timeline input', 'Number(node.dataset.position)').toEqual([tick(start, 8 * 3000).position])
  })

  it('treat a double click as one click, and undo a change of the past', async () => {
    const page = await openPaused('change-of-leader')
    await page.click('.chapters [data-chapter=elected]')
    await waitFor(page, '.node.candidate')
    const [position, chapters] = [await positionOf(page), await readAll(page, '.chapters button')]
    await page.doubleClick('[data-server="2"]')
    await page.doubleClick(CRASH)
    await expectAll(page, '.node.down .name').toEqual(['2', '3'])
    await page.doubleClick(control('undo'))
    await expectAll(page, '.chapters button').toEqual(chapters)
    expect(await positionOf(page)).toBe(position)
    await page.doubleClick(control('next'))
    await expectAll(page, control('scenarios'), 'node.dataset.preset').toEqual(['trunc'])
  })

  it('keep the focus when an action removes the button that has it', async () => {
    const page = await openPaused(opening.id)
    await page.click(control('details'))
    await page.click('.controls [data-command=crash]')
    await waitFor(page, '.controls [data-command=restart]:focus')
    await page.evaluate(`location.hash = '#other'`)
    await page.click('.problem button')
    await expectAll(page, '.problem').toEqual([])
    await waitFor(page, 'button:focus')
  })

  it('open a menu next to its server, which the arrow keys operate and Escape closes', async () => {
    const page = await openPaused('servers-5', PHONE)
    await page.tap('[data-server="4"]')
    await waitFor(page, `${CRASH}:focus`)
    const [server, menu] = [await boxOf(page, '[data-server="4"]'), await boxOf(page, '.menu:popover-open')]
    expect(menu.top - server.bottom).toBeGreaterThan(0)
    expect(menu.top - server.bottom).toBeLessThan(MIN_TARGET_PIXELS)
    expect(menu.right).toBeLessThanOrEqual(PHONE.viewport.width)
    const commands = []
    for (const key of ['ArrowUp', 'ArrowDown', 'ArrowDown']) {
      await page.press(key)
      commands.push(await readAll(page, ':focus', 'node.dataset.command'))
    }
    expect(commands.flat()).toEqual(['isolate', 'crash', 'pause'])
    await page.press('Escape')
    await waitFor(page, '[data-server="4"]:focus')
  })

  it('do not hold playback after an open menu has disappeared with its scenario', async () => {
    const page = await openPaused('servers-5')
    await page.click('[data-server="5"]')
    await waitFor(page, CRASH)
    await page.evaluate(`location.hash = '#scenario=${opening.id}'`)
    await waitFor(page, `[data-preset=${opening.id}]`)
    await playUntil(page, '.write.acknowledged')
  })

  it('do not move messages between steps if the user prefers reduced motion', async () => {
    const page = await openPaused('change-of-leader', { ...DESKTOP, reducedMotion: 'reduce' })
    await page.click('.chapters [data-chapter=proposed]')
    await waitFor(page, '.flights .PROPOSAL')
    // One script does everything, so that the real time between two commands cannot matter.
    const positions = await page.evaluate(`(async () => {
      const read = () => document.querySelector('.flights .PROPOSAL').getAttribute('transform')
      const seen = new Set([read()])
      document.querySelector('${control('play')}').click()
      for (let frame = 0; frame < 20; frame += 1) seen.add(await new Promise(requestAnimationFrame).then(read))
      return seen.size
    })()`)
    expect(positions).toBe(1)
  })
})

describe('links', () => {
  it('work from a single small file that loads nothing else', async () => {
    const page = await openExplainer(PAGE)
    expect([readdirSync(SITE), page.requests]).toEqual([['index.html'], [PAGE]])
    expect(gzipSync(readFileSync(new URL(PAGE))).length).toBeLessThan(MAX_COMPRESSED_BYTES)
  })

  it('lead from the single file to the documentation, and from there to a scenario', { tags: 'full' }, async () => {
    const page = await openPaused(opening.id)
    await page.click(control('docs'))
    await page.click('.documentation details:has(img) summary')
    await expectAll(page, '.documentation details[open] img', 'node.naturalWidth > 0').toContain(true)
    expect(await Pages.accessibilityViolations(page)).toEqual([])
    const [link = ''] = String(await readAll(page, '.documentation a[href^="#"]', 'node.hash')).split(',')
    await page.click(`.documentation a[href="${link}"]`)
    await waitFor(page, `[data-preset=${link.slice('#scenario='.length)}]`)
    expect([await readAll(page, 'dialog[open]'), page.requests]).toEqual([[], [PAGE]])
  })

  it("contain the user's faults as a token that zab fuzz --replay accepts", async () => {
    const page = await openExplainer(PAGE)
    await page.click('[data-server="1"]')
    await page.click(CRASH)
    await waitFor(page, '.node.down')
    await page.click(control('play'))
    await waitFor(page, PAUSED)
    await Pages.waitForAddress(page)
    const hash = String(await page.evaluate('location.hash'))
    expect(unpackToken(new URLSearchParams(hash.slice(1)).get('run') ?? '')).toMatchObject({
      right: { commands: expect.arrayContaining([{ kind: 'crash', server: 1, loss: 'all' }]) },
    })
    const other = await openExplainer(PAGE + hash)
    expect(await readAll(other, '[data-server]')).toEqual(await readAll(page, '[data-server]'))
  })

  it('open the first scenario with a message if they are damaged', { tags: 'full' }, async () => {
    const page = await openPaused('snap')
    const truncated = packToken(opening.scenario).slice(0, -9)
    for (const hash of ['#scenario=no-such', `#run=${truncated}`, '#run=%', '#scenario=snap&at=x', '#other']) {
      await page.evaluate(`location.hash = '${hash}'`)
      await waitFor(page, '.problem[role=alert]')
      expect((await boxOf(page, '.problem')).bottom).toBeLessThanOrEqual((await boxOf(page, 'main')).top)
      await waitFor(page, `[data-preset=${opening.id}]`)
      await page.click('.problem button')
      await expectAll(page, '.problem').toEqual([])
    }
  })

  it('can be embedded in a served page, which opens at the violation, also after Back', async () => {
    const [token = ''] = bugPresets.filter(({ id }) => id === 'bug-ZK-1291').map(({ scenario }) => packToken(scenario))
    const served = await servePage(
      explainerPage({ token, command: 'zab fuzz', seed: 1, verdict: 'violated: RECV-1' }),
      0,
    )
    if (served._tag === 'Left') throw new Error(served.left)
    onTestFinished(() => void served.right.server.close())
    const page = await openExplainer(served.right.url)
    await waitFor(page, '.narration.violation')
    expect(await page.evaluate('document.title')).toContain('RECV-1')
    expect(await readAll(page, '.documentation summary')).not.toHaveLength(0)
    await page.click(control('next'))
    await waitFor(page, `[data-preset=${opening.id}]`)
    expect(await readAll(page, '.report')).toEqual([])
    await page.back()
    await waitFor(page, '.report')
    await waitFor(page, '.narration.violation')
  })
})

describe('the details', () => {
  it('show the violation that a bug causes, and the clause that prevents the bug', async () => {
    const page = await openExplainer(PAGE)
    await page.click(control('scenarios'))
    await page.click('details:has([data-open=bug-ZK-4643]) > summary')
    await page.click('[data-open=bug-ZK-4643]')
    await page.click(control('details'))
    await page.press('ArrowRight')
    await page.evaluate('document.activeElement.blur()')
    await page.press('End')
    await waitFor(page, '[data-finding=property]')
    await expectAll(page, '.findings .clause b').toContain('SYNC-2')
  })

  it('use the colours and the words of the stage', { tags: 'full' }, async () => {
    // Without motion, no colour is in a transition while it is measured.
    const page = await openPaused('change-of-leader', { ...DESKTOP, reducedMotion: 'reduce' })
    const paint = (fill: string, border: string): string =>
      `(({ ${fill}, ${border} }) => [${fill}, ${border}])(getComputedStyle(node))`
    // The stage omits messages that queue on a blocked link, so only the distinct colours are compared.
    const messageColours = async (): Promise<unknown> =>
      page.evaluate(
        `[...new Set([...document.querySelectorAll('.packet rect')].map((node) => getComputedStyle(node).fill))]`,
      )
    for (const chapter of ['confirmed', 'truncated']) {
      await page.click(`.chapters [data-chapter=${chapter}]`)
      await waitFor(page, `.narration[data-chapter=${chapter}]`)
      const stage = {
        entries: await readAll(page, '.entry rect, .key rect', paint('fill', 'stroke')),
        messages: await messageColours(),
        legend: await readAll(page, '.key .note'),
        statuses: await readAll(page, '.server-status'),
        faults: await readAll(page, '[data-server="1"] + .menu b'),
      }
      for (const values of Object.values(stage)) expect(values).not.toHaveLength(0)
      await page.click(control('details'))
      await waitFor(page, '.details')
      expect({
        entries: await readAll(page, '.entry, .key', paint('backgroundColor', 'borderRightColor')),
        messages: await messageColours(),
        legend: await readAll(page, '.legend span', 'node.textContent.trim()'),
        statuses: await readAll(page, '.logs .server-status'),
        faults: await readAll(page, '.controls fieldset + p button'),
      }).toEqual(stage)
      await page.click(control('details'))
    }
  })

  it('explain the label of a snapshot once a log has one, clear of the other keys', async () => {
    const page = await openPaused('snap', PHONE)
    expect(await readAll(page, '.snapshot-key')).toEqual([])
    await page.press('End')
    await waitFor(page, '.snapshot-key')
    expect(await readAll(page, '.entry')).toContain('≤1:4')
    const notes = [expect.stringContaining('≤1:4')]
    expect(await readAll(page, '.snapshot-key')).toEqual(notes)
    const { left } = await boxOf(page, '.snapshot-key')
    for (const key of ['.key.committed', '.key.known']) expect(left).toBeGreaterThan((await boxOf(page, key)).right)
    await page.click(control('details'))
    await expectAll(page, '.legend .snapshot-key').toEqual(notes)
  })

  it('show the newest entries of long logs, and clip nothing, at any width', { tags: 'full' }, async () => {
    const page = await openExplainer(`${PAGE}#scenario=lost-writes&at=99999`)
    const entries = await readAll(page, '.entry')
    expect(entries).toContain('2:51')
    await page.click(control('details'))
    await page.evaluate(`document.querySelectorAll('.details details').forEach((each) => { each.open = true })`)
    await waitFor(page, '.details details[open] > :not(summary)')
    for (const width of [320, 390, 768, 1024, 1440]) {
      await page.show('light', width)
      expect(await readAll(page, '.entry', 'node.checkVisibility() && node.firstChild.data')).toEqual(entries)
      expect(await Pages.clippedElements(page)).toEqual([])
    }
    // Confirm that the check can fail, by making the table too wide.
    await page.evaluate(`document.querySelector('.logs table').style.width = '200vw'`)
    expect(await Pages.clippedElements(page)).not.toHaveLength(0)
  })

  it('deliver or drop a message when it is dragged', { tags: 'full' }, async () => {
    // Without motion, a message is not in a transition while its position is measured.
    const page = await openPaused(opening.id, { ...DESKTOP, reducedMotion: 'reduce' })
    const middleOf = async (selector: string): Promise<Point> => Pages.middleOf(await boxOf(page, selector))
    await page.click(control('details'))
    await page.press('ArrowRight')
    await page.press('ArrowRight')
    await expectAll(page, '.message.packet title').toEqual(
      [mentioning(3, 1), mentioning(3, 2)].map((text): unknown => expect.stringMatching(text)),
    )
    await page.drag(await middleOf('.message.packet'), await middleOf('.server'))
    await expectAll(page, '.event-log li span').toContainEqual(
      describeCommand({ kind: 'arrive', from: 3, to: 1, port: 'quorum' }, undefined),
    )
    await page.drag(await middleOf('.message.packet'), { x: 5, y: 80 })
    await expectAll(page, '.event-log li span').toContainEqual(
      describeCommand({ kind: 'reset', first: 3, second: 2 }, undefined),
    )
  })
})

describe.each([...inFullRun(['light', [DESKTOP, PHONE]]), ['dark', [PHONE, ...inFullRun(DESKTOP)]]] as const)(
  'the %s colour scheme',
  (colorScheme, screens) => {
    it.each(screens)('is accessible and fits a width of $viewport.width', async (screen) => {
      // Without motion, no fade is in progress while the contrast is measured.
      const page = await openPaused('change-of-leader', { ...screen, colorScheme, reducedMotion: 'reduce' })
      const check = async (name: string): Promise<void> => {
        await Pages.saveScreenshot(page, `${name}-${colorScheme}-${screen.viewport.width}`)
        expect(await Pages.accessibilityViolations(page)).toEqual([])
        expect(await Pages.clippedElements(page)).toEqual([])
        expect(await readAll(page, 'html', '[node.scrollWidth, node.scrollHeight]')).toEqual([
          Object.values(screen.viewport),
        ])
      }
      for (const chapter of FAILOVER_CHAPTERS) {
        await page.click(`.chapters [data-chapter=${chapter}]`)
        await waitFor(page, `.narration[data-chapter=${chapter}]`)
        await check(chapter)
        // The slider's thumb is below the middle of the chapter's name.
        const { left, right } = await boxOf(page, '.timeline input')
        const place = Number(await readAll(page, '.timeline input', 'node.value'))
        const thumbX = left + THUMB_PIXELS / 2 + place * (right - left - THUMB_PIXELS)
        expect(Math.abs(thumbX - Pages.middleOf(await boxOf(page, '.chapters [aria-current]')).x)).toBeLessThan(1)
      }
      const isSmall = `node.checkVisibility() && Math.min(...${BOX}.slice(2)) < ${MIN_TARGET_PIXELS}`
      expect(await readAll(page, 'button, input, select', isSmall)).not.toContain(true)
      await page.click(control('scenarios'))
      await check('scenarios')
      await page.click('details:has([data-open=bug-ZK-4643]) > summary')
      await page.click('[data-open=bug-ZK-4643]')
      await page.click('.chapters [data-chapter=outcome]')
      await check('bug')
      await page.click(control('details'))
      await page.evaluate(`document.querySelectorAll('details').forEach((each) => { each.open = true })`)
      await waitFor(page, '.details details[open] > :not(summary)')
      await check('details')
      // Confirm that the check can fail, by lowering a heading's contrast.
      await page.evaluate(`document.querySelector('.details h2').style.color = 'var(--rule)'`)
      expect(await Pages.accessibilityViolations(page)).toHaveLength(1)
    })
  },
)
