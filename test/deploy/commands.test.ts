/** Runs every command from the installed package, in a directory that has no checkout. */
import { existsSync, mkdirSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest'
import { sized } from '../support/campaign.js'
import { temporaryDirectory } from '../support/ensemble.js'
import type { Packed } from '../support/packed.js'
import { install, pack } from '../support/packed.js'
import { freePort, freeRange } from '../support/ports.js'
import { ROOT } from '../support/server-process.js'
import { untilTrue } from '../support/wait.js'
import { startInstallation } from '../support/zab-process.js'

let packed: Packed = { folder: '', tarball: '' }
let zab = ''
beforeAll(() => {
  packed = pack()
  zab = install(packed)
})
afterAll(() => rmSync(packed.folder, { recursive: true, force: true }))

/** A user with an empty working directory, and with `zab` on PATH. */
const newUser = () => {
  const directory = temporaryDirectory()
  const onPath = ['env', `PATH=${dirname(zab)}:${process.env['PATH'] ?? ''}`]
  const start = (...args: readonly string[]) => startInstallation([...onPath, 'zab'], args, directory)
  /** Runs a command, checks its exit code and returns its output. */
  const run = async (expected: number, ...args: readonly string[]): Promise<string> => {
    const { code, output } = await start(...args).waitForExit()
    expect(code, `${args.join(' ')}\n${output}`).toBe(expected)
    return output
  }
  return { directory, start, run }
}

const SERVING = /\[election\.leads\]/

type User = ReturnType<typeof newUser>

/** Writes the zoo.cfg of a standalone server, and returns its client address. */
const configure = async ({ directory }: User, name: string): Promise<string> => {
  const port = await freePort()
  const lines = [`dataDir=${name}`, `clientPort=${port}`, 'clientPortAddress=127.0.0.1', 'admin.enableServer=false']
  mkdirSync(join(directory, name))
  writeFileSync(join(directory, `${name}.cfg`), lines.join('\n'))
  return `127.0.0.1:${port}`
}

/** One scenario per group of commands, keyed by the commands that it runs. */
const SCENARIOS: Readonly<Record<string, (user: User) => Promise<void>>> = {
  'start status check': async ({ start, run }) => {
    const port = await freeRange()
    const ensemble = start('start', '--port', String(port), '--json')
    await ensemble.waitForOutput(/"event":"serving"/)
    // The ensemble is ready with a quorum, so one server may still be starting.
    const hosts = [0, 1, 2].map((offset) => `127.0.0.1:${port + offset}`).join(',')
    await untilTrue('all servers serve', async () => (await start('status', hosts).waitForExit()).code === 0)
    await run(0, 'conform', `127.0.0.1:${port}`, '--scenario', 'sync', 'clients', '--cases', '1', '--out-dir', '.')
    expect(await ensemble.interrupt()).toMatchObject({ code: 0 })
    await run(0, 'check', 'history', 'history-1.ndjson', '--html', 'report.html')
    await run(0, 'check', 'data', 'data/server.1', 'data/server.2', 'data/server.3')
  },
  'server cli backup restore': async (user) => {
    const { start, run } = user
    const first = await configure(user, 'first')
    const server = start('server', 'first.cfg')
    await server.waitForOutput(SERVING)
    await run(0, 'cli', first, 'create', '/kept', 'value')
    expect(await server.interrupt()).toMatchObject({ code: 0 })
    await run(0, 'backup', 'first.cfg', '--out', 'saved')
    const second = await configure(user, 'second')
    await run(0, 'restore', 'saved', '--config', 'second.cfg')
    await start('server', 'second.cfg').waitForOutput(SERVING)
    expect(await run(0, 'cli', second, 'get', '/kept')).toContain('value')
  },
  init: async ({ run }) => {
    expect(await run(0, 'init', '--hosts', '127.0.0.1')).toMatch(/^ +zab server \S+\/server\.1\/zoo\.cfg$/m)
  },
  fuzz: async ({ directory, run }) => {
    await run(0, 'fuzz', '--cases', '2', ...sized(['--faults', 'none'], []))
    const output = await run(1, 'fuzz', '--bug', 'commit-without-quorum', '--html', 'failure.html')
    expect(existsSync(join(directory, 'failure.html'))).toBe(true)
    await run(1, 'fuzz', '--replay', /zab1\.[\w-]+/.exec(output)?.[0] ?? '')
    await run(1, 'fuzz', '--node', "while read -r line; do echo '[]'; done")
  },
  sandbox: async ({ run }) => {
    expect(
      await run(0, 'sandbox', '--seed', '1', '--', 'sh', '-c', '"$0" cli "$ZAB_CONNECT" create /made', zab),
    ).toContain('/made')
  },
  conform: async ({ run }) => {
    await run(0, 'conform', '--server', `${zab} server {cfg}`, '--scenario', '3:sync', '--out-dir', 'run')
  },
  'explore museum': async ({ run }) => {
    await run(0, 'explore', '--restarts', '0', ...sized(['--servers', '2'], []))
    await run(1, 'explore', '--bug', 'commit-without-quorum')
    expect(await run(0, 'museum')).toContain('ZK-2845')
    await run(0, 'museum', 'ZK-2845')
  },
  prove: async ({ run }) => {
    expect(await run(2, 'prove', '--lean')).toContain('src/core')
    const args = ['prove', '--only', sized('flush', 'startEpoch')]
    // Z3 is an optional peer dependency, because it is larger than the package.
    expect(await run(2, ...args)).toContain('z3-solver')
    const peer = join(packed.folder, 'installed/lib/node_modules/z3-solver')
    symlinkSync(join(ROOT, 'node_modules/z3-solver'), peer)
    onTestFinished(() => rmSync(peer))
    await run(0, ...args)
  },
  explain: async ({ directory, run }) => {
    await run(0, 'explain', '--out-dir', 'page')
    expect(existsSync(join(directory, 'page/index.html'))).toBe(true)
  },
}

it.each(Object.entries(SCENARIOS))('runs the commands: %s', (_, scenario) => scenario(newUser()))

it('has a scenario for every command', async () => {
  const help = await newUser().run(0, '--help')
  const listed = Array.from(help.matchAll(/^ {2}([a-z-]+) {2,}[A-Z]/gm), ([, name]) => name)
  const covered = Object.keys(SCENARIOS).flatMap((names) => names.split(' '))
  expect(listed.toSorted()).toEqual(covered.toSorted())
})
