/** Finds the likeliest cause of an outage that disrupted several scenarios, if they cannot be repeated one by one. */
import type { Scenario, ScenarioStep } from './scenario.js'
import type { Transcript } from './transcript.js'

export interface Suspect {
  readonly transcript: Transcript
  /** When the scenario sent its last request. */
  readonly sentAtMs: number
}

/** A request that precedes the cause by less than this time may still be in flight, if the server is under load. */
const SIMULTANEOUS_MS = 500

const operationOf = (step: ScenarioStep | undefined): string | undefined =>
  step?.kind === 'send' ? step.request.op : step?.kind

/**
 * Sorts the suspects, the likeliest first. The cause is among the first requests that got no response. Of these, the
 * likeliest has the operation that is rarest in `scenarios`, because the server has survived the common ones before.
 */
export const rankSuspects = (suspects: readonly Suspect[], scenarios: readonly Scenario[]): readonly Transcript[] => {
  const operations = scenarios.flatMap(({ steps }) => steps.map(operationOf))
  const described = suspects.map(({ transcript, sentAtMs }) => {
    const entry = transcript.entries.findLast((each) => each.kind === 'NoResponse')
    const operation = entry && operationOf(transcript.scenario.steps[entry.step])
    const uses = operations.filter((each) => each === operation).length
    return { transcript, uses, sentAtMs: entry === undefined ? Number.MAX_VALUE : sentAtMs }
  })
  const latestMs = Math.min(...described.map(({ sentAtMs }) => sentAtMs)) + SIMULTANEOUS_MS
  return described
    .toSorted((a, b) => Math.max(a.sentAtMs, latestMs) - Math.max(b.sentAtMs, latestMs) || a.uses - b.uses)
    .map(({ transcript }) => transcript)
}
