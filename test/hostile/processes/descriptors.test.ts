/** Checks that a server survives running out of file descriptors and serves again once some are free. */
import { execFileSync } from 'node:child_process'
import { readdirSync } from 'node:fs'
import { once } from 'node:events'
import { connect as dial, type Socket } from 'node:net'
import { expect, it } from 'vitest'
import { connect } from '../../support/client.js'
import { makeEnsemble } from '../../support/ensemble.js'
import { untilTrue } from '../../support/wait.js'
import { portsOf } from './support/ports.js'

/** An idle server has about 30 open file descriptors. */
const DESCRIPTORS = 48

const CONNECTIONS = 2 * DESCRIPTORS

it('recovers after connections to all ports exhaust its file descriptors', async () => {
  const ensemble = await makeEnsemble({ settings: { maxClientCnxns: 0 } })
  await ensemble.start()
  // Lower the limit after startup, because loading modules opens many files at once.
  for (const { pid } of ensemble.servers) execFileSync('prlimit', ['--pid', `${pid}`, `--nofile=${DESCRIPTORS}`])
  const sockets: Socket[] = []
  for (const server of ensemble.servers) {
    const { quorum, election } = portsOf(server)
    for (const port of [server.clientPort, quorum.port, election.port])
      for (let index = 0; index < CONNECTIONS; index += 1) {
        const socket = dial({ host: '127.0.0.1', port }).on('error', () => undefined)
        sockets.push(socket)
        await Promise.race([once(socket, 'connect'), once(socket, 'close')]).catch(() => undefined)
      }
    // The kernel completes a connection before the server accepts it.
    await untilTrue(
      `server ${server.id} has exhausted its file descriptors`,
      () => readdirSync(`/proc/${server.pid}/fd`).length >= DESCRIPTORS - 1,
    )
  }
  expect(ensemble.running()).toHaveLength(3)
  for (const socket of sockets) socket.destroy()
  await untilTrue('a client writes', async () => {
    const client = await connect(ensemble.connectString)
    await client.create('/after')
    return true
  })
  expect(await ensemble.stopAll()).toEqual([0, 0, 0])
})

it('delays a write that needs a new file until a file descriptor is free', { tags: 'full' }, async () => {
  // The server starts a new log after every few transactions.
  const ensemble = await makeEnsemble({ kinds: ['zab'], settings: { snapCount: 4, maxSessionTimeout: 60_000 } })
  await ensemble.start()
  const server = ensemble.server(1)
  const client = await connect(ensemble.connectString, { sessionTimeoutMs: 60_000 })
  const setSoftLimit = (count: number): unknown =>
    execFileSync('prlimit', ['--pid', `${server.pid}`, `--nofile=${count}:`])
  setSoftLimit(0)
  const paths = Array.from({ length: 20 }, (_, index) => `/${index}`)
  const writing = (async () => {
    for (const path of paths) await client.create(path)
  })()
  await untilTrue('the server reports the wait', () => /\[(disk\.stalled|storage\.failed)\]/.test(server.log()))
  setSoftLimit(DESCRIPTORS)
  await writing
  expect(await ensemble.stopAll()).toEqual([0])
})
