/** The size and the seed of randomized or exhaustive tests. */

/** True in the full run, which `.ci/run --full` and `npm run test:all -- --full` select. */
export const IS_FULL_RUN = process.env['ZAB_FULL'] === '1'

/** Returns `full` in the full run, and `small` in `npm test` and the gate. */
export const sized = <A>(small: A, full: A): A => (IS_FULL_RUN ? full : small)

/** The first seed of a campaign. */
export const SEED = Number(process.env['ZAB_SEED'] ?? 1)
