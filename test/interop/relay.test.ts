/** Tests the TCP relay. Data sent during a pause must arrive in order, even if it exceeds the relay's buffer. */
import { createServer, connect, Socket } from 'node:net'
import { once } from 'node:events'
import { expect, it, onTestFinished, vi } from 'vitest'
import { openRelay } from '../../oracle/runners/tap/relay.js'
import { freePort } from '../support/ports.js'
import { untilTrue } from '../support/wait.js'

const CHUNK = 1 << 20
const CHUNKS = 48
/** The relay's buffer limit, in chunks. */
const MAX_BUFFERED_CHUNKS = 16

it('delivers all data in order after a pause that fills the buffer', async () => {
  let [recorded, received] = [0, 0]
  const firstBytes: number[] = []
  const server = createServer((socket) =>
    socket.on('data', (chunk) => {
      // The first byte of each chunk is its index.
      for (let at = -received % CHUNK; at < chunk.length; at += CHUNK) if (at >= 0) firstBytes.push(chunk[at] ?? 0)
      received += chunk.length
    }),
  ).listen(0, '127.0.0.1')
  await once(server, 'listening')
  const address = server.address()
  const target = { host: '127.0.0.1', port: typeof address === 'object' ? (address?.port ?? 0) : 0 }
  const port = await freePort()
  const recordData = (_: unknown, bytes: Uint8Array): void => void (recorded += bytes.length)
  const relay = await openRelay({
    host: '127.0.0.1',
    port,
    target,
    open: () => ({ recordData, recordClose: () => undefined }),
  })
  const client = connect(port, '127.0.0.1')
  onTestFinished(() => {
    client.destroy()
    relay.close()
    server.close()
  })
  await once(client, 'connect')
  relay.setFault({ kind: 'hold' })
  for (let index = 0; index < CHUNKS; index += 1) client.write(new Uint8Array(CHUNK).fill(index))
  await untilTrue('the relay buffer is full', () => recorded > MAX_BUFFERED_CHUNKS * CHUNK)
  expect(received).toBe(0)
  relay.setFault(undefined)
  await untilTrue('all data has arrived', () => received === CHUNKS * CHUNK)
  expect(firstBytes).toEqual(Array.from({ length: CHUNKS }, (_, index) => index))
})

/** Sends `text` through a relay whose target is not listening. Resolves after the first refused connection. */
const callAbsentTarget = async (retryMs: number, text: string) => {
  const [host, port, targetPort] = ['127.0.0.1', await freePort(), await freePort()]
  const open = () => ({ recordData: () => undefined, recordClose: () => undefined })
  const relay = await openRelay({ host, port, target: { host, port: targetPort }, retryMs, open })
  const caller = connect(port, host)
    .on('error', () => undefined)
    .resume()
  const connecting = vi.spyOn(Socket.prototype, 'connect')
  onTestFinished(() => {
    connecting.mockRestore()
    caller.destroy()
    relay.close()
  })
  caller.write(text)
  await untilTrue('the target refuses the connection', () =>
    connecting.mock.contexts.some((each) => each instanceof Socket && each.destroyed),
  )
  return { caller, targetPort }
}

const HOUR_MS = 3_600_000

it('retries until the target starts listening, then delivers the buffered bytes', async () => {
  const { caller, targetPort } = await callAbsentTarget(HOUR_MS, 'hello')
  const echo = createServer((socket) => socket.on('error', () => undefined).pipe(socket)).listen(
    targetPort,
    '127.0.0.1',
  )
  onTestFinished(() => void echo.close())
  expect(String(await once(caller, 'data'))).toBe('hello')
})

it('closes the connection if the target never listens', async () => {
  const { caller } = await callAbsentTarget(200, 'hello')
  await untilTrue('the caller is closed', () => caller.closed)
})

it('stops retrying when the caller disconnects', async () => {
  const { caller } = await callAbsentTarget(HOUR_MS, 'hello')
  caller.end()
  await untilTrue('the caller is closed', () => caller.closed)
})
