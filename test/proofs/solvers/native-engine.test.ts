/** Checks how the output and the failures of a Z3 on PATH become verdicts. */
import { chmodSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import { afterEach, describe, expect, it, vi } from 'vitest'
import type { SolverResponse } from '../../../proofs/solvers/engine.js'
import { nativeZ3 } from '../../../proofs/solvers/native-engine.js'
import { sharedDirectory } from '../../support/ensemble.js'

describe('Z3 on PATH', () => {
  const folder = sharedDirectory()
  afterEach(() => vi.unstubAllEnvs())

  /** Runs one check with a fake `z3` that runs the shell script. `timeoutMs` is also the grace period. */
  const checkWith = (script: string, timeoutMs = 20_000): Promise<SolverResponse> => {
    const file = path.join(folder, 'z3')
    writeFileSync(file, `#!/bin/sh\nif [ "$1" = --version ]; then echo Z3 0.0; exit; fi\n${script}\n`)
    chmodSync(file, 0o755)
    vi.stubEnv('PATH', `${folder}:${process.env['PATH'] ?? ''}`)
    const engine = nativeZ3(1, timeoutMs) ?? expect.fail('the fake z3 was not found')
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
