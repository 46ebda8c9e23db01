/** The size and the seed of randomized or exhaustive tests. */

/** True in the full run, which `.ci/run --nightly` and `npm run test:all -- --full` select. It does not repeat the gate. */
export const OMITS_GATE = process.env['ZAB_FULL'] === 'only'

/** `ZAB_FULL=1` selects the tests and sizes of the full run, and keeps the gate's tests too. */
const IS_FULL_RUN = OMITS_GATE || process.env['ZAB_FULL'] === '1'

/** Returns `full` in the full run, and `small` in `npm test` and the gate. */
export const sized = <A>(small: A, full: A): A => (IS_FULL_RUN ? full : small)

/** The first seed of a campaign. */
export const SEED = Number(process.env['ZAB_SEED'] ?? 1)

/** Returns the rows of a table of tests in the full run, and no rows otherwise. Spread the result into the table. */
export const inFullRun = <const Row>(...rows: readonly Row[]): readonly Row[] => sized([], rows)

/** Options of Node for short-lived processes, which spend more time on inlining than it saves. */
export const SHORT_LIVED = sized(['--no-turbo-inlining'], [])

/** Detects a hung command. Some commands compute for more than a minute on a busy machine, and longer in the full run. */
export const COMMAND_TIMEOUT_MS = sized(240_000, 840_000)

/** Returns all rows of a table of similar tests in the full run. Otherwise returns one row per `step` rows. */
export const sampled = <Row>(step: number, rows: readonly Row[]): readonly Row[] =>
  rows.filter((_, index) => index % sized(step, 1) === 0)

/** Returns one case per `small` cases, and in the full run one per `full`. The seed chooses which. */
export const thinned = <Case>(small: number, full: number, cases: readonly Case[]): readonly Case[] =>
  cases.filter((_, index) => (index + SEED - 1) % sized(small, full) === 0)
