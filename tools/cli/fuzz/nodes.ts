/** Manages the processes of the external implementation that `--node` selects. */
import { isLeft } from 'fp-ts/lib/Either.js'
import type { PlainOptions } from '../../../model/simulator/options.js'
import { isReconfigurable, worldTiming } from '../../../model/simulator/options.js'
import type { Scenario } from '../../../model/simulator/scenario/scenario.js'
import type { NodeEvent } from '../../../oracle/node/protocol/form.js'
import { openNodes } from '../../../oracle/runners/node/processes.js'
import { shellQuote } from '../command.js'
import type { FuzzFlags } from './flags.js'
import type { ExternalNodes } from '../../../oracle/fuzzing/subject.js'

const RESPONSE_TIMEOUT_MS = 10_000

/** Returns the external nodes, if `--node` is given, and a function that stops their processes. */
export const nodesOf = ({
  node,
  nodeIds,
}: Pick<FuzzFlags, 'node' | 'nodeIds'>): { readonly nodes?: ExternalNodes; readonly close: () => void } => {
  if (node === undefined) return { close: () => undefined }
  const { callNode, close } = openNodes(node, RESPONSE_TIMEOUT_MS)
  const flags = `--node ${shellQuote(node)}`
  return {
    nodes:
      nodeIds === undefined
        ? { ask: callNode, flags }
        : { ask: callNode, flags: `${flags} --node-ids ${nodeIds.join(',')}`, servers: nodeIds },
    close,
  }
}

const START_EVENT: NodeEvent = {
  kind: 'Started',
  config: { self: 1, voters: [1, 2, 3], observers: [], timing: worldTiming },
  durable: { acceptedEpoch: 0, currentEpoch: 0, base: { epoch: 0, counter: 0 }, entries: [], trusted: true },
}

/**
 * Returns an error message if the `--node` options are invalid or the program does not respond. Without this check, a
 * setup error could be reported as a violation or go unnoticed.
 */
export const validateNodes = (
  { node, nodeIds = [], servers, observers }: FuzzFlags,
  nodes: ExternalNodes | undefined,
): string | undefined => {
  if (nodes === undefined) return nodeIds.length > 0 ? '--node-ids requires --node' : undefined
  const unknownId = nodeIds.find((id) => id < 1 || id > servers + observers)
  if (unknownId !== undefined)
    return `--node-ids: unknown server ${unknownId}. Use ids from 1 to ${servers + observers}`
  // Send a start event to server 1 to check that the program responds.
  const response = nodes.ask(1, JSON.stringify(START_EVENT))
  return isLeft(response)
    ? `--node ${node ?? ''}: ${response.left}. See docs/node.md for the expected responses`
    : undefined
}

/** Returns an error message if external nodes cannot replay the schedule. */
export const validateReplayOnNodes = ({ options }: Scenario): string | undefined => {
  const feature = unsupportedOption(options)
  return feature && `--node does not support ${feature}, which this schedule uses. Replay it without --node`
}

/** Names a feature that the node protocol cannot express. Using it would make a correct node appear faulty. */
const unsupportedOption = (options: PlainOptions): string | undefined => {
  if (options.groups !== undefined) return 'weighted quorums'
  if (options.countersUsed !== undefined) return 'preset zxid counters'
  return isReconfigurable(options) || (options.joiners ?? 0) > 0 ? 'reconfiguration' : undefined
}
