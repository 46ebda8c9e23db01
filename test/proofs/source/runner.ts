/** Runs calls in Lean with Source/Run.lean, and compares the results with Node's. */
import { spawnSync } from 'node:child_process'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { isDeepStrictEqual } from 'node:util'
import { expect } from 'vitest'
import type { Files } from '../../../proofs/source/lake.js'
import { buildIn } from '../../../proofs/source/lake.js'
import { RUN, read } from '../../../proofs/source/project.js'
import { ROOT } from '../../support/server-process.js'
import type { Call } from './calls.js'

/** Lean prints a line per traced call, which exceeds the default buffer. */
const MAX_OUTPUT_BYTES = 2 ** 29

/** A call whose results differ. `index` is its position among the calls. */
export interface Difference {
  readonly index: number
  readonly input: string
  readonly node: unknown
  readonly lean: unknown
}

/** Runs the calls. Returns those whose results differ from Node's, and the lines of standard error. */
export type Runner = (calls: readonly Call[]) => {
  readonly differences: readonly Difference[]
  readonly printed: ReadonlySet<string>
}

/** Builds the translation and the models of a project in the directory `cwd`. It checks no proof. */
export const buildRunner = async (cwd: string, project: Files): Promise<Runner> => {
  const files = new Map([...project, [RUN, read(ROOT, RUN)]])
  const build = await buildIn(cwd, files, { jobs: 2, targets: ['Lease.Run', 'Replay.Statement', 'Source.Spec'] })
  expect(build.isSuccess, build.output).toBe(true)
  return (calls) => {
    writeFileSync(join(cwd, 'calls'), calls.map(({ input }) => input).join('\n'))
    const options = { cwd, encoding: 'utf8', maxBuffer: MAX_OUTPUT_BYTES } as const
    const { status, stdout, stderr } = spawnSync('lake', ['env', 'lean', '--run', RUN, 'calls'], options)
    expect(status, stdout.slice(-1000) + stderr.slice(-1000)).toBe(0)
    const results = stdout.trimEnd().split('\n')
    expect(results).toHaveLength(calls.length)
    const differences = calls
      .map(({ input, output }, index) => ({ index, input, node: parse(output), lean: parse(results[index] ?? '') }))
      .filter(({ node, lean }) => !isDeepStrictEqual(node, lean))
    return { differences, printed: new Set(stderr.split('\n')) }
  }
}

/** Drops undefined fields, and the duration of the liveness timer, which is a fraction of a tick in Node. */
const parse = (line: string): unknown =>
  JSON.parse(line, (_, value): unknown =>
    value?.timer === 'liveness' ? { ...value, afterMs: 0 } : (value ?? undefined),
  )
