/**
 * A backup that comes back while all servers run: they agree on every difference, whoever writes meanwhile, and what was restored
 * survives them.
 */
import { createHash } from 'node:crypto'
import { gzipSync } from 'node:zlib'
import { describe, expect, it } from 'vitest'
import type { Client } from '../support/client.js'
import { connect } from '../support/client.js'
import { expectNoMismatch } from '../support/digests.js'
import type { Ensemble } from '../support/ensemble.js'
import { makeEnsemble } from '../support/ensemble.js'
import { withHttp } from '../support/http.js'
import type { Kind } from '../support/server-process.js'
import type { Tree } from '../support/trees.js'
import { expectEqualTrees, treeOf } from '../support/trees.js'
import { untilTrue } from '../support/wait.js'
import { startWriting } from '../support/writer.js'

const settings = {
  'DigestAuthenticationProvider.superDigest': `super:${createHash('sha1').update('super:secret').digest('base64')}`,
  'admin.rateLimiterIntervalInMS': 0,
}

const AUTHORIZATION = { Authorization: 'digest super:secret' }
const LIMIT_MS = 60_000

const ask = async (
  port: number,
  command: string,
  body?: Uint8Array<ArrayBuffer>,
  headers: Readonly<Record<string, string>> = AUTHORIZATION,
): Promise<{ readonly status: number; readonly bytes: Uint8Array<ArrayBuffer>; readonly text: string }> => {
  const response = await fetch(`http://127.0.0.1:${port}/commands/${command}`, {
    headers,
    signal: AbortSignal.timeout(LIMIT_MS),
    ...(body && { method: 'POST', body }),
  })
  const bytes = new Uint8Array(await response.arrayBuffer())
  return { status: response.status, bytes, text: new TextDecoder().decode(bytes) }
}

/** Without what a restore does not bring back: zxids, times and versions. */
const contentOf = (tree: Tree): Readonly<Record<string, unknown>> =>
  Object.fromEntries(
    [...tree].flatMap(([path, node]) => {
      const { data }: { readonly data?: unknown } = JSON.parse(node) ?? {}
      return path.startsWith('/live/') ? [] : [[path, data]]
    }),
  )

const start = async (kinds: readonly Kind[]) => {
  const ensemble = await makeEnsemble({ kinds, settings })
  const ports = await withHttp(ensemble.servers)
  await ensemble.start()
  return { ensemble, portOf: (id: number) => ports.get(ensemble.server(id))?.admin ?? 0 }
}

const PIPELINED = 5

/**
 * What another client writes while `restoring` goes on: it is served meanwhile, and once it is answered. The restore takes away what
 * was there when it compared; of what came later nothing is lost.
 */
const writingMeanwhile = async <A>(client: Client, restoring: () => Promise<A>) => {
  const writer = startWriting(client, '/live', PIPELINED)
  const count = (): number => writer.acknowledged().length
  const more = (than: number): Promise<void> => untilTrue('more is acknowledged', () => count() > than)
  await more(0)
  const atRequest = count()
  const answer = await restoring()
  const atAnswer = count()
  await more(atAnswer + PIPELINED)
  await writer.stop()
  const paths = writer.acknowledged()
  const expectNothingLost = (tree: Tree): void => {
    const kept = paths.findIndex((path) => tree.has(path))
    expect(kept).toBeGreaterThan(0)
    expect(kept).toBeLessThanOrEqual(atAnswer + PIPELINED)
    expect(paths.slice(kept).filter((path) => !tree.has(path))).toEqual([])
  }
  return { answer, meanwhile: atAnswer - atRequest, expectNothingLost }
}

/** One of ours that follows. */
const followerOf = async (ensemble: Ensemble): Promise<number> => {
  const leader = await ensemble.leader()
  return ensemble.servers.find(({ id, kind }) => id !== leader.id && kind === 'zab')?.id ?? 0
}

const mixtures: readonly (readonly [string, readonly Kind[]])[] = [
  ['ours', ['zab', 'zab', 'zab']],
  ['both', ['zab', 'apache', 'zab']],
]

describe.each(mixtures)('a running ensemble: %s', (_, kinds) => {
  it('has the nodes of a backup again, on all servers, while another client writes', async () => {
    const { ensemble, portOf } = await start(kinds)
    const client = await connect(ensemble.connectString)
    for (const path of ['/live', '/app', '/app/queue', '/app/deep', '/app/deep/er'])
      await client.create(path, 'as it was')
    await client.create('/app/queue/job-', '', 'PERSISTENT_SEQUENTIAL')
    await client.create('/app/alive', 'not for long', 'EPHEMERAL')
    await ensemble.level()
    const follower = await followerOf(ensemble)
    const before = await treeOf(ensemble.server(follower))
    const file = await ask(portOf(follower), 'snapshot')
    expect(file.status).toBe(200)

    await client.setData('/app', 'changed')
    await client.remove('/app/deep/er')
    await client.remove('/app/deep')
    for (const path of ['/new', '/new/a', '/new/a/b', '/app/queue/more']) await client.create(path, 'too much')
    const other = await connect(ensemble.connectString)
    const restored = await writingMeanwhile(other, () => ask(portOf(follower), 'restore', file.bytes))
    const { status, text } = restored.answer
    expect([status, text]).toEqual([200, expect.stringMatching(/"last_zxid" : \d+,/)])

    await ensemble.level()
    const after = await expectEqualTrees(ensemble)
    expect(contentOf(after)).toEqual(contentOf(before))
    restored.expectNothingLost(after)
    await expectNoMismatch(ensemble)

    await ensemble.killAll()
    await ensemble.start()
    // Apache's followers tell of a new epoch once something is written in it.
    await (await connect(ensemble.connectString)).create('/live/after')
    await ensemble.level()
    expect({ ...contentOf(await expectEqualTrees(ensemble)), '/app/alive': '' }).toEqual({
      ...contentOf(before),
      '/app/alive': '',
    })
  })
})

it('a backup of many transactions comes back, compressed too, and others are served meanwhile', async () => {
  const { ensemble, portOf } = await start(['zab', 'zab', 'zab'])
  const client = await connect(ensemble.connectString)
  const data = 'x'.repeat(50_000)
  for (const path of ['/live', '/large']) await client.create(path)
  await Promise.all(Array.from({ length: 100 }, (_, index) => client.create(`/large/${index}`, `${index}${data}`)))
  const follower = await followerOf(ensemble)
  await ensemble.level()
  const before = await treeOf(ensemble.server(follower))
  const file = await ask(portOf(follower), 'snapshot')
  await Promise.all(Array.from({ length: 100 }, (_, index) => client.remove(`/large/${index}`)))
  await client.remove('/large')

  const packed = new Uint8Array(gzipSync(file.bytes))
  const restored = await writingMeanwhile(client, () => ask(portOf(follower), 'restore', packed))
  expect(restored.answer.status).toBe(200)
  // It takes a transaction for each megabyte, and others come in between.
  expect(restored.meanwhile).toBeGreaterThan(5)
  await ensemble.level()
  const after = await expectEqualTrees(ensemble)
  expect(contentOf(after)).toEqual(contentOf(before))
  restored.expectNothingLost(after)
})

it('nothing is restored for strangers, nor from what is no backup', async () => {
  const { ensemble, portOf } = await start(['zab'])
  const port = portOf(1)
  const client = await connect(ensemble.connectString)
  await client.create('/a')
  const file = (await ask(port, 'snapshot')).bytes
  await client.create('/b')
  const damaged = Uint8Array.from(file)
  damaged[100] = (damaged[100] ?? 0) ^ 1
  const statusOf = async (body?: Uint8Array<ArrayBuffer>, headers?: Readonly<Record<string, string>>) =>
    (await ask(port, 'restore', body, headers)).status
  expect(await statusOf(file, {})).toBe(401)
  expect(await statusOf(file, { Authorization: 'digest super:wrong' })).toBe(403)
  expect(await statusOf(new TextEncoder().encode('no snapshot at all'))).toBe(400)
  expect(await statusOf(file.slice(0, -1))).toBe(400)
  expect(await statusOf(damaged)).toBe(400)
  expect(await statusOf(new Uint8Array(0))).toBe(411)
  expect(await statusOf()).toBe(405)
  expect(await client.exists('/b')).toBe(true)
  expect(await statusOf(file)).toBe(200)
  expect(await client.exists('/b')).toBe(false)
})
