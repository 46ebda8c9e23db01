/**
 * Runs the scenarios of `zab conform`. The real server must pass all of them, and each mutant must fail its assigned
 * scenario.
 */
import { join } from 'node:path'
import { describe, expect, it } from 'vitest'
import type { ScenarioResult, Selection } from '../../oracle/runners/peer/scenarios/run-scenarios.js'
import { runGenerated, runScenario, runScenarios } from '../../oracle/runners/peer/scenarios/run-scenarios.js'
import { scenarioNames } from '../../oracle/runners/peer/scenarios/scenarios.js'
import type { Bug } from '../../simulation/museum/bug.js'
import { catalogue } from '../../simulation/museum/catalogue.js'
import { refutedInScenario } from '../oracle/protocol/refuted.js'
import { PORTS } from '../../oracle/runners/peer/ensemble.js'
import { sampled } from '../support/campaign.js'
import { temporaryDirectory } from '../support/ensemble.js'
import { freePorts } from '../support/ports.js'
import { ROOT } from '../support/server-process.js'
import { sampleBugs } from '../support/museum.js'
import { mutantCommand } from './mutants/server.js'

const SEED = 1
const SERVER = `exec ${process.execPath} ${join(ROOT, 'dist/bundle/main.js')} server {cfg}`
/** The scenarios whose last step a correct server refuses. */
const ENDS_EARLY = /^(?:full-disk-|longer-log|later-epoch|older-epoch)/

const play = async (name: Selection, command: string): Promise<ScenarioResult> =>
  runScenario(name, {
    ...{ seed: SEED, directory: temporaryDirectory(), ports: await freePorts(PORTS), except: [] },
    subjectCommand: (zooCfg) => command.replaceAll('{cfg}', zooCfg),
  })

describe('the unmodified server', () => {
  it.each(sampled(3, scenarioNames))('passes scenario %s', async (name) => {
    const { abortReason, verdict } = await play(name, SERVER)
    expect(verdict).toMatchObject({ kind: 'Consistent' })
    if (!ENDS_EARLY.test(name)) expect(abortReason).toBeUndefined()
  })

  it('leads the first epoch', async () => {
    expect(await play({ voters: 5, steps: ['lead', 'write'] }, SERVER)).toMatchObject({
      verdict: { kind: 'Consistent' },
    })
  })
})

describe('a server that fails outside the protocol', () => {
  it('violates RECV-10 if it exits after a crash', async () => {
    const startsOnce = `mkdir ${temporaryDirectory()}/started && ${SERVER}`
    expect(await play({ voters: 3, steps: ['sync', 'crash', 'sync'] }, startsOnce)).toMatchObject({
      selection: { steps: ['sync', 'crash'] },
      verdict: { property: 'RESTART', clauses: ['RECV-10', 'SYNC-14', 'LIVE-1'] },
    })
  })

  it('gets an inconclusive verdict if it exits during a fixed scenario', async () => {
    expect(await play('late-learners', 'exit 1')).toMatchObject({
      verdict: { kind: 'Inconclusive', reasons: expect.arrayContaining([expect.stringContaining('exit code 1')]) },
      isReportable: true,
    })
  })

  it('gets an inconclusive verdict if it closes its connections some time before it exits', async () => {
    // The file size limit stops the server when its log grows. The shell around it exits later.
    expect(await play('full-disk-history', `(ulimit -f 4; ${SERVER}); sleep 0.3; exit 7`)).toMatchObject({
      verdict: { kind: 'Inconclusive', reasons: expect.arrayContaining([expect.stringContaining('exit code 7')]) },
    })
  })

  it('gets an inconclusive verdict if it does not complete a sequence', async () => {
    // The file size limit stops the server when its log grows.
    expect(await play({ voters: 3, steps: ['sync', 'write-many'] }, `ulimit -f 4; ${SERVER}`)).toMatchObject({
      selection: { steps: ['sync', 'write-many'] },
      verdict: { kind: 'Inconclusive' },
    })
  })

  it('gets an inconclusive verdict if it does not start for a generated scenario', async () => {
    const options = {
      ...{ seed: SEED, directory: temporaryDirectory(), ports: await freePorts(PORTS), except: [], budgetMs: Infinity },
      ...{ subjectCommand: () => 'false', stop: new AbortController().signal, progress: () => undefined },
    }
    expect(await runGenerated(1, options, () => undefined)).toMatchObject({ verdicts: [{ kind: 'Inconclusive' }] })
  })
})

it('lists the scenarios that do not fit the budget as skipped', async () => {
  const options = {
    ...{ seed: SEED, directory: temporaryDirectory(), ports: await freePorts(PORTS), except: [], budgetMs: -1 },
    subjectCommand: (zooCfg: string) => SERVER.replace('{cfg}', zooCfg),
    ...{ stop: new AbortController().signal, progress: () => undefined },
  }
  expect(await runScenarios(['late-learners'], options)).toMatchObject({ verdicts: [], skipped: ['late-learners'] })
})

describe('a server with a bug', () => {
  it.each(sampleBugs(refutedInScenario))('is detected (bug %s, scenario %s)', async (id, name) => {
    const { verdict } = await play(name, `exec ${mutantCommand(id)}`)
    const { breaks }: Bug = catalogue[id]
    const clauses = verdict.kind === 'Violation' ? verdict.clauses : []
    expect({ clauses, named: clauses.some((clause) => breaks.some((each) => each === clause)) }).toMatchObject({
      named: true,
    })
  })
})
