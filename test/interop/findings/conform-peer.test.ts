/** Runs `zab conform --server` against Apache ZooKeeper. A test of a bug fails once a release fixes that bug. */
import { join } from 'node:path'
import { expect, it } from 'vitest'
import type { CheckResult } from '../../../oracle/report/results.js'
import type { ScenarioName } from '../../../oracle/runners/peer/scenarios/scenarios.js'
import { scenarioNames } from '../../../oracle/runners/peer/scenarios/scenarios.js'
import { sampled } from '../../support/campaign.js'
import type { Release } from '../../support/apache.js'
import { apacheCommand, RELEASE } from '../../support/apache.js'
import { temporaryDirectory } from '../../support/ensemble.js'
import { ROOT } from '../../support/server-process.js'
import { startZab } from '../../support/zab-process.js'
import { parseReport } from '../../support/json-report.js'

/** The server of the documented commands, with options that make Java start faster. */
const DOCUMENTED = 'dist/zookeeper/server {cfg}'
const JVMFLAGS = '-Xmx256m -XX:+UseSerialGC -XX:TieredStopAtLevel=1'

const serverWith = (flag = ''): string =>
  RELEASE === '3.9'
    ? `JVMFLAGS='${JVMFLAGS} ${flag}' exec ${join(ROOT, DOCUMENTED)}`
    : `exec ${apacheCommand().toSpliced(1, 0, flag).join(' ')} {cfg}`

/** The budget only has to outlast the run, so that results do not depend on the machine's speed. */
const runPeerTest = async (
  args: readonly string[],
  server = serverWith(),
): Promise<{ readonly code: number | string; readonly results: readonly CheckResult[] }> => {
  const common = ['--server', server, '--out-dir', temporaryDirectory(), '--budget', '10m', '--json']
  const { code, output } = await startZab(['conform', ...common, ...args]).waitForExit()
  const report = parseReport(output.split('\n').find((line) => line.startsWith('{')) ?? expect.fail(output))
  return { code, results: report.results }
}

const violation = (clause: string, property: string) => ({
  verdict: {
    kind: 'Violation',
    property,
    clauses: expect.toSatisfy((ids: readonly string[]) => ids[0] === clause),
    apacheBug: expect.stringContaining('findings/README.md#'),
  },
})

const REFUTED: Readonly<Record<Release, readonly (readonly [ScenarioName, clause: string, property: string])[]>> = {
  '3.9': [
    ['log-gap-3', 'SYNC-4', 'TRUNC'],
    ['log-gap-5', 'SYNC-4', 'PROPOSAL'],
    ['kill-before-epoch', 'RECV-10', 'RESTART'],
  ],
  '3.8': [
    ['log-gap-3', 'SYNC-4', 'TRUNC'],
    ['log-gap-5', 'SYNC-4', 'PROPOSAL'],
  ],
}

it.each(sampled(2, REFUTED[RELEASE]))('scenario %s finds a violation of %s (%s)', async (name, clause, property) => {
  expect(await runPeerTest(['--scenario', name])).toMatchObject({ code: 1, results: [violation(clause, property)] })
})

it('finds no log gap with snapshotSizeFactor=-1', { tags: 'full' }, async () => {
  const server = serverWith('-Dzookeeper.snapshotSizeFactor=-1')
  expect(await runPeerTest(['--scenario', 'log-gap-3', 'log-gap-5'], server)).toMatchObject({ code: 0 })
})

// 3.8.0 acknowledges NEWLEADER too early, which ends most scenarios before they reach other bugs.
if (RELEASE === '3.9') {
  it('finds no violation in the other scenarios', { tags: 'full' }, async () => {
    const others = scenarioNames.filter((name) => REFUTED[RELEASE].every(([refuted]) => refuted !== name))
    expect(await runPeerTest(['--scenario', ...others])).toMatchObject({ code: 0 })
  })

  // The first sequence of this seed loses writes. A change to the generator requires a new seed.
  it('finds the lost writes in a generated scenario', { tags: 'full' }, async () => {
    expect(await runPeerTest(['--cases', '1', '--seed', '38', '--shrink', '1s'])).toMatchObject({
      code: 1,
      results: [violation('SYNC-4', 'PROPOSAL')],
    })
  })

  it('shrinks a failing sequence', { tags: 'full' }, async () => {
    expect(await runPeerTest(['--scenario', '5:elect,write,snap-kill,sync', '--shrink', '10m'])).toMatchObject({
      code: 1,
      results: [{ subject: 'scenario 3:write,snap-kill', ...violation('RECV-10', 'RESTART') }],
    })
  })

  it('finds that TRUNC to the zxid of a snapshot keeps an uncommitted transaction', async () => {
    const sequence = '3:write,snap,tail,sync,crash'
    expect(await runPeerTest(['--scenario', sequence])).toMatchObject({
      code: 1,
      results: [violation('RECV-7', 'log')],
    })
  })
}
