/**
 * Sends SIGTERM to the leader under load. The other servers must elect a new leader without losing acknowledged writes,
 * and the old leader must be able to rejoin. The test prints the downtime but does not check it, because it depends on
 * the machine.
 */
import { expect, it } from 'vitest'
import type { Exit } from '../../src/launcher/node/launched-server.js'
import { writeUntil } from '../../tools/bench/probe.js'
import { connect } from '../support/client.js'
import { makeEnsemble } from '../support/ensemble.js'
import { WAIT_TIMEOUT_MS, untilTrue } from '../support/wait.js'
import { startWriting } from '../support/writer.js'

it('hands over leadership on SIGTERM without losing acknowledged writes', async () => {
  const ensemble = await makeEnsemble()
  await ensemble.start()
  const leader = await ensemble.leader()
  const client = await connect(ensemble.connectString)
  await client.create('/load')
  const writer = startWriting(client, '/load', 16)
  await untilTrue('the first writes are acknowledged', () => writer.acknowledged().length > 200)

  const survivors = ensemble.servers.filter((server) => server !== leader)
  let last: { readonly epoch: number; readonly atMs: number } | undefined
  let stopped: Promise<Exit> | undefined
  const first = await writeUntil(
    survivors.map(({ clientPort }) => ({ host: '127.0.0.1', port: clientPort })),
    ({ atMs, zxid }) => {
      if (last !== undefined && zxid.epoch > last.epoch) return true
      last = { epoch: zxid.epoch, atMs }
      stopped ??= leader.stop()
      return false
    },
    WAIT_TIMEOUT_MS,
    new AbortController().signal,
  )
  expect(await stopped).toBe(0)
  process.stdout.write(`no writes for ${Math.round(first.atMs - (last?.atMs ?? 0))} ms while the leader handed over\n`)

  const before = writer.acknowledged().length
  await untilTrue('the client writes again', () => writer.acknowledged().length > before)
  await writer.stop()
  const existing = new Set((await client.children('/load')).map((name) => `/load/${name}`))
  expect(writer.acknowledged().filter((path) => !existing.has(path))).toEqual([])
  leader.start()
  await ensemble.waitUntilServing()
  await ensemble.waitForSync()
})
