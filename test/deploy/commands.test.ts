/** Runs every command from the installed package, in a directory that has no checkout. */
import { appendFileSync, cpSync, existsSync, mkdirSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { Command } from 'commander'
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest'
import { commandGroups } from '../../tools/cli/command-groups.js'
import { sized } from '../support/campaign.js'
import { temporaryDirectory } from '../support/ensemble.js'
import type { Packed } from '../support/packed.js'
import { install, pack } from '../support/packed.js'
import { freePort, freePorts, freeRange } from '../support/ports.js'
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

const installed = (name: string): string => join(packed.folder, 'installed/lib/node_modules/zab', name)

/** A user with an empty working directory, and with `zab` on PATH. */
const newUser = () => {
  const directory = temporaryDirectory()
  const onPath = ['env', `PATH=${dirname(zab)}:${process.env['PATH'] ?? ''}`]
  const history: (readonly string[])[] = []
  const start = (...args: readonly string[]) => {
    history.push(args)
    return startInstallation([...onPath, 'zab'], args, directory)
  }
  /** Runs a command, checks its exit code and returns its output. */
  const run = async (expected: number, ...args: readonly string[]): Promise<string> => {
    const { code, output } = await start(...args).waitForExit()
    expect(code, `${args.join(' ')}\n${output}`).toBe(expected)
    expect(output).not.toContain('ENOENT')
    return output
  }
  return { directory, history, start, run }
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
  'start, status, check history, check data': async ({ start, run }) => {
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
  'server, cli dump, cli load, backup, restore': async (user) => {
    const { start, run } = user
    const first = await configure(user, 'first')
    const server = start('server', 'first.cfg')
    await server.waitForOutput(SERVING)
    await run(0, 'cli', first, 'create', '/kept', 'value')
    const lines = (await run(0, 'cli', first, 'dump', '/kept')).match(/^\{.*\n/gm) ?? []
    writeFileSync(join(user.directory, 'dump.ndjson'), lines.join(''))
    await run(0, 'cli', first, 'load', 'dump.ndjson', '--overwrite')
    expect(await server.interrupt()).toMatchObject({ code: 0 })
    await run(0, 'backup', 'first.cfg', '--out', 'saved')
    const second = await configure(user, 'second')
    await run(0, 'restore', 'saved', '--config', 'second.cfg')
    await start('server', 'second.cfg').waitForOutput(SERVING)
    expect(await run(0, 'cli', second, 'get', '/kept')).toContain('value')
  },
  'check trace': async ({ directory, run }) => {
    writeFileSync(join(directory, 'empty.ndjson'), '')
    await run(4, 'check', 'trace', 'empty.ndjson')
  },
  'init, member add, member remove, member refresh': async ({ directory, run, start }) => {
    const [first = '', second = ''] = [await freePorts(3), await freePorts(3)].map(
      (ports) => `127.0.0.1:${ports.join(':')}`,
    )
    expect(await run(0, 'init', '--hosts', first)).toMatch(/^ +zab server \S+\/server\.1\/zoo\.cfg$/m)
    const settings = 'admin.enableServer=false\nmetricsProvider.httpPort=0\n'
    appendFileSync(join(directory, 'ensemble/source/settings.cfg'), settings)
    cpSync(join(directory, 'ensemble'), join(directory, 'copy'), { recursive: true })
    const serve = (file: string) => {
      appendFileSync(join(directory, file), settings)
      return start('server', file)
    }
    await serve('ensemble/server.1/zoo.cfg').waitForOutput(SERVING)
    const client = ['--client', 'ensemble/clients/admin.properties']
    const adding = start('member', 'add', second, '--observer', ...client)
    await adding.waitForOutput(/^ +zab server \S+\/server\.2\/zoo\.cfg$/m)
    const added = serve('ensemble/server.2/zoo.cfg')
    expect(await adding.waitForExit()).toMatchObject({ code: 0 })
    await run(0, 'member', 'remove', '2', ...client)
    await run(0, 'member', 'refresh', ...client)
    // An old copy of the folders does not know server 2, whose id must stay unused.
    const fromCopy = ['member', 'add', second, '--observer', '--client', 'copy/clients/admin.properties']
    expect(await run(1, ...fromCopy, '--json')).toMatch(/"code":"address-in-use"/)
    await added.interrupt()
    const again = start(...fromCopy)
    await again.waitForOutput(/copy\/server\.3/)
    expect(await again.interrupt()).toMatchObject({ code: 4 })
  },
  fuzz: async ({ directory, run }) => {
    await run(0, 'fuzz', '--cases', '2', ...sized(['--faults', 'none'], []))
    const output = await run(1, 'fuzz', '--bug', 'commit-without-quorum', '--html', 'failure.html')
    expect(existsSync(join(directory, 'failure.html'))).toBe(true)
    await run(1, 'fuzz', '--replay', /zab1\.[\w-]+/.exec(output)?.[0] ?? '')
    await run(1, 'fuzz', '--node', `/usr/bin/python3 ${installed('docs/course/skeleton.py')}`, '--stage', '1')
  },
  sandbox: async ({ run }) => {
    expect(
      await run(0, 'sandbox', '--seed', '1', '--', 'sh', '-c', '"$0" cli "$ZAB_CONNECT" create /made', zab),
    ).toContain('/made')
  },
  conform: async ({ run }) => {
    await run(0, 'conform', '--server', `${zab} server {cfg}`, '--scenario', '3:sync', '--out-dir', 'run')
  },
  'explore, museum': async ({ run }) => {
    await run(0, 'explore', '--restarts', '0', ...sized(['--servers', '2'], []))
    await run(1, 'explore', '--bug', 'commit-without-quorum')
    expect(await run(0, 'museum')).toContain('ZK-2845')
    await run(0, 'museum', 'ZK-2845')
  },
  prove: async ({ run }) => {
    const output = await run(2, 'prove')
    expect(output).toContain('src/core')
    expect(output).toContain('explore')
  },
  explain: async ({ directory, run }) => {
    await run(0, 'explain', '--out-dir', 'page')
    expect(existsSync(join(directory, 'page/index.html'))).toBe(true)
  },
}

it.each(Object.entries(SCENARIOS))('runs the commands: %s', async (names, scenario) => {
  const user = newUser()
  await scenario(user)
  for (const name of names.split(', ')) expect(user.history).toContainEqual(expect.arrayContaining(name.split(' ')))
})

it('has a scenario for every command and subcommand', async () => {
  const program = new Command()
  for (const group of Object.values(commandGroups))
    for (const load of Object.values(group)) (await load())(program, () => undefined)
  const defined = program.commands.flatMap((command) =>
    command.commands.length === 0 ? command.name() : command.commands.map((sub) => `${command.name()} ${sub.name()}`),
  )
  const covered = Object.keys(SCENARIOS).flatMap((names) => names.split(', '))
  expect(covered.toSorted()).toEqual(defined.toSorted())
})

it.each([
  ['spec/clauses/invariants.md', 0, ['check', 'history', join(ROOT, 'docs/examples/history.ndjson')]],
  ['docs/glossary.md', 2, ['explain', '--out-dir', 'page']],
])('reports that %s is missing, and exits with %i', async (name, expected, args) => {
  renameSync(installed(name), installed('hidden'))
  onTestFinished(() => renameSync(installed('hidden'), installed(name)))
  const { start } = newUser()
  const { code, output } = await start(...args).waitForExit()
  for (const part of [installed(name), 'ENOENT']) expect(output).toContain(part)
  expect(code).toBe(expected)
})
