/** Waits for a milestone of the protocol, and requires progress of every healthy majority on the way. */
import type { Milestone } from '../../simulation/world/command.js'
import type { Ensemble } from './ensemble.js'
import { showList } from './properties.js'

/** Progress may take this long, or `PROGRESS_TIMERS` times the longest timer if that is longer. */
const PROGRESS_MS = 120_000
const PROGRESS_TIMERS = 30
/** A longer timer does not extend the limit, so that an exponential back-off cannot do so forever. */
const MAX_TIMER_MS = 600_000
/** The pause between two submissions grows from this time, so that a long wait does not produce a long history. */
const MIN_PAUSE_MS = 10
const GROWTH = 0.7
/** Endless elections write all the time, so only this many disk steps shorten the pause again. */
const MAX_DENSE_STEPS = 40
/** The time that a slow disk or link may add to a recovery. */
const SLOWNESS_MS = 1000

/**
 * Submits values until the milestone has occurred `count` times, or else until a majority has delivered one of them. If
 * no majority is healthy, the wait ends without a verdict, after the time that a recovery usually takes.
 */
export const awaitMilestone = async (
  ensemble: Ensemble,
  milestone: Milestone,
  count = 1,
  server?: number,
): Promise<void> => {
  const { clock, values } = ensemble
  const startMs = clock.nowMs()
  const majority = ensemble.connectedMajority()
  // Once the program has shown that it waits for new servers, another long wait for them would show nothing.
  const isExcused = ensemble.firstStart === 'HasStalled' && needsNewServer(ensemble)
  const isRequired = majority.length > 0 && ensemble.isHealthy(majority) && !isExcused
  // A read may wait for the pending values of its server, so a value for a deposed leader could hide a stale read.
  const targets = ensemble.hasReaders() && majority.length > 0 ? majority : ensemble.servers
  const hasProgressed = values.watchProgress()
  const stalled = () => (majority.length > 0 ? majority : ensemble.servers).filter((id) => !hasProgressed(id))
  const target = ensemble.countOf(milestone, server) + count
  const [broadcasts, diskSteps] = [ensemble.countOf('broadcast'), ensemble.countOf('diskStep')]
  const isReached = (): boolean => ensemble.countOf(milestone, server) >= target || stalled().length === 0
  // A leader is established shortly after a write or an fsync, so the submissions are dense again after each.
  let denseSinceMs = startMs
  const hasNewDiskStep = (): boolean =>
    ensemble.lastDiskStepMs > denseSinceMs &&
    ensemble.countOf('broadcast') === broadcasts &&
    ensemble.countOf('diskStep') < diskSteps + MAX_DENSE_STEPS
  while (!ensemble.hasEnded() && !isReached()) {
    const timerMs = Math.min(ensemble.longestTimerMs, MAX_TIMER_MS)
    const limitMs = isRequired
      ? Math.max(PROGRESS_MS, PROGRESS_TIMERS * timerMs)
      : SLOWNESS_MS + Math.max(ensemble.longestRecoveryMs, Math.min(3 * timerMs, 10 * SLOWNESS_MS))
    const waitedMs = clock.nowMs() - Math.max(startMs, ensemble.lastRebootMs)
    if (waitedMs >= limitMs) {
      if (!isRequired) return
      if (ensemble.firstStart === 'MayStall' && needsNewServer(ensemble)) ensemble.firstStart = 'HasStalled'
      else ensemble.report({ clause: 'LIVENESS', what: describeStall(ensemble, majority, stalled(), limitMs) })
      return
    }
    await ensemble.submit(isReached, targets)
    if (hasNewDiskStep()) denseSinceMs = ensemble.lastDiskStepMs
    const pauseMs = Math.min((clock.nowMs() - denseSinceMs) * GROWTH, limitMs / 5, (limitMs - waitedMs) / 2)
    await ensemble.advance(Math.floor(pauseMs), () => isReached() || hasNewDiskStep())
    await ensemble.advance(MIN_PAUSE_MS, isReached)
  }
  if (isRequired) ensemble.longestRecoveryMs = Math.max(ensemble.longestRecoveryMs, clock.nowMs() - startMs)
}

/** Returns whether a server is absent, and the connected servers that have reported `deliver` are not a majority. */
const needsNewServer = (ensemble: Ensemble): boolean => {
  const { servers, entries } = ensemble
  const hasJoined = (id: number): boolean =>
    entries.some(
      (entry) => entry.kind === 'step' && entry.server === id && entry.actions.some(({ type }) => type === 'deliver'),
    )
  const connected = ensemble.connectedMajority()
  return connected.length < servers.length && 2 * connected.filter(hasJoined).length <= servers.length
}

const describeStall = (
  { servers }: Ensemble,
  majority: readonly number[],
  stalled: readonly number[],
  waitedMs: number,
): string => {
  const show = (ids: readonly number[]): string => `server${ids.length === 1 ? '' : 's'} ${showList(ids)}`
  const healthy =
    majority.length === servers.length
      ? 'no fault remains'
      : `${stalled.length === majority.length ? 'they' : show(majority)} are a connected majority`
  return `No new value is delivered at ${show(stalled)} for ${Math.round(waitedMs / 1000)} s, although ${healthy}.`
}
