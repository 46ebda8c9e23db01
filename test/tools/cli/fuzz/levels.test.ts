/** Tests `zab fuzz` on whole servers. No test depends on the verdict of a generated schedule. */
import { readFileSync } from 'node:fs'
import path from 'node:path'
import * as fc from 'fast-check'
import { left, right } from 'fp-ts/lib/Either.js'
import { describe, expect, it, vi } from 'vitest'
import { runHostSchedule } from '../../../../simulation/host/run-schedule.js'
import type { HostSchedule } from '../../../../simulation/host/schedule/schedule.js'
import { hostSchedules } from '../../../../simulation/schedules/host.js'
import { hostFaultNames } from '../../../../simulation/world/faults.js'
import { shrinkHostFailure } from '../../../../simulation/fuzzing/fuzz.js'
import { LEVELS, levelOfCase, levelsOf } from '../../../../simulation/fuzzing/levels.js'
import { hostFailureOf } from '../../../../tools/cli/fuzz/diagnose.js'
import { faultsOf } from '../../../../tools/cli/fuzz/flags.js'
import { packToken, unpackToken } from '../../../../tools/cli/fuzz/token.js'
import { unpackInBrowser } from '../../../../tools/explainer/token.js'
import { sharedDirectory } from '../../../support/ensemble.js'
import { captureOutput } from '../../../support/run-command.js'
import { zab } from './program.js'

const html = path.join(sharedDirectory(), 'host.html')
const idle: HostSchedule = { level: 'host', seed: 1, voters: 3, observers: 0, settings: [], commands: [] }

const fuzz = (...args: readonly string[]) => {
  vi.stubEnv('GITHUB_STEP_SUMMARY', undefined)
  return captureOutput(() => zab(['fuzz', '--json', ...args])).finally(vi.unstubAllEnvs)
}

describe('the levels of zab fuzz', () => {
  it.each([
    [undefined, 'none', ['world', 'host']],
    [undefined, 'clock,slowDns', ['world', 'host']],
    [undefined, 'clock', ['world']],
    [undefined, 'crashAtEffect', ['world']],
    [undefined, 'damage', ['host']],
    ['host', 'all', ['host']],
  ] as const)('with --level %s and --faults %s are %j', (level, faults, levels) => {
    expect(levelsOf(level, faultsOf(faults))).toEqual(right(levels))
  })

  it.each([
    [LEVELS, 2, 1],
    [LEVELS, 42, 2],
    [LEVELS, 2100, 100],
    [['world'], 42, 0],
    [['host'], 42, 42],
  ] as const)('%j divide %i schedules so that whole servers run %i', (levels, length, hosted) => {
    const chosen = Array.from({ length }, (_, index) => levelOfCase(levels, index))
    expect(chosen.filter((level) => level === 'host')).toHaveLength(hosted)
  })

  it('both run in a short search, and the world draws the same schedules as alone', { tags: 'full' }, async () => {
    const both = JSON.parse((await fuzz('--cases', '3', '--faults', 'none')).stdout)
    const world = JSON.parse((await fuzz('--cases', '2', '--faults', 'none', '--clients', '3')).stdout)
    expect([both.levels, world.levels]).toEqual([{ world: 2, host: 1 }, { world: 2 }])
    expect(both.reached).toMatchObject(world.reached)
    expect(both.reached.probes).toHaveProperty(['whole servers: a disk fails'], 0)
    expect([both.excuses.failedDisk, world.excuses]).toEqual([0, undefined])
  })
})

describe('a schedule of whole servers', () => {
  it('round-trips through a token, which the explainer rejects', async () => {
    for (const schedule of await fc.sample(hostSchedules({ observers: 1, faults: hostFaultNames }), {
      seed: 1,
      numRuns: 10,
    }))
      expect(unpackToken(packToken(schedule))).toEqual(right(schedule))
    expect(await unpackInBrowser(packToken(idle))).toEqual(left(expect.stringContaining('--replay')))
  })

  it('replays with a warning if its fingerprint differs', async () => {
    const { status, stdout } = await fuzz('--replay', packToken({ ...idle, fingerprint: 1 }))
    expect([status, JSON.parse(stdout).isAnotherRun]).toEqual([0, true])
  })

  it('shrinks to a token that reproduces its violation', async () => {
    // Without fsync, a server reports its first write as durable too early, so the failure needs no command.
    const failed = await runHostSchedule({
      ...idle,
      settings: ['forceSync=no', 'commitLogCount=10'],
      commands: [
        { kind: 'heal' },
        { kind: 'write', count: 8, bytes: 1 },
        { kind: 'stop', group: [1, 2, 3], how: 'powerCut' },
      ],
    })
    const host = { nowMs: () => 0, pause: () => Promise.resolve(), isStopped: () => false }
    const { simplest, shrinking } = await shrinkHostFailure(failed, 1, host)
    expect(simplest.schedule.settings).toEqual(['forceSync=no'])
    expect(simplest.schedule.commands).toEqual([])
    const { token } = hostFailureOf(simplest, shrinking)
    const { status, stdout } = await fuzz('--replay', token, '--html', html)
    expect(status).toBe(1)
    expect(JSON.parse(stdout)).toMatchObject({
      violation: simplest.violation,
      isAnotherRun: false,
    })
    for (const part of [token, 'RECOVERABLE', 'forceSync=no']) expect(readFileSync(html, 'utf8')).toContain(part)
  })
})
