/** Guesses how long the phases take, for the display of the remaining time. */
import type { BenchSize, Phase } from './options.js'
import { cachedLeavesOf, steadySecondsOf } from './options.js'

/** The time to start an ensemble, or to replace its leader. */
const ELECTION_SECONDS = 3
const CREATES_PER_SECOND = 8000

/** Returns the seconds that each phase takes for one implementation on a small machine. */
export const expectedSecondsOf = (size: BenchSize): Readonly<Record<Phase, number>> => {
  const load = 1 + size.warmupSeconds + size.seconds
  const tree = ELECTION_SECONDS + size.nodes / CREATES_PER_SECOND
  return {
    start: size.starts * ELECTION_SECONDS,
    memory: ELECTION_SECONDS,
    writes: load,
    reads: load,
    latency: 3 * load,
    sync: 2 * load,
    failover: size.kills * ELECTION_SECONDS,
    pause: size.kills * ELECTION_SECONDS,
    'catch-up': tree,
    restart: tree,
    steady: tree + size.warmupSeconds + steadySecondsOf(size),
    discovery: load,
    'large-value': load,
    'multi-read': load,
    'large-write': load,
    'large-multi': load,
    idle: 2 * ELECTION_SECONDS + load,
    'watch-failover': 5 * ELECTION_SECONDS,
    cache: ELECTION_SECONDS + (10 * cachedLeavesOf(size)) / CREATES_PER_SECOND,
  }
}
