/** Runs the proof with Z3 from npm. Also checks that injected bugs and solver failures make the proof fail. */
import { chmodSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import { fileURLToPath } from 'node:url'
import { afterAll, afterEach, beforeAll, describe, expect, it, vi } from 'vitest'
import type { Cores } from '../../../../proofs/induction/cores.js'
import { cuts } from '../../../../proofs/induction/cuts.js'
import { invariant } from '../../../../proofs/induction/invariant.js'
import { hypothesesOf, obligationsOf } from '../../../../proofs/induction/obligations.js'
import { recordedCores } from '../../../../proofs/induction/recorded-cores.js'
import { properties } from '../../../../spec/properties.js'
import type { Statement, System } from '../../../../spec/logic/system.js'
import { zab } from '../../../../spec/zab.js'
import { discharge, dischargeAll } from '../../../../proofs/solvers/discharge.js'
import type { SolverResponse, Engine } from '../../../../proofs/solvers/engine.js'
import { nativeZ3 } from '../../../../proofs/solvers/native-engine.js'
import { startNpmEngine } from '../../../../proofs/solvers/npm-engine.js'
import { exitCodeOf, prove } from '../../../../tools/cli/prove/prove.js'
import { sharedDirectory } from '../../../support/ensemble.js'
import { captureOutput } from '../../../support/run-command.js'

const obligations = obligationsOf(zab, invariant, properties, cuts)
const attempts = { seed: 0, timeoutMs: 20_000, seeds: 1 }

const fake = (name: string): string => fileURLToPath(new URL(name, import.meta.url))

it('exits with 4 if a proof obligation was not generated, and names that obligation', async () => {
  const flags = { system: 'abstract', jobs: 1, seed: 0, seeds: 1, timeout: 20_000, root: '.', json: true } as const
  const { status, stdout } = await captureOutput(() => prove(flags, obligations.slice(1)))
  expect([status, JSON.parse(stdout)]).toEqual([
    4,
    { proved: false, gaps: [{ kind: 'MissingObligation', obligation: obligations[0]?.name }] },
  ])
})

describe('the proof with Z3', () => {
  let engine: Engine
  beforeAll(async () => {
    engine = await startNpmEngine(1)
  })
  afterAll(() => engine.close())

  it('discharges every obligation from its recorded unsat core', async () => {
    const results = await dischargeAll(engine, zab, obligations, recordedCores, attempts, () => undefined)
    expect(results.flatMap(({ verdict, obligation }) => (verdict === 'discharged' ? [] : [obligation.name]))).toEqual(
      [],
    )
    expect(results.flatMap(({ isByRecord, obligation }) => (isByRecord ? [] : [obligation.name]))).toEqual([])
  }, 180_000)

  /**
   * Returns the verdict for one proof obligation after the system or invariant has been modified. Uses the recorded
   * unsat core if it is still valid.
   */
  const verdictOf = async (
    name: string,
    system: System,
    statements: readonly Statement[],
    cores: Cores,
    timeoutMs = 1_000,
  ) => {
    const obligation = obligationsOf(system, statements, properties, cuts).find((one) => one.name === name)
    if (obligation === undefined) throw new Error(`no obligation ${name}`)
    return (await discharge(engine, system, obligation, cores, { ...attempts, timeoutMs })).verdict
  }

  it.each([
    ['commit', 'a quorum has acknowledged', 'commit / commit quorum'],
    ['adopt', 'the log is synchronized with the epoch', 'adopt / a log is at least as recent as the adopted epoch'],
    ['deliver', 'the transaction is committed', 'deliver / past deliveries are committed'],
  ])('fails for %s without the guard "%s"', async (name, guard, obligation) => {
    const actions = zab.actions.map((action) =>
      action.name === name ? { ...action, guards: action.guards.filter((one) => one.name !== guard) } : action,
    )
    expect(await verdictOf(obligation, zab, invariant, recordedCores, attempts.timeoutMs)).toBe('discharged')
    expect(await verdictOf(obligation, { ...zab, actions }, invariant, recordedCores)).not.toBe('discharged')
  })

  it('fails to prove a property when a required conjunct is removed from the invariant', async () => {
    const fewer = invariant.filter(({ name }) => name !== 'past deliveries are committed')
    expect(await verdictOf('properties / integrity', zab, fewer, recordedCores)).not.toBe('discharged')
  })

  it('returns unknown for malformed SMT-LIB input', async () => {
    const response = await engine.check({ text: '(assert (', assumptions: [], seed: 0, timeoutMs: 1_000 })
    expect(response.verdict).toBe('unknown')
  })
})

describe('solver failure handling', () => {
  const obligation = obligations.find(({ premises }) => premises.length > 0) ?? raise('no obligation has premises')
  const partialCores: Cores = {
    [obligation.name]: hypothesesOf(obligation)
      .slice(0, 1)
      .map(({ name }) => name),
  }

  const fakeEngine = (...verdicts: readonly SolverResponse['verdict'][]): Engine => {
    const left = [...verdicts]
    return {
      name: 'fake',
      check: async () => ({ verdict: left.shift() ?? 'unknown', reason: 'timeout', core: [], model: 'here', ms: 1 }),
      close: () => undefined,
    }
  }
  const dischargeWith = (...verdicts: readonly SolverResponse['verdict'][]) =>
    discharge(fakeEngine(...verdicts), zab, obligation, partialCores, attempts)

  it('reports unknown when every attempt times out', async () => {
    expect(await dischargeWith('unknown', 'unknown')).toMatchObject({
      verdict: 'unknown',
      remark: 'timeout',
      attempts: 2,
    })
  })

  it('exits with 3 only if timeouts are the only reason for an incomplete proof', async () => {
    const [proved, timedOut, refuted] = [
      await dischargeWith('unsat'),
      await dischargeWith(),
      await dischargeWith('sat', 'sat'),
    ]
    const crashed = { ...timedOut, remark: 'SIGSEGV' }
    const exitCodes = [proved, timedOut, crashed, refuted].map((result) =>
      exitCodeOf([{ engine: 'fake', seed: 0, seconds: 1, asked: 2, results: [timedOut, result] }]),
    )
    expect(exitCodes).toEqual([3, 3, 4, 1])
  })

  it('treats sat as a refutation only if all hypotheses were asserted', async () => {
    expect(await dischargeWith('sat', 'unsat')).toMatchObject({ verdict: 'discharged', isByRecord: false })
    expect(await dischargeWith('sat', 'unknown')).toMatchObject({ verdict: 'unknown' })
    expect(await dischargeWith('sat', 'sat')).toMatchObject({ verdict: 'refuted', remark: 'here' })
  })

  it('reports unknown when the solver process crashes', async () => {
    const engine = await startNpmEngine(1, fake('fake-solver.mjs'))
    const result = await discharge(engine, zab, obligation, {}, attempts)
    engine.close()
    expect(result).toMatchObject({ verdict: 'unknown', remark: expect.stringMatching(/\S/) })
  })

  it('rejects when the solver process fails to start', async () => {
    await expect(startNpmEngine(1, fake('dead-solver.mjs'))).rejects.toThrow()
  })
})

function raise(text: string): never {
  throw new Error(text)
}

describe('Z3 on PATH', () => {
  const folder = sharedDirectory()
  afterEach(() => vi.unstubAllEnvs())

  /** Runs one check with a fake `z3` that runs the shell script. `timeoutMs` is also the grace period. */
  const checkWith = (script: string, timeoutMs = 20_000): Promise<SolverResponse> => {
    const file = path.join(folder, 'z3')
    writeFileSync(file, `#!/bin/sh\nif [ "$1" = --version ]; then echo Z3 0.0; exit; fi\n${script}\n`)
    chmodSync(file, 0o755)
    vi.stubEnv('PATH', `${folder}:${process.env['PATH'] ?? ''}`)
    const engine = nativeZ3(1, timeoutMs) ?? raise('the fake z3 was not found')
    return engine.check({ text: '', assumptions: [], seed: 0, timeoutMs })
  }

  it.each(['unsat', 'sat', 'unknown'])('returns %s when the solver prints it', async (verdict) => {
    expect(await checkWith(`echo ${verdict}`)).toMatchObject({ verdict })
  })

  it.each([
    ['dies', 'kill -9 $$', undefined],
    ['hangs', `exec '${process.execPath}' -e 'setTimeout(console.log, 60000, "unsat")'`, 100],
  ])('returns unknown with a reason when the solver %s', async (_, script, timeoutMs) => {
    expect(await checkWith(script, timeoutMs)).toMatchObject({
      verdict: 'unknown',
      reason: expect.stringMatching(/\S/),
    })
  })
})
