/** The random fault schedule of `zab conform --server`, and its file format. */
import type { Random } from '../../../simulation/world/random.js'
import { pick } from '../../../simulation/world/random.js'
import type { ServerId } from '../../../src/core/configuration.js'
import type { Either } from 'fp-ts/lib/Either.js'
import { arrayOf, oneOf, readJson, record, taggedUnion, wholeNumber } from '../../../src/text/json.js'
import type { Direction, LinkFault } from './gate.js'

/** Network faults affect the connections that `server` accepts. `cut` closes them, and `release` ends a `LinkFault`. */
export type Move =
  | { readonly kind: 'wait' }
  | { readonly kind: 'kill' | 'start' | 'pause' | 'resume' | 'cut' | 'release'; readonly server: ServerId }
  | (LinkFault & { readonly server: ServerId })

/** A step that runs `afterMs` milliseconds after the previous step. */
export interface TimedMove {
  readonly afterMs: number
  readonly move: Move
}

/** The servers that are currently affected by each kind of injected fault. */
export interface ActiveFaults {
  readonly down: ReadonlySet<ServerId>
  readonly paused: ReadonlySet<ServerId>
  readonly links: ReadonlyMap<ServerId, LinkFault['kind']>
}

export const NO_FAULTS: ActiveFaults = { down: new Set(), paused: new Set(), links: new Map() }

const SHORT_MS: readonly [number, number] = [1, 30]
/** Occasional long delays leave time for an election and synchronization. */
const LONG_MS: readonly [number, number] = [300, 2000]
/** The latency that a `delay` adds. */
const LATENCY_MS: readonly [number, number] = [20, 300]
const DIRECTIONS: readonly [Direction, Direction] = ['inbound', 'outbound']
/** The chance that a move ends a network fault. A hold is brief, and a drop often outlasts syncLimit. */
const RELEASE_PERCENT: Readonly<Record<LinkFault['kind'], number>> = { hold: 60, delay: 10, drop: 6 }

/** Draws the next step. Most steps only delay traffic. Kills occur every few seconds and usually preserve a quorum. */
export const nextMove = (
  random: Random,
  servers: readonly [ServerId, ...ServerId[]],
  faults: ActiveFaults,
): TimedMove => {
  // About one delay in 90 is long.
  const afterMs = random.between(...(random.below(90) === 0 ? LONG_MS : SHORT_MS))
  return { afterMs, move: drawMove(random, servers, faults) }
}

/**
 * Draws a move for a random server. A server with an active fault can only recover from it. Nine times out of ten, a
 * kill or pause must leave a majority running.
 */
const drawMove = (
  random: Random,
  servers: readonly [ServerId, ...ServerId[]],
  { down, paused, links }: ActiveFaults,
): Move => {
  const server = pick(random, servers)
  const percentile = random.below(100)
  const largestMinority = (servers.length - 1) >> 1
  const maxStopped = random.below(10) === 0 ? servers.length : largestMinority
  const canStopServer = down.size + paused.size < maxStopped
  // The thresholds are percentages. A lower chance of recovery makes a fault last longer.
  if (down.has(server)) return percentile < 8 ? { kind: 'start', server } : { kind: 'wait' }
  if (paused.has(server)) return percentile < 30 ? { kind: 'resume', server } : { kind: 'wait' }
  const link = links.get(server)
  if (link !== undefined) return percentile < RELEASE_PERCENT[link] ? { kind: 'release', server } : { kind: 'wait' }
  if (percentile < 2 && canStopServer) return { kind: 'kill', server }
  if (percentile < 3 && canStopServer) return { kind: 'pause', server }
  if (percentile < 5) return { kind: 'cut', server }
  const direction = pick(random, DIRECTIONS)
  if (percentile < 7) return { kind: 'drop', server, direction }
  if (percentile < 9) return { kind: 'delay', server, direction, delayMs: random.between(...LATENCY_MS) }
  return percentile < 60 ? { kind: 'hold', server } : { kind: 'wait' }
}

/** Returns the faults that are active after `move`. */
export const faultsAfter = (faults: ActiveFaults, move: Move): ActiveFaults => {
  const { down, paused, links } = faults
  switch (move.kind) {
    case 'kill':
      return { down: withOne(down, move.server), paused: without(paused, move.server), links }
    case 'start':
      return { ...faults, down: without(down, move.server) }
    case 'pause':
      return { ...faults, paused: withOne(paused, move.server) }
    case 'resume':
      return { ...faults, paused: without(paused, move.server) }
    case 'hold':
    case 'drop':
    case 'delay':
      return { ...faults, links: new Map([...links, [move.server, move.kind]]) }
    case 'release':
      return { ...faults, links: new Map([...links].filter(([server]) => server !== move.server)) }
    case 'cut':
    case 'wait':
      return faults
  }
}

const withOne = (servers: ReadonlySet<ServerId>, server: ServerId): ReadonlySet<ServerId> =>
  new Set([...servers, server])
const without = (servers: ReadonlySet<ServerId>, server: ServerId): ReadonlySet<ServerId> =>
  new Set([...servers].filter((each) => each !== server))

// --- saved schedules, for `zab conform --replay`

export interface Script {
  readonly seed: number
  readonly moves: readonly TimedMove[]
}

const server = { server: wholeNumber(1, 3) }
const oneWay = { ...server, direction: oneOf(...DIRECTIONS) }
const durationMs = wholeNumber(0, 3_600_000)

const move = taggedUnion<Move, 'kind'>('a fault', 'kind', {
  wait: {},
  kill: server,
  start: server,
  pause: server,
  resume: server,
  cut: server,
  hold: server,
  drop: oneWay,
  delay: { ...oneWay, delayMs: durationMs },
  release: server,
})

const script = record<Script>('a schedule', {
  seed: wholeNumber(0, 0xffff_ffff),
  moves: arrayOf(record<TimedMove>('a step with a delay', { afterMs: durationMs, move }), 'moves'),
})

/** Parses a saved schedule, or returns a validation error. */
export const readScript = (text: string): Either<string, Script> => readJson(script, text)
