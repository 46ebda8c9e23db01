/** Converts between players and URL fragments. A fragment contains a preset id or a replay token, and a step. */
import type { Either } from 'fp-ts/lib/Either.js'
import { chain, isRight, left, map } from 'fp-ts/lib/Either.js'
import { pipe } from 'fp-ts/lib/function.js'
import { opening } from '../run/failover.js'
import { play, scenarioUpTo } from '../run/play.js'
import { allPresets } from '../run/scenarios.js'
import { nextViolation } from '../run/timeline.js'
import type { Player } from '../stage/player.js'
import { openPreset, playerOf, seek } from '../stage/player.js'
import { packInBrowser, unpackInBrowser } from '../token.js'

/** A player, and the reason why it shows the first scenario instead of the requested run. */
export interface Opened {
  readonly player: Player
  readonly problem?: string
}

/** Returns the requested player, or else the first scenario with the error. */
export const openOrFirst = (requested: Either<string, Player>): Opened => {
  if (isRight(requested)) return { player: requested.right }
  const first = openPreset(opening)
  if (isRight(first)) return { player: first.right, problem: requested.left }
  throw new Error(first.left)
}

/**
 * Opens a URL fragment such as `#scenario=trunc&at=12` or `#run=zab1.…`. A token is replayed to the end and checked,
 * unless `&live` marks a run that continues. An empty fragment opens the first scenario.
 */
export const openLink = async (hash: string): Promise<Opened> => {
  const parameters = new URLSearchParams(hash.replace(/^#/, ''))
  const [id, token, at] = ['scenario', 'run', 'at'].map((name) => parameters.get(name))
  if (parameters.size === 0) return openOrFirst(openPreset(opening))
  if (typeof at === 'string' && !/^\d+$/.test(at)) return openOrFirst(left('The step in this link is not a number.'))
  const opened = typeof token === 'string' ? await openToken(token, parameters.has('live')) : openNamed(id ?? '')
  return openOrFirst(at === null ? opened : map((player: Player) => seek(player, Number(at)))(opened))
}

const openNamed = (id: string): Either<string, Player> => {
  const preset = allPresets.find((each) => each.id === id)
  return preset === undefined ? left('This link names no known scenario.') : openPreset(preset)
}

/** A short token can describe years of simulated time. A replay blocks the page, so it has a time limit. */
const MAX_REPLAY_MS = 20_000

/** Replays a token and opens it at its first violation, if any. A run that is not live ends with the final checks. */
const openToken = async (token: string, isLive: boolean): Promise<Either<string, Player>> => {
  const unpacked = await unpackInBrowser(token)
  let deadlineMs = performance.now() + MAX_REPLAY_MS
  const checkDeadline = (): void => {
    if (performance.now() > deadlineMs) throw new RangeError('it takes too long')
  }
  try {
    return pipe(
      unpacked,
      chain((scenario) => play(scenario, checkDeadline)),
      map((run) => {
        if (!isLive) run.finish()
        const player = { ...playerOf(run), isLive }
        return seek(player, nextViolation(run, 0) ?? 0)
      }),
    )
  } catch (error) {
    return left(`The run in this link cannot be replayed: ${error instanceof Error ? error.message : String(error)}.`)
  } finally {
    // The user can continue the run for any length of time.
    deadlineMs = Infinity
  }
}

/** Returns the URL fragment that restores the current run and step. */
export const linkTo = async ({ run, preset, position, isLive }: Player): Promise<string> => {
  const at = `&at=${position}`
  const last = run.frames.at(-1)
  // An unmodified recording is linked by its id or by its original token.
  if (last === undefined || (preset !== undefined && !isLive)) return `#scenario=${preset?.id ?? ''}${at}`
  return `#run=${await packInBrowser(isLive ? scenarioUpTo(run, last) : run.scenario)}${at}${isLive ? '&live' : ''}`
}
