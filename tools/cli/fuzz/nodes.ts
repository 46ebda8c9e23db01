/** Prepares the external implementation that `--node` selects. Its servers are called *nodes* (docs/node.md). */
import type { Either } from 'fp-ts/lib/Either.js'
import { left, right } from 'fp-ts/lib/Either.js'
import type { AnyFault, FaultName } from '../../../simulation/world/faults.js'
import { faultNames } from '../../../simulation/world/faults.js'
import type { Scenario } from '../../../simulation/world/scenario/scenario.js'
import { settingNames } from '../../../simulation/world/settings.js'
import { checkStart } from '../../../oracle/node/run-nodes.js'
import type { Nodes } from '../../../oracle/node/protocol.js'
import { isNodeCommand, nodeFaults } from '../../../simulation/schedules/nodes.js'
import { openNodes } from '../../../oracle/runners/nodes.js'
import { EXIT } from '../exit-code.js'
import { reportUsageError } from '../output.js'
import { faultsByWord } from './flags.js'

const RESPONSE_TIMEOUT_MS = 10_000

/** Starts the program, calls `use` and kills the processes. A signal kills them at once. Returns the exit code. */
export const withNodes = async (
  {
    node,
    servers,
    onStderr,
  }: { readonly node: string; readonly servers: number; readonly onStderr?: (text: string) => void },
  signal: AbortSignal,
  use: (nodes: Nodes) => Promise<number>,
): Promise<number> => {
  const nodes = openNodes(node, { timeoutMs: RESPONSE_TIMEOUT_MS, ...(onStderr && { onStderr }) })
  signal.addEventListener('abort', nodes.close)
  try {
    const problem = await checkStart(nodes, servers)
    if (signal.aborted) return EXIT.budget
    return problem === undefined ? await use(nodes) : reportUsageError(`--node: ${problem}\nSee docs/node.md`)
  } finally {
    nodes.close()
  }
}

/**
 * Returns the faults of `--faults` that nodes support, or Left if the user has named another. The parser has already
 * expanded `all` and the groups. So an unsupported fault is dropped if it may come from one: a group that is wholly
 * selected, and that also has a supported fault.
 */
export const nodeFaultsOf = (faults: readonly AnyFault[]): Either<string, readonly FaultName[]> => {
  const applies = (name: AnyFault): boolean => nodeFaults.some((other) => other === name)
  const inSelectedGroups = [...faultsByWord.values()]
    .filter((group) => group.some(applies) && group.every((name) => faults.includes(name)))
    .flat()
  const rejected = faults.find((name) => !applies(name) && !inSelectedGroups.includes(name))
  return rejected === undefined
    ? right(faultNames.filter((name) => applies(name) && faults.includes(name)))
    : left(`--faults: ${rejected} does not apply to --node. Choose from ${nodeFaults.join(', ')}`)
}

/** Returns whether the schedule uses only what an ensemble of nodes has. */
export const isNodeScenario = ({ options, commands, bug }: Scenario): boolean =>
  bug === undefined &&
  options.observers === 0 &&
  !settingNames.some((name) => name in options) &&
  commands.every(isNodeCommand)
