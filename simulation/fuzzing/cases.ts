/** The order of the cases in a search of this project's servers. It depends only on the options. */
import type { Shard } from './campaign.js'
import type { Level } from './levels.js'
import { levelOfCase } from './levels.js'

/** Names one schedule: the one with this number, counted from 0, that a level draws from this seed. */
export interface Case {
  readonly level: Level
  readonly seed: number
  readonly number: number
}

/** Yields the cases of a shard. Each level counts its own, so it draws the same schedules with and without the other. */
export function* casesOf(seed: number, shard: Shard, levels: readonly Level[]): Generator<Case, never> {
  const counts = { world: 0, host: 0 }
  for (;;) {
    const level = levelOfCase(levels, counts.world + counts.host)
    // Shards interleave their case numbers, so that no two shards draw the same schedule.
    yield { level, seed, number: counts[level] * shard.count + shard.index - 1 }
    counts[level] += 1
  }
}
