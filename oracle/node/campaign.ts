/** A fuzzing campaign for nodes. */
import type { Schedule } from '../../simulation/checks/schedule.js'
import type { Shard } from '../../simulation/fuzzing/campaign.js'
import { seedOfCase } from '../../simulation/world/random.js'
import { sample } from '../../simulation/schedules/combinators.js'
import { describeDifferences } from '../../simulation/world/differences.js'
import type { FaultName } from '../../simulation/world/faults.js'
import type { Search } from '../../simulation/fuzzing/fuzz.js'
import { Boundaries } from './boundaries.js'
import type { NodeRun } from './run-nodes.js'
import { runNodes } from './run-nodes.js'
import { Extent } from './extent.js'
import type { NodeEvent, Nodes } from './protocol.js'
import { deliveredBy, quote } from './protocol.js'
import type { NodeFeature } from '../../simulation/schedules/node-steps.js'
import { aimedSchedules, nodeSchedules } from '../../simulation/schedules/nodes.js'
import type { Stage } from '../../simulation/schedules/stages.js'
import { STAGE } from '../../simulation/schedules/stages.js'

/** One schedule in this many runs twice, starting with the first. So does each failing one. */
const REPEAT_INTERVAL = 32
/** In the last stage, one schedule in this many is a short one that aims its faults at a single situation. */
export const AIMED_INTERVAL = 3

interface NodeCampaignOptions {
  readonly seed: number
  readonly shard: Shard
  readonly servers: number
  readonly stage: Stage
  readonly faults: readonly FaultName[]
}

/**
 * Creates a campaign whose drawn schedules depend only on the options, and on what the program has declared in earlier
 * runs. In the last stage, a long schedule may be followed by one more run, which repeats an earlier one with a crash
 * between two writes.
 */
export const makeNodeCampaign = (
  nodes: Nodes,
  { seed, shard, servers, stage, faults }: NodeCampaignOptions,
): Search<NodeRun> => {
  const progress = { cases: 0, steps: 0, commits: 0, simulatedMs: 0 }
  const probes = new Map<string, number>()
  const extent = new Extent()
  const features = new Set<NodeFeature>()
  const drawnCounts = { long: 0, aimed: 0 }
  /** Each kind counts its own cases, so that it draws the same schedules with and without the other. */
  const draw = (kind: keyof typeof drawnCounts): Schedule => {
    const schedules =
      kind === 'aimed'
        ? aimedSchedules(servers, faults, [...features])
        : nodeSchedules(servers, faults, stage, [...features])
    return sample(schedules, seedOfCase(seed, drawnCounts[kind]++ * shard.count + shard.index - 1))
  }
  const boundaries = stage === STAGE.everything && faults.includes('crashAtEffect') ? new Boundaries() : undefined
  const count = (run: NodeRun): void => {
    const { steps, delivered, declared, situations } = measure(run)
    progress.cases += 1
    progress.steps += steps
    progress.commits += delivered
    progress.simulatedMs += run.durationMs
    extent.add(run)
    for (const feature of declared) features.add(feature)
    for (const [name, isReached] of situations) probes.set(name, (probes.get(name) ?? 0) + Number(isReached))
  }
  /** Returns the run with a crash between two writes if it fails, and otherwise the drawn one. */
  const aimCrash = async (drawn: NodeRun, isOver: () => boolean): Promise<NodeRun | undefined> => {
    boundaries?.add(drawn)
    const schedule = boundaries?.take()
    const run = schedule === undefined ? drawn : await runNodes(nodes, stage, schedule, isOver)
    return run === undefined || run.violation !== undefined ? run : drawn
  }
  return {
    next: async (isOver) => {
      const { cases } = progress
      const isAimed = stage === STAGE.everything && servers > 2 && (cases + 1) % AIMED_INTERVAL === 0
      const drawn = await runNodes(nodes, stage, draw(isAimed ? 'aimed' : 'long'), isOver)
      if (drawn === undefined) return undefined
      const run = drawn.violation === undefined && !isAimed ? await aimCrash(drawn, isOver) : drawn
      if (run === undefined) return undefined
      count(drawn)
      const isRepeated =
        run.violation === undefined ? cases % REPEAT_INTERVAL === 0 : run.violation.clause !== 'UNKNOWN'
      return isRepeated ? checkDeterminism(nodes, stage, run, isOver) : run
    },
    progress: () => ({ ...progress }),
    coverage: () => ({
      ...extent.summarize(),
      ...(boundaries && { boundaries: boundaries.counts() }),
      reached: { probes, clauses: new Map(), premises: new Map() },
    }),
  }
}

/** Counts the steps and delivered values of a run, and tells what it declared and which situations it reached. */
const measure = ({ entries }: NodeRun) => {
  const steps = entries.filter((entry) => entry.kind === 'step')
  const actions = steps.flatMap((step) => step.actions)
  const delivered = new Set(actions.flatMap(deliveredBy))
  const broadcasts = actions.filter((action) => action.type === 'broadcast')
  const epochs = new Set(broadcasts.filter(({ value }) => delivered.has(value)).map(({ epoch }) => epoch))
  const situations = [
    ['a crash that lost records', entries.some((entry) => entry.kind === 'crash' && entry.lost.length > 0)],
    ...(broadcasts.length === 0 ? [] : [['deliveries from several epochs', epochs.size > 1] as const]),
  ] as const
  const declared = actions.filter((action) => action.type === 'declare').flatMap(({ features }) => features)
  return { steps: steps.length, delivered: delivered.size, declared, situations }
}

/** Gives each `start` a new process, which is slow. No state then survives a crash, whatever the program does. */
const withNewProcesses = (nodes: Nodes): Nodes => ({
  ...nodes,
  call: (server, line) => {
    // The ensemble has written the line from an event.
    if ((JSON.parse(line) as NodeEvent).type === 'start') nodes.discard?.(server)
    return nodes.call(server, line)
  },
})

/**
 * Runs the schedule again. If a response differs, the verdict is unknown: a node that remembers its state across a
 * `start` event never really crashes, and may fail because of that state. So a failure counts only if it repeats with
 * new processes, which the budget does not interrupt.
 */
const checkDeterminism = async (
  nodes: Nodes,
  stage: Stage,
  run: NodeRun,
  isOver: () => boolean,
): Promise<NodeRun | undefined> => {
  const again = await (run.violation === undefined
    ? runNodes(nodes, stage, run, isOver)
    : runNodes(withNewProcesses(nodes), stage, run))
  if (again === undefined) return run.violation === undefined ? run : undefined
  const index = again.entries.findIndex((entry, nth) => JSON.stringify(entry) !== JSON.stringify(run.entries[nth]))
  const [first, second] = [run.entries[index], again.entries[index]]
  if (first?.kind === 'step' && second?.kind === 'step') {
    const what = [
      `server ${first.server} responds differently to the same events. ${DETERMINISM_ADVICE}`,
      `input: ${quote(JSON.stringify(first.event))}`,
      `second response: ${describeDifferences(first.actions, second.actions) ?? 'its keys are in another order'}`,
    ].join('\n')
    const violation = { clause: 'UNKNOWN', what, atMs: first.atMs }
    return { ...run, entries: run.entries.slice(0, index + 1), violation }
  }
  const failed = run.violation === undefined ? again : run
  if (failed.violation === undefined || again.violation?.clause === run.violation?.clause) return again
  const what = `a failure occurs in only one of two runs of the same events. ${DETERMINISM_ADVICE}\nfailure: ${failed.violation.what}`
  return { ...failed, violation: { ...failed.violation, clause: 'UNKNOWN', what } }
}

const DETERMINISM_ADVICE =
  'Discard all state at "start", use only "now" and "seed" for time and randomness, and iterate over maps in a fixed ' +
  'order. With runLibrary, load the library with require inside the adapter'
