/** Tests how a server process treats signals, defects and a hung disk. The test imitates the process around it. */
import { EventEmitter } from 'node:events'
import fs from 'node:fs'
import { syncBuiltinESMExports } from 'node:module'
import { join } from 'node:path'
import tty from 'node:tty'
import v8 from 'node:v8'
import { afterEach, expect, it, vi } from 'vitest'
import { exitCode, limits } from '../../../src/configuration/limits.js'
import { checkHealth } from '../../../src/shell/node/health-socket.js'
import { nodeHost } from '../../../src/shell/node/host.js'
import { runServer } from '../../../src/shell/node/lifecycle.js'
import { askLockOwner } from '../../../src/storage/node/lock.js'
import { temporaryDirectory } from '../../support/ensemble.js'
import { NEVER_MS } from '../../support/limits.js'
import { useFakeClock } from '../../transport/fake-socket.js'
import { Mailbox } from '../../transport/support.js'
import { configurationIn } from '../support.js'

afterEach(() => {
  vi.restoreAllMocks()
  vi.unstubAllEnvs()
  syncBuiltinESMExports()
})

/** Runs a standalone server. `inputs` emits the events of the process and of its stdin. */
const run = ({ hasTerminal = false, variables = {}, directory = temporaryDirectory() } = {}) => {
  const [inputs, events, exits] = [new EventEmitter(), new Mailbox<string>(), new Array<unknown>()]
  const unset = { NOTIFY_SOCKET: '', ZAB_EXIT_ON_STDIN_END: '', ZAB_LOG_LEVEL: '', ZAB_LOG_FORMAT: 'json' }
  for (const [name, value] of Object.entries({ ...unset, ...variables })) vi.stubEnv(name, value)
  for (const name of ['on', 'once'] as const)
    vi.spyOn(process, name).mockImplementation((event, listener) => inputs[name](event, listener) && process)
  vi.spyOn(process, 'stdin', 'get').mockReturnValue(Object.assign(inputs, { resume: vi.fn() }) as never)
  for (const name of ['exit', 'kill', 'abort'] as const)
    vi.spyOn(process, name).mockImplementation((...values: unknown[]) => exits.push([name, ...values]) as never)
  for (const stream of [process.stdout, process.stderr]) vi.spyOn(stream, 'on').mockReturnThis()
  vi.spyOn(tty, 'isatty').mockImplementation((descriptor) => hasTerminal && descriptor === 1)
  vi.spyOn(v8, 'setFlagsFromString').mockReturnValue()
  vi.spyOn(fs, 'writeSync').mockImplementation((_, line) => {
    events.put(String(JSON.parse(Buffer.from(line).toString()).event))
    return line.length
  })
  syncBuiltinESMExports()
  const health = join(directory, 'health')
  const ended = runServer({ ...configurationIn(directory), standalone: true }, health)
  const serving = async (): Promise<void> => {
    while ((await events.next()) !== 'election.leads');
    await new Promise(setImmediate)
  }
  return { directory, ended, events: events.waiting, exits, health, inputs, serving }
}

it.each([
  ['SIGINT', ['SIGHUP', 'SIGQUIT', 'SIGUSR1', 'SIGUSR2'], {}],
  ['SIGHUP', ['SIGQUIT'], { hasTerminal: true }],
  ['end', [], { variables: { ZAB_EXIT_ON_STDIN_END: '1' } }],
  ['error', [], { variables: { ZAB_EXIT_ON_STDIN_END: '1' } }],
])('stops at "%s" even while it starts, and ignores %j', async (input, ignored, options) => {
  const { ended, events, exits, inputs } = run(options)
  for (const each of [...ignored, input]) inputs.emit(each)
  expect(events).toEqual(['server.starts', ...ignored.map(() => 'signal.ignored'), 'server.stops'])
  expect([await ended, exits, events.includes('election.leads')]).toEqual([exitCode.stopped, [], false])
})

it('reports its readiness to systemd, through its lock and on its health socket, until SIGTERM', async () => {
  const PATH = temporaryDirectory()
  fs.writeFileSync(join(PATH, 'systemd-notify'), `#!/bin/sh\necho "$1" >> ${PATH}/sent\n`, { mode: 0o755 })
  const server = run({ variables: { NOTIFY_SOCKET: join(PATH, 'socket'), PATH } })
  server.inputs.emit('end')
  await server.serving()
  expect(await askLockOwner(server.directory)).toEqual({ kind: 'Ready' })
  expect(await checkHealth(server.health, NEVER_MS)).toMatchObject({ right: 'Mode: standalone' })
  for (const signal of ['SIGTERM', 'SIGINT']) server.inputs.emit(signal)
  expect([await server.ended, server.exits]).toEqual([exitCode.stopped, []])
  expect(server.events.filter((event) => event === 'server.stops')).toHaveLength(1)
  expect(fs.readFileSync(join(PATH, 'sent'), 'utf8')).toMatch(/^--status=.*^--ready\n.*^STOPPING=1\n$/ms)
})

it('exits after an uncaught error, and returns the code of a failed start', async () => {
  const directory = join(temporaryDirectory(), 'file')
  fs.writeFileSync(directory, '')
  const { ended, events, exits, inputs } = run({ directory })
  inputs.emit('uncaughtException', new Error())
  inputs.emit('unhandledRejection', undefined)
  expect([await ended, exits]).toEqual([exitCode.storage, Array(2).fill(['exit', exitCode.fatal])])
  expect(events).toEqual(['server.starts', 'server.defect', 'server.defect', 'storage.refused'])
})

it('kills itself if its disk hangs during a stop', async () => {
  useFakeClock()
  const { ended, events, exits, inputs, serving } = run()
  await serving()
  const hung = new Mailbox<() => void>()
  vi.spyOn(nodeHost.files, 'status').mockImplementationOnce(
    () => new Promise((_, reject) => hung.put(() => reject(new Error()))),
  )
  inputs.emit('SIGTERM')
  const release = await hung.next()
  await vi.advanceTimersByTimeAsync(limits.stopTimeoutMs)
  await ended
  expect([events.at(-1), ...exits]).toEqual(['server.killed', ['kill', process.pid, 'SIGKILL'], ['abort']])
  release()
})
