/**
 * `npx vitest` runs the files of `npm test`. `--mode GROUP` selects a group from test/groups/groups.ts instead.
 * `--mode any PATH` runs the files under a path, regardless of their group.
 */
import { availableParallelism } from 'node:os'
import { join, relative } from 'node:path'
import type { Plugin } from 'vitest/config'
import { defineConfig } from 'vitest/config'
import { EXPLORE_TIMEOUT_MS, groupOf, groups, testFiles } from './test/groups/groups.js'

/** This file runs a few seeds in `npm test` and all of its seeds in the explore group. */
const SAMPLED = 'test/model/simulator/world.test.ts'
const SAMPLE = { ZAB_RUNS: process.env['ZAB_RUNS'] ?? '25' }

/** These files load or disturb real servers for a fixed time, so each needs the whole machine. */
const EXCLUSIVE = /^test\/(tools\/bench\/|hostile\/processes\/impostor|interop\/conform)/

const tags = [
  { name: 'gate', description: 'Too slow for npm test, which runs the other tests of the file.' },
  { name: 'full', description: 'Too slow for the gate. Only the full run includes it.' },
]

/** Timeouts only detect hangs. They are long enough for a machine that is busy with other work. */
const common = { tags, testTimeout: 300_000, hookTimeout: 300_000, setupFiles: 'test/support/seed.ts' }

/** Workers are reused, because loading the sources takes longer than running most files. */
const computing = { ...common, isolate: false, maxWorkers: Math.min(8, availableParallelism()) }

const BUILT = /\/dist\/(src|spec|model|proofs|oracle)\/.*\.js$/

/**
 * Redirects imports of the sources to dist/, which Node loads directly. Vitest turns each use of an import into a
 * getter call, which slows long computations by about 40%. `--mode any` runs the sources, for exact stack traces.
 */
const useBuild: Plugin = {
  name: 'use-build',
  enforce: 'pre',
  resolveId: (source, importer = '') => {
    const built = join(import.meta.dirname, 'dist', relative(import.meta.dirname, join(importer, '..', source)))
    return source.startsWith('.') && BUILT.test(built) ? built : undefined
  },
}

const optionsFor = (mode: string) => {
  const files = testFiles()
  if (mode === 'any') return { ...computing, include: [...files] }
  if (!groups.some(({ name }) => name === mode)) {
    const exclude = files.filter((file) => groupOf(file) !== 'quick')
    return { ...computing, include: ['test/**/*.test.ts'], exclude, env: SAMPLE }
  }
  const own = files.filter((file) => groupOf(file) === mode)
  if (mode === 'commands') return { ...computing, include: own }
  if (mode === 'explore') {
    const timeouts = { testTimeout: EXPLORE_TIMEOUT_MS, hookTimeout: EXPLORE_TIMEOUT_MS }
    return { ...computing, ...timeouts, include: [...own, SAMPLED], server: { deps: { external: [BUILT] } } }
  }
  const stages = [
    // Tests of real servers mostly wait, so four run at once.
    { name: 'parallel', include: own.filter((file) => !EXCLUSIVE.test(file)), maxWorkers: 4 },
    { name: 'exclusive', include: own.filter((file) => EXCLUSIVE.test(file)), maxWorkers: 1 },
  ]
  return {
    projects: stages.map((stage, groupOrder) => ({ test: { ...common, ...stage, sequence: { groupOrder } } })),
  }
}

export default defineConfig(({ mode }) => ({
  plugins: mode === 'explore' ? [useBuild] : [],
  test: { globalSetup: 'test/support/setup.ts', ...optionsFor(mode) },
}))
