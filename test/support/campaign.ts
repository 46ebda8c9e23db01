/** The size and the seed of randomized or exhaustive tests. */

/** True in the full run, which `.ci/run --nightly` and `npm run test:all -- --full` select. */
const IS_FULL_RUN = process.env['ZAB_FULL'] === '1'

/** Returns `full` in the full run, and `small` in `npm test` and the gate. */
export const sized = <A>(small: A, full: A): A => (IS_FULL_RUN ? full : small)

/** The first seed of a campaign. */
export const SEED = Number(process.env['ZAB_SEED'] ?? 1)

/** Returns the rows of a table of tests in the full run, and no rows otherwise. Spread the result into the table. */
export const inFullRun = <const Row>(...rows: readonly Row[]): readonly Row[] => sized([], rows)

/** Options of Node for short-lived processes, which spend more time on inlining than it saves. */
export const SHORT_LIVED = sized(['--no-turbo-inlining'], [])

/** Returns all rows of a table of similar tests in the full run. Otherwise returns one row per `step` rows. */
export const sampled = <Row>(step: number, rows: readonly Row[]): readonly Row[] =>
  rows.filter((_, index) => index % sized(step, 1) === 0)
