/**
 * Converts between the state of the page and a URL fragment, such as `#scenario=trunc&at=12&details`.
 *
 * - `scenario`: the id of a preset.
 * - `run`: a replay token. It is replayed to its end and checked, unless `live` marks a run that continues.
 * - `changed`: with both of them, the step up to which the preset's narration still applies.
 * - `at`: the number of the step. The page opens paused there, unless the fragment has `play`.
 * - `write`: the number, the server and the step of a write of the user, such as `1-3-65`, once for each write.
 * - `waiting`: in links of release 0.2.0, the server of a write that the client has not sent yet.
 * - `details`, `why` and `speed`: the detailed view, the answer to the caption's question, and the playback speed.
 * - `report`: in a report, the checksum of its token. The file may have been written again since the link was made.
 */
import CRC32 from 'crc-32'
import type { Either } from 'fp-ts/lib/Either.js'
import { chain, isLeft, isRight, left, map } from 'fp-ts/lib/Either.js'
import { pipe } from 'fp-ts/lib/function.js'
import type { Report } from '../embedded.js'
import { opening } from '../run/failover.js'
import { play, scenarioUpTo } from '../run/play.js'
import { allPresets } from '../run/scenarios.js'
import { nextViolation } from '../run/timeline.js'
import { scriptUpTo } from '../stage/narration.js'
import { SPEEDS } from '../stage/pacing.js'
import type { Player } from '../stage/player.js'
import { momentsOf, openPreset, playerOf, seek } from '../stage/player.js'
import type { UserWrite } from '../stage/user-writes.js'
import { addUserWrite } from '../stage/user-writes.js'
import { packInBrowser, unpackInBrowser } from '../token.js'

/** Everything that an address restores. */
export interface Screen {
  readonly player: Player
  readonly showsDetails: boolean
  readonly speed: number
  /** Identifies the report that the page carries, if any. */
  readonly reportId?: string
}

/** A screen, and the reason why the user's last request has failed. */
export interface Opened extends Screen {
  readonly problem?: string | undefined
}

const DEFAULT_VIEW = { showsDetails: false, speed: 1 }

/** Returns the requested player, or else the first scenario with the error. */
export const openOrFirst = (requested: Either<string, Player>): Opened => {
  if (isRight(requested)) return { ...DEFAULT_VIEW, player: requested.right }
  const first = openPreset(opening)
  if (isLeft(first)) throw new Error(first.left)
  return { ...DEFAULT_VIEW, player: first.right, problem: `${requested.left} Here is the first scenario instead.` }
}

const parametersOf = (hash: string): URLSearchParams => new URLSearchParams(hash.replace(/^#/, ''))

/**
 * Opens a URL fragment in a report. It follows a link that this report has made, or one that only names a scenario.
 * Any other fragment may come from an earlier report in the same file, so the report's own run opens instead.
 */
export const openInReport = async ({ token }: Pick<Report, 'token'>, hash: string): Promise<Opened> => {
  const parameters = parametersOf(hash)
  const reportId = (CRC32.str(token) >>> 0).toString(16)
  const isCurrent = parameters.has('report')
    ? parameters.get('report') === reportId
    : parameters.has('scenario') && !parameters.has('run')
  return { ...(await openLink(isCurrent ? hash : `run=${token}`)), reportId }
}

/** Opens a URL fragment. An empty one opens the first scenario. */
export const openLink = async (hash: string): Promise<Opened> => {
  const parameters = parametersOf(hash)
  if (parameters.size === 0) return openOrFirst(openPreset(opening))
  if (['at', 'changed'].some((name) => !/^\d+$/.test(parameters.get(name) ?? '0')))
    return openOrFirst(left('The step in this link is not a number.'))
  const opened = await openRun(parameters)
  if (isLeft(opened)) return openOrFirst(opened)
  const at = parameters.get('at')
  const [isPlaying, showsAnswer] = [parameters.has('play'), parameters.has('why')]
  const userWrites = userWritesIn(parameters, seek(opened.right, Number(at)))
  return {
    player:
      at === null
        ? opened.right
        : { ...seek(opened.right, Number(at)), userWrites, isPlaying, showsAnswer: showsAnswer && !isPlaying },
    showsDetails: parameters.has('details'),
    speed: SPEEDS.find((speed) => String(speed) === parameters.get('speed')) ?? DEFAULT_VIEW.speed,
  }
}

/** Returns the writes of the user that a link names. It ignores those that do not fit the run. */
const userWritesIn = (parameters: URLSearchParams, { run, position }: Player): readonly UserWrite[] => {
  const { servers = [], writes = [] } = run.frames.at(-1) ?? {}
  const named = parameters
    .getAll('write')
    .filter((text) => /^\d{1,6}-\d{1,6}-\d{1,6}$/.test(text))
    .map((text): UserWrite => {
      const [number = 0, server = 0, askedAt = 0] = text.split('-').map(Number)
      return { number, server, askedAt }
    })
  return parameters
    .getAll('waiting')
    .reduce<readonly UserWrite[]>(
      (all, server) => addUserWrite(all, writes, { server: Number(server), askedAt: position }),
      named,
    )
    .filter(({ server, askedAt }) => servers.some(({ id }) => id === server) && askedAt < run.frames.length)
}

/** Opens a preset, a token, or a preset that the user has changed. */
const openRun = async (parameters: URLSearchParams): Promise<Either<string, Player>> => {
  const [id, token] = [parameters.get('scenario'), parameters.get('run')]
  if (token === null) return openNamed(id)
  const replayed = await openToken(token, parameters.has('live'))
  if (isLeft(replayed)) return replayed
  if (id === null) return map(seekFinding)(replayed)
  return pipe(
    openNamed(id),
    map(({ preset, start, script }) =>
      seek({ ...replayed.right, preset, start, script: scriptUpTo(script, Number(parameters.get('changed'))) }, start),
    ),
  )
}

/** Pauses at the first violation, or else at the first stale read or dropped write, or else at the start. */
const seekFinding = (player: Player): Player =>
  seek(
    player,
    nextViolation(player.run, 0) ??
      momentsOf(player).findIndex(
        ({ caption }) => caption?.event?.kind === 'Read' || caption?.event?.kind === 'Dropped',
      ),
  )

const openNamed = (id: string | null): Either<string, Player> => {
  const preset = allPresets.find((each) => each.id === id)
  return preset === undefined ? left('This link names no known scenario.') : openPreset(preset)
}

/** A short token can describe years of simulated time. A replay blocks the page, so it has a time limit. */
const MAX_REPLAY_MS = 20_000

/** Replays a token. A run that is not live ends with the final checks. */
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
        return { ...playerOf(run), isLive }
      }),
    )
  } catch (error) {
    return left(`The run in this link cannot be replayed: ${error instanceof Error ? error.message : String(error)}.`)
  } finally {
    // The user can continue the run for any length of time.
    deadlineMs = Infinity
  }
}

/** Returns the URL fragment that restores the screen. */
export const linkTo = async ({ player, showsDetails, speed, reportId }: Screen): Promise<string> => {
  const { run, preset, script, position, isLive, isPlaying, showsAnswer } = player
  const last = run.frames.at(-1)
  // An unchanged recording is linked by its id or by its original scenario.
  const scenario = isLive && last !== undefined ? scenarioUpTo(run, last) : run.scenario
  const flags = { live: isLive, play: isPlaying, details: showsDetails, why: showsAnswer }
  return `#${[
    ...(preset === undefined ? [] : [`scenario=${preset.id}`]),
    `at=${position}`,
    ...Object.entries(flags).flatMap(([name, isSet]) => (isSet ? [name] : [])),
    ...player.userWrites.map(({ number, server, askedAt }) => `write=${number}-${server}-${askedAt}`),
    ...(speed === DEFAULT_VIEW.speed ? [] : [`speed=${speed}`]),
    ...(preset === undefined || script.changedAt === undefined ? [] : [`changed=${script.changedAt}`]),
    ...(reportId === undefined ? [] : [`report=${reportId}`]),
    ...(preset !== undefined && !isLive ? [] : [`run=${await packInBrowser(scenario)}`]),
  ].join('&')}`
}
