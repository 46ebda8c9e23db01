/**
 * Checks that `zab server` and `zab start` keep running when their output is closed, blocked or on a full disk. Only
 * log lines may be lost.
 */
import { type ChildProcess, execFileSync, spawn } from 'node:child_process'
import { once } from 'node:events'
import { closeSync, constants, mkdirSync, openSync, writeFileSync, writeSync } from 'node:fs'
import { connect as dial } from 'node:net'
import { join } from 'node:path'
import { describe, expect, it, onTestFinished } from 'vitest'
import { EXIT } from '../../../tools/cli/exit-code.js'
import { fourLetter } from '../../../src/client/shell/four-letter.js'
import { plaintext } from '../../../src/transport/node/network.js'
import { connect } from '../../support/client.js'
import { makeEnsemble, temporaryDirectory } from '../../support/ensemble.js'
import { freePorts } from '../../support/ports.js'
import { ROOT } from '../../support/server-process.js'
import { until, untilTrue, within } from '../../support/wait.js'
import { eventLine, matchingLines } from '../../support/messages.js'

const ZAB = join(ROOT, 'dist/bundle/main.js')

type Streams = 'pipe' | number

const run = (
  args: readonly string[],
  output: Streams,
): { readonly child: ChildProcess; readonly code: Promise<unknown> } => {
  const child = spawn(process.execPath, [ZAB, ...args], {
    stdio: ['pipe', output, output],
    env: { ...process.env, ZAB_EXIT_ON_STDIN_END: '1' },
  })
  const code = once(child, 'exit').then(([exitCode]: unknown[]) => exitCode)
  onTestFinished(async () => {
    child.kill('SIGKILL')
    await code
  })
  return { child, code }
}

/** Configures a standalone server and returns its zoo.cfg and client port. */
const standalone = async (): Promise<{ readonly file: string; readonly port: number }> => {
  const ensemble = await makeEnsemble({ kinds: ['zab'] })
  const server = ensemble.server(1)
  return { file: join(server.directory, 'zoo.cfg'), port: server.clientPort }
}

const waitUntilServing = (port: number): Promise<void> =>
  untilTrue('the server is serving', async () => {
    const response = await fourLetter({ host: '127.0.0.1', port }, 'srvr', 2000, plaintext.dial)
    return response._tag === 'Right' && response.right.includes('Mode:')
  })

/** Sends invalid frames, each of which makes the server log a warning. */
const provokeWarnings = async (port: number, times: number): Promise<void> => {
  for (let index = 0; index < times; index += 1) {
    const socket = dial({ host: '127.0.0.1', port })
    socket.on('error', () => undefined)
    socket.write(Buffer.from([0xff, 0xff, 0xff, 0xff]))
    socket.resume()
    await once(socket, 'close')
  }
}

const expectWriteAndCleanExit = async (
  port: number,
  child: ChildProcess,
  code: Promise<unknown>,
  expectedCode = 0,
): Promise<void> => {
  await provokeWarnings(port, 20)
  const client = await connect(`127.0.0.1:${port}`)
  await client.create('/still-here')
  await client.close()
  expect(child.exitCode).toBeNull()
  child.kill('SIGTERM')
  expect(await within('the server to exit', code)).toBe(expectedCode)
}

/** Returns the write end of a full pipe whose read end stays open. */
const fullPipe = (): number => {
  const name = join(temporaryDirectory(), 'pipe')
  execFileSync('mkfifo', [name])
  const reader = openSync(name, constants.O_RDONLY | constants.O_NONBLOCK)
  onTestFinished(() => closeSync(reader))
  const pipe = openSync(name, constants.O_WRONLY | constants.O_NONBLOCK)
  const block = Buffer.alloc(4096)
  const hasRoom = (): boolean => {
    try {
      return writeSync(pipe, block) > 0
    } catch {
      return false
    }
  }
  while (hasRoom());
  return pipe
}

describe('zab server', () => {
  it('keeps serving when its output pipe is closed', async () => {
    const { file, port } = await standalone()
    const { child, code } = run(['server', file], 'pipe')
    await waitUntilServing(port)
    child.stdout?.destroy()
    child.stderr?.destroy()
    await expectWriteAndCleanExit(port, child, code)
  })

  it('keeps serving when its output pipe is full', async () => {
    const { file, port } = await standalone()
    const pipe = fullPipe()
    const { child, code } = run(['server', file], pipe)
    closeSync(pipe)
    await waitUntilServing(port)
    await expectWriteAndCleanExit(port, child, code)
  })

  it('keeps serving when its log is on a full disk', async () => {
    const { file, port } = await standalone()
    const full = openSync('/dev/full', 'w')
    const { child, code } = run(['server', file], full)
    closeSync(full)
    await waitUntilServing(port)
    await expectWriteAndCleanExit(port, child, code)
  })
})

describe('zab start', () => {
  const start = async (output: Streams) => {
    const [port = 0] = await freePorts(4)
    const { child, code } = run(
      ['start', '--servers', '1', '--data', temporaryDirectory(), '--port', `${port}`],
      output,
    )
    return { port, child, code }
  }

  it('keeps serving when its output pipe closes after one line, as with `| head -1`', async () => {
    const { port, child, code } = await start('pipe')
    await once(child.stdout ?? child, 'data')
    child.stdout?.destroy()
    child.stderr?.destroy()
    await waitUntilServing(port)
    await expectWriteAndCleanExit(port, child, code)
  })

  it('keeps serving when its output goes to a full disk, and reports the loss in its exit code', async () => {
    const full = openSync('/dev/full', 'w')
    const { port, child, code } = await start(full)
    closeSync(full)
    await waitUntilServing(port)
    await expectWriteAndCleanExit(port, child, code, EXIT.usage)
  })
})

describe('a server that cannot listen yet', () => {
  it('logs the problem once, waits, and exits on SIGTERM', async () => {
    const [quorum, election, client] = await freePorts(3)
    const directory = temporaryDirectory()
    mkdirSync(join(directory, 'data'))
    writeFileSync(join(directory, 'data', 'myid'), '1\n')
    const file = join(directory, 'zoo.cfg')
    const lines = [1, 2, 3].map((id) => `server.${id}=192.0.2.${id}:${quorum}:${election}`)
    writeFileSync(
      file,
      [
        ...lines,
        `dataDir=${join(directory, 'data')}`,
        `clientPort=${client}`,
        'initLimit=5',
        'syncLimit=5',
        'admin.enableServer=false',
      ].join('\n'),
    )
    const { child, code } = run(['server', file], 'pipe')
    let stderr = ''
    child.stderr?.on('data', (bytes: Buffer) => (stderr += bytes.toString()))
    await until('the server logs port.busy', () =>
      Promise.resolve(eventLine('port.busy', '192.0.2.1').exec(stderr)?.[0]),
    )
    child.kill('SIGTERM')
    expect(await within('the server to exit', code)).toBe(0)
    expect(matchingLines(stderr, /\[port\.\w+\]/)).toHaveLength(1)
  })
})
