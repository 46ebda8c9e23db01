/** Tests the TCP relay. Data sent during a pause must arrive in order, even if it exceeds the relay's buffer. */
import { createServer, connect } from 'node:net'
import { once } from 'node:events'
import { expect, it, onTestFinished } from 'vitest'
import { openRelay } from '../../oracle/runners/peer/relay.js'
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
    socket.on('data', (chunk: Buffer) => {
      // The first byte of each chunk is its index.
      for (let at = -received % CHUNK; at < chunk.length; at += CHUNK) if (at >= 0) firstBytes.push(chunk[at] ?? 0)
      received += chunk.length
    }),
  ).listen(0, '127.0.0.1')
  await once(server, 'listening')
  const address = server.address()
  const target = { host: '127.0.0.1', port: typeof address === 'object' ? (address?.port ?? 0) : 0 }
  const port = await freePort()
  const record = (_: unknown, bytes: Uint8Array): void => void (recorded += bytes.length)
  const relay = await openRelay({
    host: '127.0.0.1',
    port,
    target,
    open: () => record,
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

it('closes the connection if the target is not listening', async () => {
  const [host, port, targetPort] = ['127.0.0.1', await freePort(), await freePort()]
  const relay = await openRelay({ host, port, target: { host, port: targetPort }, open: () => () => undefined })
  onTestFinished(relay.close)
  const caller = connect(port, host)
    .on('error', () => undefined)
    .resume()
  await untilTrue('the caller is closed', () => caller.closed)
})
