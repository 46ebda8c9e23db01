/** The order of the cases in a search of this project's servers. It depends only on the options. */
import { faultNames, hostFaultNames } from '../world/faults.js'
import { seedOfCase } from '../world/random.js'
import type { Shard } from './campaign.js'
import type { FuzzOptions } from './fuzz.js'
import type { Level } from './levels.js'
import { levelOfCase } from './levels.js'

/** Names one schedule: the one with this number, counted from 0, that a level draws from this seed. */
export interface Case {
  readonly level: Level
  readonly seed: number
  readonly number: number
  /** Gives the schedule other latencies and crash points than those that it was drawn with. */
  readonly timingSeed?: number
}

/** The options that decide which schedule a case has. */
export type DrawOptions = Pick<FuzzOptions, 'servers' | 'observers' | 'clients' | 'faults'>

export const DEFAULT_DRAW: DrawOptions = { observers: 1, clients: 3, faults: [...faultNames, ...hostFaultNames] }

/** Returns whether a search draws the schedules of the default search. */
export const isDefaultDraw = ({ servers, observers, clients, faults }: DrawOptions): boolean =>
  servers === undefined &&
  observers === DEFAULT_DRAW.observers &&
  clients === DEFAULT_DRAW.clients &&
  DEFAULT_DRAW.faults.every((name) => faults.includes(name))

/**
 * The numbers of a few cases of the default search that together reach all the branches of a long one.
 * Those that add the most branches per step come first.
 */
export type Corpus = { readonly seed: number } & Readonly<Record<Level, readonly number[]>>

/**
 * Yields the cases of a shard. Each level counts its own, so it draws the same schedules with and without the other.
 * Every second case comes from the corpus, as long as that lasts. The shards share it out.
 */
export function* casesOf(
  seed: number,
  shard: Shard,
  levels: readonly Level[],
  corpus?: Corpus,
): Generator<Case, never> {
  // Shards interleave their positions, so that no two shards run the same schedule.
  const positionOf = (count: number): number => count * shard.count + shard.index - 1
  const counts = { world: 0, host: 0 }
  for (;;) {
    const level = levelOfCase(levels, counts.world + counts.host)
    const count = counts[level]++
    const saved = count % 2 === 0 ? corpus?.[level][positionOf(count / 2)] : undefined
    yield corpus === undefined || saved === undefined
      ? { level, seed, number: positionOf(count) }
      : { level, seed: corpus.seed, number: saved, timingSeed: seedOfCase(seed, positionOf(count)) }
  }
}
