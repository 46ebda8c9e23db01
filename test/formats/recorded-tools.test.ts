/** The files that users have saved from the tools of earlier releases still open, with the same meaning. */
import { readdirSync, readFileSync } from 'node:fs'
import { describe, expect, it, onTestFinished } from 'vitest'
import { parseKnownDifferences } from '../../oracle/api/known-differences.js'
import { connect } from '../../src/client/node/index.js'
import { addCheck } from '../../tools/cli/commands/check.js'
import { addFuzz } from '../../tools/cli/commands/fuzz.js'
import { packToken, unpackToken } from '../../tools/cli/fuzz/token.js'
import { play } from '../../tools/explainer/run/play.js'
import { unpackInBrowser } from '../../tools/explainer/token.js'
import { value } from '../support/decoded.js'
import { makeEnsemble } from '../support/ensemble.js'
import { runCommand } from '../support/run-command.js'
import { runZab } from '../support/zab-process.js'
import { commitsWith, recorded } from './recordings.js'
import { readNodes, SETTINGS, type State, SUPERUSER } from './state.js'

/** Users' regression tests look for this note. */
const REPLAY_NOTE = 'this run differs from the recorded one'

const replay = async (token: string) => {
  const { status, stdout, stderr } = await runCommand(addFuzz, ['fuzz', '--replay', token, '--json'])
  expect(stderr).toBe('')
  const { fingerprint, isAnotherRun, violation } = JSON.parse(stdout)
  // A legitimate change of the server shifts a seeded run, so the report must only say whether that has happened.
  expect(isAnotherRun).toBe(fingerprint !== value(unpackToken(token)).fingerprint)
  return { status, isAnotherRun, isViolated: violation !== undefined }
}

const startServer = async (settings: Readonly<Record<string, string>> = {}): Promise<string> => {
  const ensemble = await makeEnsemble({
    kinds: ['zab'],
    settings: { ...SETTINGS, ...settings },
  })
  await ensemble.start()
  return ensemble.connectString
}

it('has a recording of release 0.1.0', () => {
  expect(commitsWith('tools')).toContain('a9353fb0')
})

describe.each(commitsWith('tools'))('from %s', (commit) => {
  const file = (name: string): string => recorded(commit, 'tools', name)
  const text = (name: string): string => readFileSync(file(name), 'utf8').trim()

  it('every replay token decodes, and encodes to the same schedule', () => {
    const names = readdirSync(file('')).filter((name) => name.includes('.token'))
    const schedules = names.flatMap((name) => text(name).split('\n')).map((token) => value(unpackToken(token)))
    expect(new Set(schedules.map((schedule) => 'level' in schedule))).toEqual(new Set([true, false]))
    expect(schedules.map((schedule) => value(unpackToken(packToken(schedule))))).toEqual(schedules)
  })

  it.each(['world.token', 'host.token'])('%s still holds', { tags: 'gate' }, async (name) => {
    expect(await replay(text(name))).toMatchObject({ status: 0, isViolated: false })
  })

  it('the token of an injected bug is violated again, unless its run differs', async () => {
    const { isAnotherRun, isViolated, status } = await replay(text('violated.token'))
    expect(isViolated || isAnotherRun).toBe(true)
    expect(status).toBe(isViolated ? 1 : 0)
  })

  it('a token whose run differs gets a note, and the exit code of the new run', async () => {
    const token = text('violated.token')
    const shifted = packToken({ ...value(unpackToken(token)), fingerprint: 0 })
    const { status, stdout } = await runCommand(addFuzz, ['fuzz', '--replay', shifted])
    expect(stdout.replaceAll(/\s+/g, ' ')).toContain(REPLAY_NOTE)
    expect(status).toBe((await replay(token)).status)
  })

  it("the explainer's token plays", async () => {
    const scenario = value(await unpackInBrowser(text('explainer.token')))
    const run = value(play(scenario))
    expect(run.commands).toEqual(scenario.commands)
    expect(run.frames.length).toBeGreaterThan(scenario.commands.length)
  })

  it.each([
    ['history', 'history.', 0],
    ['trace', 'trace.held.', 0],
    ['trace', 'trace.violated.', 1],
  ])('zab check %s gives %s* the exit code %i', async (kind, prefix, status) => {
    const names = readdirSync(file('')).filter((name) => name.startsWith(prefix))
    expect(await runCommand(addCheck, ['check', kind, ...names.map(file)])).toMatchObject({ status })
  })

  it('the known differences parse', () => {
    expect(value(parseKnownDifferences('known', text('known-differences.txt'))).size).toBeGreaterThan(0)
  })

  it('the known differences still excuse the same server', { tags: 'gate' }, async () => {
    const command = ['conform', await startServer({ skipACL: 'yes' }), '--scenario', 'a write-only ACL']
    expect(runZab(...command).status).toBe(1)
    expect(runZab(...command, '--expect', file('known-differences.txt')).status).toBe(0)
  })

  it('the dump loads with the data, ACL and kind of every lasting node', async () => {
    const address = await startServer()
    const loaded = runZab('cli', '--auth', `digest:${SUPERUSER.auth}`, address, 'load', file('dump.ndjson'))
    expect(loaded.status, loaded.stderr).toBe(0)
    const client = await connect(address, { credentials: [SUPERUSER] })
    onTestFinished(() => client.close())
    const dumped = (nodes: State['nodes']) =>
      Object.entries(nodes).map(([path, { acl, data, stat }]) => ({ path, acl, data, kind: stat['ephemeralOwner'] }))
    const expected = dumped(JSON.parse(text('dump.json')) as State['nodes'])
    expect(dumped(await readNodes(client, '/app'))).toEqual(expected.filter(({ path }) => !path.includes('/lock-')))
  })
})
