/** Tests that a server has its ports for as long as it uses its files, and what those ports do while it loads. */
import { once } from 'node:events'
import { readdirSync } from 'node:fs'
import { left } from 'fp-ts/lib/Either.js'
import { describe, expect, it, onTestFinished } from 'vitest'
import { exitCode } from '../../src/configuration/limits.js'
import type { StartConfiguration } from '../../src/configuration/start-configuration.js'
import { ZERO } from '../../src/core/zxid.js'
import type { Host } from '../../src/host/host.js'
import { silentLog } from '../../src/host/runtime/log.js'
import type { Socket } from '../../src/host/socket.js'
import { nodeHost } from '../../src/shell/node/host.js'
import { startServer } from '../../src/shell/running-server.js'
import { encodeHandshake, encodeNotification } from '../../src/wire/election.js'
import { findRunning } from '../../src/operator/restore/old-servers.js'
import { value } from '../support/decoded.js'
import { temporaryDirectory } from '../support/ensemble.js'
import { hostLimits, NEVER_MS } from '../support/limits.js'
import { closed, frame, listenOnLoopback, Mailbox, open } from '../transport/support.js'
import { configurationIn, withObserver } from './support.js'

/** All its fields are zero, which asks for a new session. */
const SESSION_REQUEST = frame(new Uint8Array(28))

const VOTE = Buffer.concat([
  encodeHandshake({ id: 9, addresses: ['127.0.0.1:1'] }),
  encodeNotification(
    { state: 'LOOKING', round: 1n, configurationVersion: ZERO, vote: { leader: 1, peerEpoch: 0, zxid: ZERO } },
    '',
    {},
  ),
])

/** Returns a host that records its open ports, and that waits for the test before it takes or releases the lock. */
const pausingHost = () => {
  const bound = new Set<number>()
  const accepted = new Mailbox<Socket>()
  const paused = new Mailbox<() => void>()
  const pause = (): Promise<void> => new Promise((resume) => paused.put(resume))
  const host: Host = {
    ...nodeHost,
    limits: { ...hostLimits, pendingPerAddress: 2, intervalMs: NEVER_MS },
    listen: async (address, accept, failed) => {
      const recordAndAccept = (socket: Socket): void => {
        accept(socket)
        accepted.put(socket)
      }
      const listener = await nodeHost.listen(address, recordAndAccept, failed)
      bound.add(listener.port)
      return { ...listener, close: () => bound.delete(listener.port) && listener.close() }
    },
    lock: async (directories) => {
      const lock = await pause().then(() => nodeHost.lock(directories))
      return { ...lock, release: () => pause().then(lock.release) }
    },
  }
  return { accepted, bound, host, paused }
}

/** Starts a server, and pauses it when it begins to load. */
const loading = async (changes: Partial<StartConfiguration> = { ensemble: withObserver }) => {
  const { accepted, bound, host, paused } = pausingHost()
  const started = startServer(host, { ...configurationIn(temporaryDirectory()), ...changes }, silentLog)
  const finishLoading = await paused.next()
  const [client = 0, election = 0, quorum = 0] = [...bound].reverse()
  /** Stops the server. Returns the ports that it has just before it releases the lock, and afterwards. */
  const stop = async () => {
    finishLoading()
    const ended = value(await started).stop()
    const release = await paused.next()
    const before = [...bound]
    release()
    await ended
    return { before, after: [...bound] }
  }
  /** Connects, and waits until the bytes have arrived. `remote` is the server's end. */
  const send = async (port: number, bytes: string | Uint8Array) => {
    const socket = await open(port)
    const [response, remote] = [closed(socket), await accepted.next()]
    socket.write(bytes)
    await once(remote, 'readable')
    return { remote, response, socket }
  }
  return { client, election, quorum, finishLoading, send, stop }
}

it('exits before it touches its directory if a port is taken, and releases the other ports', async () => {
  const other = await listenOnLoopback(() => undefined)
  onTestFinished(other.close)
  const [{ bound, host }, directory] = [pausingHost(), temporaryDirectory()]
  const configuration = { ...configurationIn(directory), clientAddress: { host: '127.0.0.1', port: other.port } }
  expect(await startServer(host, configuration, silentLog)).toEqual(left(exitCode.cannotListen))
  expect([readdirSync(directory), [...bound]]).toEqual([[], []])
})

it('releases its ports if it cannot open its directory', async () => {
  const { bound, host } = pausingHost()
  expect(await startServer(host, configurationIn('/dev/null/data'), silentLog)).toEqual(left(exitCode.storage))
  expect([...bound]).toEqual([])
})

it('keeps its client port until its files are closed', async () => {
  const { client, stop } = await loading()
  expect(await stop()).toEqual({ before: [client], after: [] })
})

describe('a server that loads', () => {
  it('responds to four-letter words afterwards, and holds a bounded number of them', async () => {
    const { client, finishLoading, send, stop } = await loading()
    const sent = [await send(client, 'ruok'), await send(client, 'ruok'), await send(client, 'ruok')]
    expect(sent.map(({ remote }) => remote.bytesWritten)).toEqual([0, 0, 0])
    sent[2]?.socket.end()
    finishLoading()
    expect(await Promise.all(sent.map(({ response }) => response))).toEqual(['', 'imok', 'imok'])
    await stop()
  })

  it.each(['client', 'quorum'] as const)('closes a request on the %s port of an ensemble', async (port) => {
    const server = await loading()
    const { response } = await server.send(server[port], SESSION_REQUEST)
    expect(await response).toBe('')
    await server.stop()
  })

  it.for(['client', 'election'] as const)(
    'looks running to a restore on its %s port',
    { tags: 'gate' },
    async (name) => {
      const server = await loading()
      const voter = {
        id: 1,
        role: 'participant',
        host: '127.0.0.1',
        quorumPort: 0,
        electionPort: server[name],
      } as const
      // These connections reach the limit.
      await Promise.all([open(server[name]), open(server[name])])
      expect(await findRunning(nodeHost, [], [voter])).toContain(server[name])
      await server.stop()
    },
  )

  it('grants a session afterwards if it is standalone', async () => {
    const { client, finishLoading, send, stop } = await loading({ standalone: true })
    const { socket, response } = await send(client, SESSION_REQUEST)
    finishLoading()
    expect(await Promise.race([once(socket, 'data'), response])).not.toBe('')
    await stop()
  })

  it('holds an election link while its peer stays, but never reads the stale vote (ELEC-10)', async () => {
    const { election, finishLoading, send, stop } = await loading()
    const [gone, waiting] = [await send(election, VOTE), await send(election, VOTE)]
    gone.socket.end()
    expect([await gone.response, waiting.remote.destroyed]).toEqual(['', false])
    finishLoading()
    expect(await Promise.race([once(waiting.socket, 'data'), waiting.response])).toBe('')
    await stop()
  })
})
