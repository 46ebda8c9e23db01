/** The rows for the commands of `zab`. They measure the command's process, and not the server that it calls. */
import assert from 'node:assert/strict'
import { cpSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import { zooCfgFile } from '../../../../src/launcher/node/directory.js'
import { checkout } from '../../../../src/host/node/project.js'
import { revocationsIn } from '../../../../src/configuration/revocations.js'
import { shellQuote } from '../../../../src/configuration/shell-quote.js'
import { VOTERS } from '../core-ensemble.js'
import type { Cost } from '../cost.js'
import { costOf } from '../cost.js'
import type { Fixture } from '../fixture.js'
import { MAIN, startAndAwait, SUPERUSER, zab } from '../fixture.js'
import { concurrentHistory } from '../histories.js'
import { siblingsIn, times, toLines, treeIn } from '../inputs.js'
import type { Row, Suite } from '../row.js'

const EXIT_BUDGET = 3
const LONG_NAME_BYTES = 1100

const occurrences = (text: string, part: string): number => text.split(part).length - 1

/** Asserts that a snapshot holds `/tree` with this many descendants. */
const assertHasTree = (file: string, size: number): void =>
  assert.equal(occurrences(readFileSync(file, 'latin1'), '/tree/'), size)

/** Asserts that the JSON output has this field with at least this value. */
const assertReached = ({ output }: { readonly output: string }, field: string, least: number): void => {
  const value = Number.parseInt(output.split(`"${field}":`)[1] ?? '', 10)
  assert(value >= least, `expected "${field}" of at least ${least} in ${output}`)
}

/** Returns a row whose command works on a server with a tree. */
const treeRow = (feature: string, usual: number, run: (size: number, fixture: Fixture) => Promise<Cost>): Row => ({
  feature,
  unit: 'nodes',
  usual,
  covers: [feature.replace(/ -.*/, '')],
  run: async (size, fixture) => {
    await fixture.growTree(size)
    return run(size, fixture)
  },
})

const backUp = async (size: number, fixture: Fixture): Promise<Cost & { readonly file: string }> => {
  const [{ admin }, file] = [await fixture.server(), fixture.newPath()]
  const cost = await zab(['backup', admin, '--auth', `digest:${SUPERUSER}`, '--out', file])
  assertHasTree(file, size)
  return { ...cost, file }
}

/** Each host's zoo.cfg has a line for every host, so the size is the number of those lines. */
const hostsFor = (lines: number): number => Math.round(Math.sqrt(lines))

const init = async (size: number, fixture: Fixture): Promise<Cost & { readonly folder: string }> => {
  const [hosts, folder] = [times(hostsFor(size), (index) => `host${index}.example.org`), fixture.newPath()]
  const cost = await zab(['init', '--hosts', hosts.join(), '--out-dir', folder])
  assert.equal(readdirSync(folder).filter((name) => name.startsWith('server.')).length, hosts.length)
  return { ...cost, folder }
}

const operating: readonly Row[] = [
  { feature: 'init', unit: 'server lines', usual: 400, covers: ['init'], run: init },
  {
    feature: 'init --revoke',
    unit: 'server lines',
    usual: 400,
    covers: [],
    run: async (size, fixture) => {
      const { folder } = await init(size, fixture)
      const cost = await zab(['init', '--revoke', 'program', '--out-dir', folder])
      const lastStore = path.join(folder, `server.${hostsFor(size)}/authority.pem`)
      assert.equal(revocationsIn(readFileSync(lastStore, 'utf8'))?.size, 1)
      return cost
    },
  },
  treeRow('server', 5000, async (size, fixture) => {
    const { process: server } = await fixture.server()
    await fixture.endRun()
    await server.kill()
    await startAndAwait(server)
    const cost = costOf(server.pid)
    assert.equal(await (await fixture.connect()).descendantCount('/tree'), size)
    return cost
  }),
  treeRow('backup', 5000, backUp),
  treeRow('backup --keep', 5000, async (size, fixture) => {
    const { location } = (await fixture.server()).process
    const folder = `${location.dataDirectory}-backups`
    rmSync(folder, { recursive: true, force: true })
    const cost = await zab(['backup', zooCfgFile(location), '--keep', '7'])
    assertHasTree(path.join(folder, readdirSync(folder).find((name) => name.endsWith('.snapshot')) ?? 'missing'), size)
    return cost
  }),
  treeRow('restore', 5000, async (size, fixture) => {
    const [{ file }, { plan }] = [await backUp(size, fixture), await fixture.newServerFiles()]
    const cost = await zab(['restore', file, '--config', zooCfgFile(plan), '--clone'])
    const folder = path.join(plan.dataDirectory, 'version-2')
    assertHasTree(
      path.join(folder, readdirSync(folder).find((name) => name.startsWith('snapshot.')) ?? 'missing'),
      size,
    )
    return cost
  }),
]

const cli = async (fixture: Fixture, args: readonly string[]): ReturnType<typeof zab> =>
  zab(['cli', (await fixture.server()).hosts, ...args])

const dumpOf = (root: string, size: number): readonly string[] =>
  toLines([{ path: root, data: null }, ...treeIn(root, size)])

const inspecting: readonly Row[] = [
  treeRow('cli dump', 3000, async (size, fixture) => {
    const result = await cli(fixture, ['dump', '/tree'])
    assert.equal(occurrences(result.output, '"/tree/'), size)
    return result
  }),
  {
    feature: 'cli load',
    unit: 'nodes',
    usual: 3000,
    covers: ['cli load'],
    run: async (size, fixture) => {
      const root = `${await fixture.newRoot()}/copy`
      const cost = await cli(fixture, ['load', '--allow-incomplete', fixture.newFile(dumpOf(root, size))])
      assert.equal(await (await fixture.connect()).descendantCount(root), size)
      return cost
    },
  },
  {
    ...treeRow('cli ls -R', 3000, async (size, fixture) => {
      const result = await cli(fixture, ['ls', '-R', '/tree'])
      assert.equal(occurrences(result.output, '/tree/'), size)
      return result
    }),
    covers: ['cli'],
  },
  {
    feature: 'cli deleteall',
    unit: 'long paths',
    usual: 1000,
    covers: [],
    run: async (size, fixture) => {
      const root = await fixture.newRoot()
      const parent = { path: `${root}/`.padEnd(LONG_NAME_BYTES, 'x'), data: '' }
      const client = await fixture.create([parent, ...siblingsIn(parent.path, size)])
      const cost = await cli(fixture, ['deleteall', root])
      assert.equal(await client.exists(root), undefined)
      return cost
    },
  },
]

const traceOf = (server: number, size: number): readonly string[] => {
  const applied = times(size, (index) => ({ event: 'apply', zxid: `1:${index + 1}`, content: `c${index}` }))
  const events = [{ event: 'start' }, { event: 'install', zxid: '0:0' }, ...applied, { event: 'stop' }]
  const numbered = events.map((event, index) => ({ server, seq: index + 1, ...event }))
  return toLines([{ event: 'trace', version: 1, voters: VOTERS }, ...numbered])
}

/** A check exits with 0 only for a consistent verdict. */
const checking: readonly Row[] = [
  {
    feature: 'check history',
    unit: 'nodes',
    usual: 1000,
    covers: ['check history'],
    run: (size, fixture) => zab(['check', 'history', fixture.newFile(concurrentHistory(size))]),
  },
  {
    feature: 'check trace',
    unit: 'transactions',
    usual: 3000,
    covers: ['check trace'],
    run: (size, fixture) => zab(['check', 'trace', ...VOTERS.map((server) => fixture.newFile(traceOf(server, size)))]),
  },
  treeRow('check data', 3000, async (_size, fixture) => {
    const { process: server } = await fixture.server()
    await fixture.endRun()
    // A running server may rename a file during the copy.
    await server.kill()
    const copies = VOTERS.map((id) => {
      const copy = fixture.newPath()
      cpSync(path.join(server.location.dataDirectory, 'version-2'), path.join(copy, 'version-2'), { recursive: true })
      writeFileSync(path.join(copy, 'myid'), `${id}\n`)
      return copy
    })
    await startAndAwait(server)
    return zab(['check', 'data', '--voters', VOTERS.join(), ...copies])
  }),
]

/** Returns the cost of a search that must hold for this many schedules. */
const fuzz = async (cases: number, options: readonly string[]): Promise<Cost> => {
  const result = await zab(['fuzz', ...options, '--cases', String(cases), '--json'])
  assertReached(result, 'cases', cases)
  return result
}

/** The default schedules differ so much in cost that a few of them are no fair sample of ten times as many. */
const SMALL_WORLDS = '--level world --servers 1 --observers 0 --clients 1 --faults crash'.split(' ')

const searching: readonly Row[] = [
  {
    feature: 'fuzz',
    unit: 'schedules',
    usual: 8,
    covers: ['fuzz'],
    run: (size) => fuzz(size, [...SMALL_WORLDS, '--jobs', '1']),
  },
  {
    feature: 'fuzz --jobs 2',
    unit: 'schedules per worker',
    usual: 4,
    covers: [],
    run: (size) => fuzz(2 * size, [...SMALL_WORLDS, '--jobs', '2']),
  },
  {
    feature: 'fuzz --node',
    unit: 'schedules',
    usual: 10,
    covers: [],
    run: (size) => {
      const library = [process.execPath, path.join(checkout(), 'docs/examples/library/adapter.mjs')].map(shellQuote)
      return fuzz(size, ['--node', library.join(' ')])
    },
  },
  {
    feature: 'fuzz --replay',
    unit: 'schedules',
    usual: 5,
    covers: [],
    run: async (size, fixture) => {
      // A file with a single schedule gets another kind of report.
      const schedules = times(size + 1, (seed) => ({ seed, voters: 3, observers: 0, clients: 1, commands: [] }))
      const result = await zab(['fuzz', '--replay', fixture.newFile(toLines(schedules))])
      assert.equal(occurrences(result.output, ': held'), schedules.length)
      return result
    },
  },
  {
    feature: 'explore',
    unit: 'states',
    usual: 2000,
    covers: ['explore'],
    run: async (size) => {
      const result = await zab(['explore', '--timeouts', '2', '--max-states', String(size), '--json'], EXIT_BUDGET)
      assertReached(result, 'states', size)
      return result
    },
  },
  {
    feature: 'conform',
    unit: 'rounds',
    usual: 2,
    covers: ['conform'],
    run: async (size, fixture) => {
      const { hosts } = await fixture.server()
      return zab(['conform', hosts, '--scenario', 'generated', '--cases', String(size), '--out-dir', fixture.newPath()])
    },
  },
  {
    feature: 'sandbox',
    unit: 'writes',
    usual: 300,
    covers: ['sandbox'],
    run: (size, fixture) => {
      const load = ['"$0" "$1" cli "$ZAB_CONNECT" load --allow-incomplete "$2"', process.execPath, MAIN]
      return zab(['sandbox', '--', 'sh', '-c', ...load, fixture.newFile(dumpOf('/app', size))])
    },
  },
]

export const suite: Suite = {
  process: 'Cold',
  rows: [operating, inspecting, checking, searching].flat(),
  withoutRow: {
    'It has no input with a size.': ['prove', 'explain', 'museum'],
    'Its size is the number of running servers, which stays small.': [
      'start',
      'status',
      'member add',
      'member remove',
      'member refresh',
    ],
  },
}
