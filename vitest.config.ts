/**
 * Three groups of tests, one after the other; a full machine must never look like a broken protocol.
 *
 * Pure tests share the machine, two files at a time, and two processes: a new one for each file would take longer than most files
 * do. Tests that start real servers mostly wait for them, so four of them go together, each file in a process of its own. Those
 * that measure, or disturb real servers for as long as a clock says, own the machine. Those that take longest are a group apart.
 */
import { fileURLToPath } from 'node:url'
import { defineConfig } from 'vitest/config'

const root = fileURLToPath(new URL('.', import.meta.url))

/** Real servers, and how long something takes. */
const measured = [
  'test/cli/bench/**/*.test.ts',
  'test/faults/chaos/chaos.test.ts',
  'test/hostile/processes/impostor.test.ts',
  'test/interop/conform.test.ts',
]

/** What takes half a minute or more: `npm run test:long`, so that `npm test` takes less than ten. CI runs both. */
const long = [
  'test/cli/explore/parallel.test.ts',
  'test/deploy/{fuzz-runs,package}.test.ts',
  'test/hostile/processes/{lock,lost-disk}.test.ts',
  'test/interop/{apache,node,reconfiguration,scenes}.test.ts',
  'test/interop/differential/**/*.test.ts',
  'test/interop/rolling/apache.test.ts',
  'test/proofs/museum/explored.test.ts',
  'test/shell/storage/lock-generations.test.ts',
]

/** Tests that start real servers. */
const realProcesses = [
  'test/cli/serve.bundled.test.ts',
  'test/faults/**/*.test.ts',
  'test/interop/**/*.test.ts',
  'test/hostile/processes/**/*.test.ts',
  'test/vectors/api.test.ts',
]

/** They mostly wait for their servers. */
const fourAtOnce = {
  pool: 'forks',
  maxWorkers: 4,
  testTimeout: 180_000,
  hookTimeout: 120_000,
  sequence: { groupOrder: 1 },
} as const

export default defineConfig({
  root,
  test: {
    retry: 0,
    projects: [
      {
        root,
        test: {
          name: 'pure',
          include: ['test/**/*.test.ts'],
          exclude: [...realProcesses, ...measured, ...long],
          pool: 'forks',
          isolate: false,
          maxWorkers: 2,
          testTimeout: 60_000,
          hookTimeout: 60_000,
          sequence: { groupOrder: 0 },
        },
      },
      {
        root,
        test: {
          name: 'processes',
          include: realProcesses,
          exclude: [...measured, ...long],
          ...fourAtOnce,
        },
      },
      {
        root,
        test: {
          name: 'long',
          include: long,
          ...fourAtOnce,
        },
      },
      {
        root,
        test: {
          name: 'measured',
          include: measured,
          pool: 'forks',
          maxWorkers: 1,
          fileParallelism: false,
          testTimeout: 180_000,
          hookTimeout: 120_000,
          sequence: { groupOrder: 2 },
        },
      },
    ],
  },
})
