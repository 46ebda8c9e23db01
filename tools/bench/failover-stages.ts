/** Splits the failover time into stages, using the logs of the surviving servers. */
import { readFileSync } from 'node:fs'
import { logFile } from '../local/child.js'
import type { ServerPlan } from '../local/layout.js'

/** The log events of a failover, in order. */
const STAGES = [
  ['election.begins', 'election started'],
  ['learner.synchronized', 'first learner synchronized'],
  ['election.leads', 'leader established'],
] as const

/** Captures the timestamp and event name of an `INFO` line in the text log format. */
const LINE = /^(\S+) +INFO .*\[([\w.-]+)\]$/

/**
 * Describes when each stage was first reached, as in `election started after 12 ms, …`. Returns undefined for the logs
 * of another implementation.
 * @param logs The logs of the surviving servers.
 * @param lossMs The Unix time of the leader failure, in milliseconds.
 * @param gapMs The time from the failure to the next acknowledged write.
 */
export const describeStages = (logs: readonly string[], lossMs: number, gapMs: number): string | undefined => {
  const events = logs
    .flatMap((log) => log.split('\n').map((line) => LINE.exec(line)))
    .map((found) => ({ atMs: Date.parse(found?.[1] ?? ''), event: found?.[2] }))
    .filter(({ atMs }) => atMs >= lossMs)
  const stages = STAGES.flatMap(([id, what]) => {
    const first = events.filter(({ event }) => event === id).toSorted((one, other) => one.atMs - other.atMs)[0]
    return first === undefined ? [] : [`${what} after ${first.atMs - lossMs} ms`]
  })
  return stages.length === 0 ? undefined : [...stages, `first write after ${Math.round(gapMs)} ms`].join(', ')
}

/** Returns the contents of each server's log file. Throws if a file is unreadable. */
export const readLogs = (plans: readonly ServerPlan[]): readonly string[] =>
  plans.map((plan) => readFileSync(logFile(plan), 'utf8'))
