/** Tests that every test file belongs to a group, and that a group passes only if all of its commands succeed. */
import { spawnSync } from 'node:child_process'
import { describe, expect, it } from 'vitest'
import { ROOT } from '../support/server-process.js'
import { CAMPAIGNS, claims, filesOf, groupOf, groups, SHORT_INTEROP, testFiles, withFullRun } from './groups.js'
import type { Prerequisite } from './prerequisites.js'
import { capability, debian } from './prerequisites.js'
import { exitCodeOf, runGroup } from './run-group.js'
import { additionsIn } from './selection.js'

describe('the table of test groups', () => {
  it('has only path prefixes that match a test file', () => {
    const files = testFiles()
    const unused = claims.filter(
      ({ name, prefix }) => !files.some((file) => file.startsWith(prefix) && groupOf(file) === name),
    )
    expect(unused).toEqual([])
  })

  it('gives every group a command that runs its test files', () => {
    for (const { name, commands } of groups) expect(commands).toContain(`vitest run --mode ${name}`)
  })

  it('runs only existing files of the interop group against ZooKeeper 3.8', () => {
    expect(testFiles().filter((file) => groupOf(file) === 'interop')).toEqual(expect.arrayContaining(SHORT_INTEROP))
  })

  it('gives a fresh seed only to existing files', () => {
    expect(testFiles()).toEqual(expect.arrayContaining(CAMPAIGNS))
  })

  it('gives the slow group those files of npm test that have a tagged test', () => {
    expect(filesOf('slow')).toContain('test/groups/groups.test.ts')
    expect(filesOf('slow')).not.toContain('test/faults/hand-over.test.ts')
  })

  it('keeps every prerequisite of the gate in the full run', () => {
    for (const group of groups)
      expect(withFullRun(group).prerequisites).toEqual(expect.arrayContaining([...group.prerequisites]))
  })

  it.each([
    ['chooses a size', 'spec/zab', 'larger'],
    ['has a helper that chooses a size', 'client/api/update', 'larger'],
    ['has a tagged test', 'tools/cli/explore/command', 'tagged'],
    ['is tagged as a whole', 'apps/patroni', 'tagged'],
  ])('gives the full run a file that %s', (_, name, part) => {
    const file = `test/${name}.test.ts`
    expect(additionsIn([file, 'test/core/step.test.ts'])).toEqual({ larger: [], tagged: [], [part]: [file] })
  })

  it('assigns a file to the group with the longest matching prefix, or else to npm test', () => {
    const files = ['test/faults/new.test.ts', 'test/faults/hand-over.test.ts', 'test/new.test.ts']
    expect(files.map(groupOf)).toEqual(['faults', 'quick', 'quick'])
  })
})

describe('a test group', () => {
  const succeeds = "sh -c 'exit 0'"

  const run = async (commands: readonly string[], prerequisites: readonly Prerequisite[] = []) => {
    const started: string[] = []
    const group = { name: 'example', summary: '', paths: [], commands, prerequisites }
    const outcome = await runGroup(group, new AbortController().signal, (command) => started.push(command))
    return { outcome, started, exitCode: exitCodeOf([{ kind: 'passed' }, outcome]) }
  }

  it('passes when its commands succeed', async () => {
    expect(await run([succeeds], [debian('dash', 'sh')])).toMatchObject({ started: [succeeds], exitCode: 0 })
  })

  it.each(["sh -c 'exit 3'", "sh -c 'kill -9 $$'"])('fails on %s and runs the remaining commands', async (fails) => {
    expect(await run([fails, succeeds])).toEqual({
      outcome: { kind: 'failed', commands: [fails] },
      started: [fails, succeeds],
      exitCode: 1,
    })
  })

  it('starts nothing when a prerequisite is missing', async () => {
    const missing = [debian('no-such-program'), debian('a', '/no/such/file'), capability('b', 'exit 1')]
    expect(await run([succeeds], missing)).toEqual({ outcome: { kind: 'not run', missing }, started: [], exitCode: 4 })
  })
})

describe('npm run test:all', () => {
  const testAll = (...args: readonly string[]) =>
    spawnSync(process.execPath, ['tools/build/bootstrap.mjs', 'test:all', ...args], {
      cwd: ROOT,
      encoding: 'utf8',
      env: { PATH: '/nonexistent' },
    })

  it('prints the install command and exits with 4 when a program is missing', { tags: 'gate' }, () => {
    expect(testAll('browser')).toMatchObject({
      status: 4,
      stdout: expect.stringMatching(/install-packages .*chromium/),
    })
  })

  it('rejects an unknown group', { tags: 'gate' }, () => {
    expect(testAll('browsr')).toMatchObject({ status: 2, stderr: expect.stringContaining('browser') })
  })

  it.each([
    ['a group that has no part in the full run', ['--full', 'linux']],
    ['a selection of no group', ['--except', ...groups.map(({ name }) => name)]],
  ])('rejects %s', { tags: 'gate' }, (_, args) => {
    expect(testAll(...args)).toMatchObject({ status: 2, stdout: '' })
  })
})
