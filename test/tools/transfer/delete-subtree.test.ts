/** Tests that the deletion of a subtree keeps each request within the limits of a server. */
import { expect, it } from 'vitest'
import { createEnsemble } from '../../../simulation/testing/index.js'
import { deleteSubtree } from '../../../tools/transfer/subtree.js'

/** Twelve paths with this name exceed `jute.maxbuffer`, although they have far fewer characters than it has bytes. */
const LONG = '€'.repeat(30_000)

it.each([
  ['long names', '/app', LONG, 1000, 2],
  ['a long chroot', `/${LONG}`, '', 1000, 2],
  ['a small batch size', '/app', '', 5, 3],
])('deletes a subtree with %s in several requests', async (_, chroot, suffix, maxNodes, requests) => {
  const ensemble = createEnsemble({ servers: 1 })
  await ensemble.run(async () => {
    const client = ensemble.client({ chroot })
    await client.mkdirp('/a')
    for (let index = 0; index < 12; index++) await client.create(`/a/${index}${suffix}`)
    const before = (await client.set('/', '')).mzxid
    expect(await deleteSubtree(client, '/a', { maxNodes, chroot }, {})).toBe(13)
    expect(await client.exists('/')).toMatchObject({ childCount: 0, pzxid: before + BigInt(requests) })
  })
})
