/**
 * The expected state counts with all reductions enabled. A different count means that the core or the explorer changed
 * behaviour.
 */
import { spawnSync } from 'node:child_process'
import { totalmem } from 'node:os'
import { EXIT } from '../../../../tools/cli/exit-code.js'
import { zabProgram } from '../../../support/zab-process.js'

const BOUND_OPTIONS = ['--servers', '--transactions', '--timeouts', '--restarts', '--joiners', '--reconfigurations']

/** Bounds are in the order of `BOUND_OPTIONS`. If `states` is absent, only the verdict is checked. */
type PinnedCount = readonly [bounds: readonly number[], states?: number]

/** Checked in CI by explore.test.ts. */
export const smallCounts = [
  [[3, 2, 0, 0], 1876],
  [[2, 2, 1, 1], 31_058],
  [[3, 1, 1, 0], 24_862],
  [[3, 1, 0, 1], 26_538],
] as const satisfies readonly PinnedCount[]

/** Too slow for CI. Ordered by size. */
export const largeCounts: readonly PinnedCount[] = [
  [[3, 2, 1, 0], 127_470],
  [[3, 2, 0, 1], 156_737],
  [[3, 1, 0, 0, 0, 1]],
  [[2, 1, 0, 0, 1, 1]],
  [[2, 1, 1, 1, 0, 1]],
  [[2, 0, 1, 0, 1, 1]],
]

/** Searches with `--progress --stops 0` that are too slow for CI. */
export const largeProgressCounts: readonly PinnedCount[] = [
  [[2, 1, 1, 1], 4_726_815],
  [[3, 0, 1, 0], 42_064_613],
]

/** Lifts Node's heap limit, so that only `--max-megabytes` bounds the memory. */
const HEAP_OPTION = `--max-old-space-size=${Math.floor(totalmem() / 2 ** 20)}`

/** Runs `zab explore` with `options` for each entry. Stops at the first failure and returns its exit code. */
export const checkCounts = (counts: readonly PinnedCount[], options: readonly string[]): number => {
  for (const [bounds, expected] of counts) {
    const command = ['explore', ...bounds.map((bound, index) => `${BOUND_OPTIONS[index]}=${bound}`), ...options]
    process.stdout.write(`zab ${command.join(' ')}\n`)
    const { status, stdout } = spawnSync(process.execPath, [HEAP_OPTION, zabProgram(), ...command, '--json'], {
      encoding: 'utf8',
      stdio: ['ignore', 'pipe', 'inherit'],
    })
    if (status !== EXIT.held) {
      process.stdout.write(stdout)
      return status ?? EXIT.unknown
    }
    const states = Number(JSON.parse(stdout).states)
    if (expected !== undefined && states !== expected) {
      process.stderr.write(`error: expected ${expected} states, found ${states}\n`)
      return EXIT.violated
    }
    process.stdout.write(`  held, ${states} states\n`)
  }
  return EXIT.held
}
