/** Tests the web server of `zab explain`. */
import { isLeft, left } from 'fp-ts/lib/Either.js'
import { expect, it, onTestFinished } from 'vitest'
import { servePage } from '../../../tools/explainer/serve.js'

it('refuses a port that is in use', async () => {
  const first = await servePage('', 0)
  if (isLeft(first)) expect.fail(first.left)
  onTestFinished(() => void first.right.server.close())
  const { port } = new URL(first.right.url)
  expect(await servePage('', Number(port))).toEqual(left(expect.stringContaining(port)))
})

it('serves the page with any query, and nothing at another path', async () => {
  const served = await servePage('', 0)
  if (isLeft(served)) expect.fail(served.left)
  onTestFinished(() => void served.right.server.close())
  const statusOf = async (path: string): Promise<number> => (await fetch(served.right.url + path)).status
  expect(await Promise.all(['', '?from=chat', 'other', 'other?/'].map(statusOf))).toEqual([200, 200, 404, 404])
})
