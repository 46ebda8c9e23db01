/** Makes every property test deterministic. `ZAB_SEED` changes the seed of the properties that do not set their own. */
import fc from 'fast-check'

fc.configureGlobal({ seed: Number(process.env['ZAB_SEED'] ?? 1) })
