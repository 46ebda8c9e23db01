/** Injects the results in which the system calls of macOS differ from those of Linux. */
import { once } from 'node:events'
import { createServer, Server, Socket } from 'node:net'
import { afterEach, expect, it, onTestFinished, vi } from 'vitest'
import { acquireLock } from '../../src/storage/node/lock.js'
import { isPortFree } from '../../src/launcher/node/ports.js'
import { temporaryDirectory } from '../support/ensemble.js'
import { freePort } from '../support/ports.js'

afterEach(() => void vi.restoreAllMocks())

it('takes a released lock although connecting to its file fails with ENOTSOCK', async () => {
  const directory = temporaryDirectory()
  await (await acquireLock(directory)).release()
  const connect = vi.spyOn(Socket.prototype, 'connect').mockImplementationOnce(function (this: Socket) {
    return this.destroy(Object.assign(new Error('not a socket'), { code: 'ENOTSOCK' }))
  })
  const lock = await acquireLock(directory)
  onTestFinished(lock.release)
  expect(connect).toHaveBeenCalledOnce()
  await expect(acquireLock(directory)).rejects.toMatchObject({ error: { kind: 'Locked' } })
})

it('treats a port that accepts connections as busy although listening on it succeeds', async () => {
  const port = await freePort()
  const other = createServer().listen(port, '127.0.0.1')
  onTestFinished(() => void other.close())
  await once(other, 'listening')
  vi.spyOn(Server.prototype, 'listen').mockImplementationOnce(function (this: Server, _options, listening) {
    return this.listen(0, '127.0.0.1', listening)
  })
  expect(await isPortFree(port)).toBe(false)
})
