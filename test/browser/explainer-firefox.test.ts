/** Performs the explainer's first task in Firefox. All other tests of the explainer use Chromium. */
import { pathToFileURL } from 'node:url'
import { expect, it } from 'vitest'
import { buildExplainer } from '../../tools/explainer/load-page.js'
import { opening } from '../../tools/explainer/run/failover.js'
import { temporaryDirectory } from '../support/ensemble.js'
import { openInFirefox } from '../support/firefox.js'
import { expectAll, readAll, waitFor, waitForAddress } from './explainer-page.js'

it('shows the election after the reader crashes the leader, and the same step after a reload', async () => {
  const { href } = pathToFileURL(buildExplainer(temporaryDirectory()))
  const page = await openInFirefox(`${href}#scenario=${opening.id}&at=0&play&speed=8`)
  const click = (selector: string): Promise<void> => waitFor(page, selector).then(() => page.click(selector))
  await waitFor(page, '.write.acknowledged')
  await click('[data-server="3"]')
  await click('.menu:popover-open [data-command=crash]')
  await waitFor(page, '.chapters [data-chapter=committed][aria-disabled=false]')
  await click('.chapters [data-chapter=committed]')
  await waitFor(page, '.narration[data-chapter=committed]')
  expect(await readAll(page, '.node.down .name')).toEqual(['3'])
  expect(await readAll(page, '.node.leader')).toHaveLength(1)

  const caption = await readAll(page, '.narration h2')
  expect(await waitForAddress(page)).toContain('run=')
  await page.reload()
  await expectAll(page, '.narration h2').toEqual(caption)
  expect(page.problems).toEqual([])
})
