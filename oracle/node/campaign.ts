/** A fuzzing campaign for nodes. */
import type { Shard } from '../../simulation/fuzzing/campaign.js'
import { seedOfCase } from '../../simulation/world/random.js'
import { sample } from '../../simulation/schedules/combinators.js'
import { describeDifferences } from '../../simulation/world/differences.js'
import type { FaultName } from '../../simulation/world/faults.js'
import type { Search } from '../../simulation/fuzzing/fuzz.js'
import type { NodeRun } from './ensemble.js'
import { runNodes } from './ensemble.js'
import type { Nodes } from './protocol.js'
import { quote } from './protocol.js'
import { nodeSchedules } from '../../simulation/schedules/nodes.js'

/** One schedule in this many runs twice, starting with the first. */
const REPEAT_INTERVAL = 32
/** The limits on the assumed duration of an election. */
const MIN_ELECTION_MS = 300
const MAX_ELECTION_MS = 30_000

interface NodeCampaignOptions {
  readonly seed: number
  readonly shard: Shard
  readonly servers: number
  readonly faults: readonly FaultName[]
}

/** Creates a campaign whose schedules depend only on the options and on the responses of the nodes. */
export const makeNodeCampaign = (
  nodes: Nodes,
  { seed, shard, servers, faults }: NodeCampaignOptions,
): Search<NodeRun> => {
  const progress = { cases: 0, steps: 0, commits: 0, simulatedMs: 0 }
  const probes = new Map<string, number>()
  let recoveryMs = 0
  const count = (run: NodeRun): void => {
    const { steps, delivered, situations } = measure(run)
    progress.cases += 1
    progress.steps += steps
    progress.commits += delivered
    progress.simulatedMs += run.durationMs
    recoveryMs += run.recoveryMs
    for (const [name, isReached] of situations) probes.set(name, (probes.get(name) ?? 0) + Number(isReached))
  }
  return {
    next: async (isOver) => {
      const { cases } = progress
      // The waits of a schedule adapt to the nodes' timeouts. Otherwise slow nodes would never elect a leader.
      const electionMs = Math.min(MAX_ELECTION_MS, Math.max(MIN_ELECTION_MS, Math.round(recoveryMs / (cases || 1))))
      const schedule = sample(
        nodeSchedules(servers, faults, electionMs),
        seedOfCase(seed, cases * shard.count + shard.index - 1),
      )
      const run = await runNodes(nodes, schedule, isOver)
      if (run === undefined) return undefined
      count(run)
      return run.violation === undefined && cases % REPEAT_INTERVAL === 0 ? checkDeterminism(nodes, run, isOver) : run
    },
    progress: () => ({ ...progress }),
    coverage: () => ({ reached: { probes, clauses: new Map(), premises: new Map() } }),
  }
}

/** Counts the steps and delivered values of a run, and tells which situations it reached. */
const measure = ({ entries, durationMs, recoveryMs }: NodeRun) => {
  const steps = entries.filter((entry) => entry.kind === 'step')
  const actions = steps.flatMap(({ actions, atMs }) => actions.map((action) => ({ ...action, atMs })))
  const deliveries = actions.filter((action) => action.type === 'deliver')
  const delivered = new Set(deliveries.map(({ value }) => value))
  const broadcasts = actions.filter((action) => action.type === 'broadcast')
  const epochs = new Set(broadcasts.filter(({ value }) => delivered.has(value)).map(({ epoch }) => epoch))
  const situations = [
    ['a delivery before the faults end', deliveries.some(({ atMs }) => atMs < durationMs - recoveryMs)],
    ['deliveries from several epochs', epochs.size > 1],
  ] as const
  return { steps: steps.length, delivered: delivered.size, situations }
}

/**
 * Runs the schedule again. If a response differs, the verdict is unknown: a node that remembers its state across a
 * `start` event never really crashes.
 */
const checkDeterminism = async (nodes: Nodes, run: NodeRun, isOver: () => boolean): Promise<NodeRun> => {
  const again = await runNodes(nodes, run, isOver)
  if (again === undefined) return run
  const index = again.entries.findIndex((entry, nth) => JSON.stringify(entry) !== JSON.stringify(run.entries[nth]))
  const [first, second] = [run.entries[index], again.entries[index]]
  if (first?.kind !== 'step' || second?.kind !== 'step') return again
  const what = [
    `server ${first.server} responds differently to the same events. Discard all state at "start", use only "now" ` +
      'and "seed" for time and randomness, and iterate over maps in a fixed order',
    `input: ${quote(JSON.stringify(first.event))}`,
    `second response: ${describeDifferences(first.actions, second.actions) ?? 'its keys are in another order'}`,
  ].join('\n')
  return { ...run, entries: run.entries.slice(0, index + 1), violation: { clause: 'UNKNOWN', what, atMs: first.atMs } }
}
