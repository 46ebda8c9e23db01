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
