/** Runs a schedule on an ensemble of nodes. */
import type { Schedule } from '../../simulation/checks/schedule.js'
import type { MessageFault } from '../../simulation/schedules/node-steps.js'
import type { Stage } from '../../simulation/schedules/stages.js'
import { STAGE } from '../../simulation/schedules/stages.js'
import type { Command } from '../../simulation/world/command.js'
import type { Violation } from '../../simulation/world/state.js'
import type { Entry } from './ensemble.js'
import { Ensemble } from './ensemble.js'
import { awaitMilestone } from './progress.js'
import { uncheckedProperties } from './properties.js'
import type { Nodes } from './protocol.js'
import { NODE_FAILED } from './protocol.js'

/** `commands` has only those commands that ran. */
export interface NodeRun extends Schedule {
  readonly violation: Violation | undefined
  readonly entries: readonly Entry[]
  /** The index of the first entry of each command, and then of the final recovery. The first includes the start. */
  readonly commandStarts: readonly number[]
  readonly durationMs: number
  /** The ids of the properties of deliveries that this run could not check. */
  readonly notChecked: readonly string[]
  /** The ids of the other properties for which this run has checked a report. */
  readonly checkedClaims: readonly string[]
  /** The faults that have met a single message. */
  readonly messageFaults: readonly MessageFault[]
}

/**
 * Runs a schedule on new servers. Resolves to undefined once `isOver` returns true.
 *
 * A program that guards against wiped disks may stall while its majority needs a server that has never joined. It
 * must recover in that run. The schedule then runs again after all servers have joined, where no stall is excused
 * (docs/node.md#the-first-start).
 */
export const runNodes = async (
  nodes: Nodes,
  stage: Stage,
  schedule: Schedule,
  isOver: () => boolean = () => false,
): Promise<NodeRun | undefined> => {
  const fresh = await startEnsemble(nodes, stage, schedule, isOver)
  if (stage === STAGE.everything) fresh.firstStart = 'MayStall'
  const first = await runCommands(fresh, stage, schedule)
  if (first === undefined || first.violation !== undefined || fresh.firstStart !== 'HasStalled') return first
  const joined = await startEnsemble(nodes, stage, schedule, isOver)
  joined.note('all servers join before the first fault, because the program waited for that in an earlier run')
  // The first value may reach a server in a snapshot, before that server has finished joining.
  await awaitMilestone(joined, 'commit')
  await awaitMilestone(joined, 'commit')
  const second = await runCommands(joined, stage, schedule)
  // A replay repeats both runs, and the first one has used all commands.
  return second && { ...second, commands: first.commands }
}

/** Returns a leading `crashAtWrite`. It runs before the first start, so that it can hit the records of that start. */
const beforeStart = (commands: readonly Command[]): readonly Command[] =>
  commands.slice(0, commands[0]?.kind === 'crashAtWrite' ? 1 : 0)

const startEnsemble = async (
  nodes: Nodes,
  stage: Stage,
  { options, commands }: Schedule,
  isOver: () => boolean,
): Promise<Ensemble> => {
  const ensemble = new Ensemble(nodes, stage, options, isOver)
  for (const command of beforeStart(commands)) await ensemble.run(command)
  for (const id of ensemble.servers) await ensemble.start(id)
  return ensemble
}

/**
 * Runs the commands, and then requires progress twice: of the majority that they leave, and of all servers after a
 * repair.
 */
const runCommands = async (ensemble: Ensemble, stage: Stage, schedule: Schedule): Promise<NodeRun | undefined> => {
  const { options } = schedule
  const commands = [...beforeStart(schedule.commands)]
  const commandStarts = [0, ...commands.map(() => 0)]
  for (const command of schedule.commands.slice(commands.length)) {
    if (ensemble.hasEnded() || ensemble.earlySign !== undefined) break
    commands.push(command)
    ensemble.beginCommand()
    await (command.kind === 'next' && command.of
      ? awaitMilestone(ensemble, command.of, command.count, command.server)
      : ensemble.run(command))
    commandStarts.push(ensemble.entries.length)
  }
  ensemble.endSlowness()
  const { length } = ensemble.connectedMajority()
  if (length > 0 && length < options.voters) await awaitMilestone(ensemble, 'commit')
  // In these stages, the course has no rule yet for a leader that returns.
  if (stage !== STAGE.election && stage !== STAGE.newEpoch) await ensemble.repair()
  await awaitMilestone(ensemble, 'commit')
  await checkNothingLost(ensemble)
  const { violation, entries, earlySign, isAbandoned, clock, claims, network } = ensemble
  const notChecked = uncheckedProperties(stage, ensemble.values.hasPrimaryOrder())
  const extent = { notChecked, checkedClaims: [...claims.checked], messageFaults: [...network.injected] }
  const run = { options, commands, violation, entries, commandStarts, durationMs: clock.nowMs(), ...extent }
  if (earlySign !== undefined && violation?.clause !== 'AGREEMENT') return { ...run, ...earlySign }
  return isAbandoned ? undefined : run
}

/**
 * Reports an acknowledged value that is still not delivered after two more commits. A program may acknowledge a value
 * before it delivers it, and even before it has decided the earlier positions.
 */
const checkNothingLost = async (ensemble: Ensemble): Promise<void> => {
  const findLost = ensemble.claims.watchLosses()
  if (findLost() === undefined) return
  await awaitMilestone(ensemble, 'commit')
  await awaitMilestone(ensemble, 'commit')
  const lost = findLost()
  if (!ensemble.hasEnded() && lost !== undefined) ensemble.report(lost)
}

/** Returns an error message if the program fails at its first event. That is an error of setup, and no violation. */
export const checkStart = async (nodes: Nodes, voters: number): Promise<string | undefined> => {
  const ensemble = new Ensemble(nodes, STAGE.everything, { seed: 1, voters }, () => false)
  await ensemble.start(1)
  return ensemble.violation?.clause === NODE_FAILED ? ensemble.violation.what : undefined
}
