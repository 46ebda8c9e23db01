import { type Limits, limitsFor } from '../../src/configuration/limits.js'

/** The limits of a host with 1 GiB of memory. */
export const hostLimits: Limits = limitsFor(2 ** 30)
