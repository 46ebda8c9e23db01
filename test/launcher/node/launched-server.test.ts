/** Tests how a launched server starts, logs and exits. Shell scripts stand in for the server. */
import { expect, it, onTestFinished, vi } from 'vitest'
import type { LaunchOptions } from '../../../src/launcher/node/launched-server.js'
import { LaunchedServer } from '../../../src/launcher/node/launched-server.js'
import { temporaryDirectory } from '../../support/ensemble.js'
import { untilTrue } from '../../support/wait.js'

const start = (command: readonly string[], options: Partial<LaunchOptions> = {}): LaunchedServer => {
  const directory = temporaryDirectory()
  const location = { id: 1, directory, dataDirectory: directory, client: { host: '127.0.0.1', port: 0 } }
  const server = new LaunchedServer(location, { command: () => command, ...options })
  onTestFinished(() => server.kill())
  server.start()
  return server
}

const untilLogged = (server: LaunchedServer, text: string): Promise<void> =>
  untilTrue(`the log contains ${text}`, () => server.log().includes(text))

it('reports the exit code, and appends to the log after a restart', async () => {
  const server = start(['sh', '-c', 'echo out; echo error >&2; exit 3'])
  expect(await server.ended).toBe(3)
  server.start()
  expect(await server.ended).toBe(3)
  expect(server.lastLogLines(3)).toEqual(['error', 'out', 'error'])
})

it.each(['JAVA_TOOL_OPTIONS', 'JDK_JAVA_OPTIONS', '_JAVA_OPTIONS'])(
  'passes %s only to other programs',
  async (name) => {
    vi.stubEnv(name, '7')
    onTestFinished(() => void vi.unstubAllEnvs())
    expect(await start([process.execPath, '-e', `process.exit(process.env.${name})`]).ended).toBe(0)
    expect(await start(['sh', '-c', `exit $${name}`]).ended).toBe(7)
  },
)

it('reports a program that does not exist', async () => {
  const server = start(['/nowhere/server'])
  expect(await server.ended).toMatchObject({ code: 'ENOENT' })
  expect(server.isRunning()).toBe(false)
})

it('kills a server that ignores SIGTERM after the time limit', async () => {
  const server = start(['sh', '-c', 'trap "" TERM; echo ready; read line'])
  await untilLogged(server, 'ready')
  await server.terminate(50)
  expect([await server.ended, server.isRunning()]).toEqual(['SIGKILL', false])
})

it('signals a server behind a wrapper command', async () => {
  const server = start(['sh', '-c', 'trap : TERM; sh -c "echo ready; read line"; exit $?'])
  await untilLogged(server, 'ready')
  server.signal('SIGTERM')
  // A shell reports 128 plus the number of the signal that ended its child.
  expect(await server.ended).toBe(128 + 15)
})

it('logs for a server that may not write files', async () => {
  const server = start(['sh', '-c', 'ulimit -f 0; echo full'], { logWriter: 'Parent' })
  expect(await server.ended).toBe(0)
  await untilLogged(server, 'full')
})
