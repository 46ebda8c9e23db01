/** Runs `zab conform --server` against the real server and against a mutant that commits without a quorum. */
import { spawnSync } from 'node:child_process'
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { IDS } from '../../oracle/runners/peer/ensemble.js'
import type { Script, TimedMove } from '../../oracle/runners/peer/walk.js'
import type { Bug } from '../../simulation/museum/bug.js'
import type { CatalogueId } from '../../simulation/museum/catalogue.js'
import { catalogue } from '../../simulation/museum/catalogue.js'
import { drawSchedule } from '../oracle/runners/schedule.js'
import { temporaryDirectory } from '../support/ensemble.js'
import { mentioning } from '../support/messages.js'
import { ROOT } from '../support/server-process.js'
import { startZab } from '../support/zab-process.js'
import { peerTestArguments, mutantEnvironment } from './mutants/server.js'

const SERVER = `${process.execPath} ${join(ROOT, 'dist/bundle/main.js')} server {cfg}`

const runPeerTest = (directory: string, server: string, ...more: readonly string[]) =>
  startZab(['conform', '--server', server, '--out-dir', directory, ...more]).waitForExit()

it('exits with 3 if the budget is too short for the scenarios, and can replay the faults of that run', {
  tags: 'full',
}, async () => {
  const directory = temporaryDirectory()
  const { code, output } = await runPeerTest(directory, SERVER, '--budget', '4s', '--seed', '2')
  expect(code, output).toBe(3)
  const moves = join(directory, 'moves.json')
  expect(await runPeerTest(temporaryDirectory(), SERVER, '--replay', moves)).toMatchObject({
    code: 0,
    output: expect.stringMatching(mentioning('server 3')),
  })
})

/** Returns the options that run only the random phase, with a schedule that is known in advance. */
const replaying = (script: Script): readonly string[] => {
  const file = join(temporaryDirectory(), 'moves.json')
  writeFileSync(file, JSON.stringify(script))
  return ['--replay', file]
}

it('does not report a violation for the real server under every kind of random fault', { tags: 'full' }, async () => {
  const script = drawSchedule(1, 20_000)
  const kinds = script.moves.map(({ move }) => move.kind)
  expect(kinds).toEqual(expect.arrayContaining(['kill', 'pause', 'cut', 'hold', 'drop', 'delay']))
  const { code, output } = await runPeerTest(temporaryDirectory(), SERVER, ...replaying(script))
  expect(code, output).toBe(0)
})

/** No leader reaches its followers for three times syncLimit, so the ensemble must start another epoch. */
const SILENCED_LEADER: readonly TimedMove[] = [
  ...IDS.map((server): TimedMove => ({ afterMs: 0, move: { kind: 'drop', server, direction: 'outbound' } })),
  { afterMs: 3000, move: { kind: 'wait' } },
]

it('forces a new epoch by dropping one direction', { tags: 'full' }, async () => {
  const directory = temporaryDirectory()
  const { code, output } = await runPeerTest(directory, SERVER, ...replaying({ seed: 2, moves: SILENCED_LEADER }))
  expect(code, output).toBe(0)
  expect(Number(readFileSync(join(directory, 'server.3/data/version-2/currentEpoch'), 'utf8'))).toBeGreaterThan(1)
})

it('detects a leader that commits without a quorum in the random phase', () => {
  const id = 'commit-without-quorum'
  const options = ['--out-dir', temporaryDirectory(), ...replaying({ seed: 2, moves: SILENCED_LEADER })]
  // Any server may win the election, so all three inherit the bug.
  const [program = '', ...args] = [...mutantEnvironment(id), process.execPath, ...peerTestArguments(id), ...options]
  const { status, stdout } = spawnSync(program, args, { encoding: 'utf8', timeout: 240_000 })
  expect({ status, stdout }).toEqual({ status: 1, stdout: expect.stringMatching(mentioning(...catalogue[id].breaks)) })
})

it('does not report a violation for the real server in generated scenarios', async () => {
  const { code, output } = await runPeerTest(temporaryDirectory(), SERVER, '--cases', '1', '--budget', '3m', '--json')
  expect(code, output).toBe(0)
})

it('accepts a server that is killed in its first synchronization and then reports an incomplete history', async () => {
  const sequences = ['3:write,snap-kill,sync', '3:write,snap-kill,elect,sync']
  const { code, output } = await runPeerTest(temporaryDirectory(), SERVER, '--scenario', ...sequences)
  expect(code, output).toBe(0)
})

it.each([
  [2, SERVER, ['--scenario', '3:write,lead']],
  [2, SERVER, ['--scenario', 'log-gap-3', '--generate']],
  [2, SERVER, ['--scenario', 'log-gap-3', '--replay', 'moves.json']],
  [2, SERVER, ['--out-dir', process.execPath]],
  [4, 'false {cfg}', ['--generate']],
  [4, SERVER, ['--scenario', '3:write', '3:sync']],
])('exits with %i for the server %s and the options %j', async (code, server, options) => {
  expect(await runPeerTest(temporaryDirectory(), server, ...options)).toMatchObject({ code })
})

it.each([[['--scenario', '3:sync', '5:sync']], [['--generate', '--cases', '99']]])(
  'exits with 3 if the budget ends before all of %j',
  async (options) => {
    const { code, output } = await runPeerTest(temporaryDirectory(), SERVER, ...options, '--budget', '20ms', '--json')
    expect({ code, output }).toEqual({ code: 3, output: expect.stringContaining('"endedBy":"budget"') })
  },
)

it('is inconclusive if only some of the selected scenarios run', async () => {
  const startsOnce = `mkdir ${temporaryDirectory()}/started && exec ${SERVER}`
  const { code, output } = await runPeerTest(temporaryDirectory(), startsOnce, '--scenario', '3:sync', '5:sync')
  expect(code, output).toBe(4)
})

it('is inconclusive if the data directory cannot be inspected', async () => {
  const elsewhere = `sed 's|^dataDir=.*|&/../other|' {cfg} > {cfg}.2 && cp -r $(dirname {cfg})/data $(dirname {cfg})/other`
  const { code, output } = await runPeerTest(
    temporaryDirectory(),
    `${elsewhere} && exec ${SERVER}.2`,
    '--scenario',
    '3:sync',
  )
  expect({ code, output }).toEqual({ code: 4, output: expect.stringContaining('version-2') })
})

it('is inconclusive if a selected scenario needs prlimit and that program is missing', async () => {
  const args = ['conform', '--server', SERVER, '--out-dir', temporaryDirectory(), '--scenario', 'full-disk-promise']
  const { code, output } = await startZab(args, ['env', 'PATH=/nonexistent']).waitForExit()
  expect(code, output).toBe(4)
})

it('stops the server and is inconclusive if it is interrupted repeatedly', async () => {
  const file = join(temporaryDirectory(), 'pid')
  // The server interrupts its parent until that parent kills it. Without the pause, the signals would fill Node's
  // signal queue, and Node would drop the SIGCHLD that reports the server's exit.
  const server = `echo $$ > ${file}; while kill -INT $PPID; do sleep 0.01; done; exec sleep 60 # {cfg}`
  const { code, output } = await runPeerTest(temporaryDirectory(), server, '--generate', '--json')
  expect({ code, output }).toEqual({ code: 4, output: expect.stringContaining('"subject":"test run"') })
  expect(() => process.kill(Number(readFileSync(file, 'utf8')), 0)).toThrow()
})

it.each<CatalogueId>(['commit-without-quorum'])(
  'detects the bug %s in a running server',
  { tags: 'full' },
  async (id) => {
    const [, ...args] = peerTestArguments(id)
    const { code, output } = await startZab([...args, '--scenario', 'incomplete-quorum']).waitForExit()
    const { breaks }: Bug = catalogue[id]
    expect({ code, clauses: breaks.filter((clause) => output.includes(clause)) }).toEqual({ code: 1, clauses: breaks })
  },
)
