/** Tests that server processes always exit, even if they ignore SIGTERM or their parent is killed. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { connect, createServer } from 'node:net'
import { createInterface } from 'node:readline'
import { fileURLToPath } from 'node:url'
import * as t from 'io-ts'
import { beforeEach, describe, expect, it } from 'vitest'
import { startChild } from '../../../../tools/local/child.js'
import { jsonOf } from '../../../support/json.js'
import { temporaryDirectory } from '../../../support/ensemble.js'
import { numbersIn } from '../../../support/messages.js'

/** One line of the output of `zab start --json`. */
const outputLine = t.intersection([t.type({ event: t.string }), t.partial({ connectString: t.string })])

let dataDir: string

beforeEach(() => {
  dataDir = temporaryDirectory()
})

const start = (program: string) =>
  startChild({ id: 1, directory: dataDir, client: { host: '127.0.0.1', port: 1 }, statusPage: undefined, zooCfg: '' }, [
    '--input-type=module',
    '-e',
    program,
  ])

describe('a server process', () => {
  it('is killed after the time limit if it ignores SIGTERM', async () => {
    // The child connects to this listener after it has installed its signal handler.
    const listener = createServer((socket) => socket.on('error', () => undefined)).listen(0, '127.0.0.1')
    await once(listener, 'listening')
    const address = listener.address()
    const port = typeof address === 'object' && address !== null ? address.port : 0
    const called = once(listener, 'connection')
    const child = start(
      `process.on('SIGTERM', () => undefined); (await import('node:net')).connect(${port}, '127.0.0.1')`,
    )
    await called
    await child.stop(50)
    expect(await child.ended).toContain('SIGKILL')
    expect(child.isRunning()).toBe(false)
    listener.close()
  })

  it('reports its exit code', async () => {
    expect(numbersIn(await start('process.exit(3)').ended)).toEqual([3])
  })

  it('does not outlive a parent that is killed', async () => {
    const script = fileURLToPath(new URL('parent.ts', import.meta.url))
    const parent = spawn(process.execPath, ['--import', 'tsx', script, dataDir], {
      stdio: ['ignore', 'pipe', 'inherit'],
    })
    const connectString = await new Promise<string>((resolve) => {
      createInterface({ input: parent.stdout }).on('line', (line) => {
        const { event, connectString } = jsonOf(outputLine, line)
        if (event === 'serving') resolve(connectString ?? '')
      })
    })
    const socket = connect({ host: '127.0.0.1', port: Number(connectString.split(':')[1]) })
    await new Promise((resolve) => socket.once('connect', resolve))
    const closed = new Promise((resolve) => socket.once('close', resolve))
    socket.on('error', () => undefined).resume()
    parent.kill('SIGKILL')
    await closed
  })
})
