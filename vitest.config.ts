/**
 * `npx vitest` runs the files of `npm test` from their sources, including their slow tests. `--mode quick` is `npm test`,
 * and `--mode GROUP` selects a group from test/groups/groups.ts. `--mode any PATH` runs the files under a path from
 * their sources, regardless of their group. `ZAB_FULL=1` adds the tests and sizes of the full run, and
 * `ZAB_FULL=only` omits a group's other tests.
 */
import { availableParallelism } from 'node:os'
import { join, relative } from 'node:path'
import type { Plugin, TestUserConfig } from 'vitest/config'
import { defineConfig } from 'vitest/config'
import { additionsOf, LONG_TIMEOUT_MS, filesOf, testFiles } from './test/groups/groups.js'
import { OMITS_GATE, SHORT_LIVED, sized } from './test/support/campaign.js'

/** These files load or disturb real servers for a fixed time, or take the bridge, so no other file of their group runs beside them. */
const EXCLUSIVE =
  /^test\/(tools\/bench\/|hostile\/processes\/(brief-stalls|impostor)|interop\/conform-peer|deploy\/runbook)/

const BUILT = /\/dist\/(src|spec|model|proofs|simulation|oracle|tools)\/.*\.js$/
/** Keep in step with `exclude` in tools/build/tsconfig.build.json. */
const NOT_BUILT = /\/dist\/tools\/(explainer\/page|scripts)\//

/**
 * Redirects imports of the sources to dist/, which Node loads directly. Vitest turns each use of an import into a
 * getter call, which slows long computations by about 40%. `vi.mock` and `vi.resetModules` do not affect these modules.
 */
const useBuild: Plugin = {
  name: 'use-build',
  enforce: 'pre',
  resolveId: (source, importer = '') => {
    const built = join(import.meta.dirname, 'dist', relative(import.meta.dirname, join(importer, '..', source)))
    return source.startsWith('.') && BUILT.test(built) && !NOT_BUILT.test(built) ? built : undefined
  },
}

const common = {
  tags: [
    { name: 'gate', description: 'Too slow for npm test. The group "slow" runs it.' },
    { name: 'full', description: 'Too slow for the gate. Only the full run includes it.' },
  ],
  tagsFilter: sized(['!full'], undefined),
  // Timeouts only detect hangs. They are long enough for a machine that is busy with other work.
  testTimeout: sized(300_000, 900_000),
  hookTimeout: sized(300_000, 900_000),
  execArgv: SHORT_LIVED,
  setupFiles: 'test/support/seed.ts',
  server: { deps: { external: [BUILT] } },
}

const computing = {
  ...common,
  // Simulations allocate many short-lived objects, and every core has a worker, so parallel collection only adds work.
  execArgv: [...SHORT_LIVED, '--min-semi-space-size=32', '--max-semi-space-size=32', '--single-threaded-gc'],
  // Workers are reused, because loading the sources takes longer than running most files.
  isolate: false,
  maxWorkers: Math.min(8, availableParallelism()),
}

/** The files of a group, with their tests. The full run selects only the tests that the gate omits or makes smaller. */
const selectionsOf = (group: string): readonly (TestUserConfig & { readonly include: string[] })[] => {
  if (OMITS_GATE) {
    const { larger, tagged } = additionsOf(group)
    return [
      { name: 'larger', include: [...larger] },
      { name: 'tagged', include: [...tagged], tagsFilter: ['full'] },
    ]
  }
  // With `ZAB_FULL=1`, the slow group includes the tests without a tag, because they may have a large size too.
  return group === 'slow'
    ? [sized({ include: [...filesOf(group)], tagsFilter: ['gate && !full'] }, { include: [...filesOf('quick')] })]
    : [{ include: [...filesOf(group)] }]
}

/** Tests of real servers mostly wait, so three files run at once. */
const serverStages = ({ name = 'all', include, ...selection }: ReturnType<typeof selectionsOf>[number]) =>
  [
    { name: `${name}, parallel`, include: include.filter((file) => !EXCLUSIVE.test(file)), maxWorkers: 3 },
    { name: `${name}, exclusive`, include: include.filter((file) => EXCLUSIVE.test(file)), maxWorkers: 1 },
  ].map((stage, groupOrder) => ({ ...common, ...selection, ...stage, sequence: { groupOrder } }))

const projectsOf = (group: string): readonly TestUserConfig[] => {
  const selections = selectionsOf(group)
  switch (group) {
    case 'slow':
    case 'commands':
      return selections.map((selection) => ({ ...computing, ...selection }))
    case 'explore':
    case 'lean':
      return selections.map((selection) => ({
        ...computing,
        ...selection,
        testTimeout: LONG_TIMEOUT_MS,
        hookTimeout: LONG_TIMEOUT_MS,
      }))
    default:
      return selections.flatMap(serverStages)
  }
}

const optionsFor = (mode: string) => {
  switch (mode) {
    case 'test':
      return { ...computing, include: [...filesOf('quick')] }
    case 'any':
      return { ...computing, include: [...testFiles()] }
    case 'quick':
      return {
        ...computing,
        include: [...filesOf('quick')],
        tagsFilter: ['!gate && !full'],
        reporters: './test/groups/summary-reporter.ts',
      }
    default:
      return { projects: projectsOf(mode).map((test) => ({ extends: false, plugins: [useBuild], test })) }
  }
}

export default defineConfig(({ mode }) => ({
  plugins: mode === 'test' || mode === 'any' ? [] : [useBuild],
  test: { globalSetup: 'test/support/setup.ts', ...optionsFor(mode) },
}))
