/**
 * Create modes in the sequential model. The `flags` of a create select its mode: 0 persistent, 1 ephemeral, 2
 * sequential, 3 ephemeral sequential, 4 container, 5 TTL and 6 sequential TTL. Only creates have flags.
 */
import type { ErrorName } from '../../src/service/error.js'
import type { CreateOperation, MultiOperation } from '../../src/service/request.js'
import type { Settings } from './context.js'
import { hasParent } from './tree.js'

/** The create modes that each opcode accepts. */
const modes = { create: [0, 1, 2, 3, 4], create2: [0, 1, 2, 3, 4], createContainer: [0, 1, 2, 3, 4], createTTL: [5, 6] }

/** Returns the error for a create whose mode or TTL is invalid, or whose path has no parent. */
export const createArgumentError = (
  { hasExtendedTypes }: Settings,
  request: CreateOperation,
): ErrorName | undefined => {
  const { flags, op, path } = request
  if (modes.createTTL.includes(flags) && !hasExtendedTypes) return 'UNIMPLEMENTED'
  // ZooKeeper stores the TTL in 40 bits.
  const hasInvalidTtl = request.op === 'createTTL' && (request.ttlMs < 1n || request.ttlMs >= 2n ** 40n)
  return !modes[op].includes(flags) || hasInvalidTtl || !hasParent(path) ? 'BADARGUMENTS' : undefined
}

/** Returns whether the node ends with the session that creates it. */
export const isEphemeral = ({ op, flags }: CreateOperation): boolean =>
  (flags === 1 || flags === 3) && op !== 'createContainer'

/** Returns whether a counter is appended to the name of the node. */
export const isSequential = ({ flags }: CreateOperation): boolean => flags === 2 || flags === 3 || flags === 6

/** Returns whether servers delete the node automatically, which they do with containers and TTL nodes. */
export const isReapable = ({ op }: CreateOperation): boolean => op === 'createContainer' || op === 'createTTL'

/** Within a multi, the container mode overrides the opcode, and a TTL is ignored unless the mode requires it. */
export const insideMulti = (operation: MultiOperation): MultiOperation => {
  if (!('flags' in operation)) return operation
  if (operation.flags === 4) return { ...operation, op: 'createContainer' }
  return operation.op === 'createTTL' && !modes.createTTL.includes(operation.flags)
    ? { ...operation, op: 'create' }
    : operation
}

/** Returns whether a create without a TTL has an unknown mode or a TTL mode. */
export const isUndecodable = (operation: MultiOperation): boolean =>
  'flags' in operation &&
  operation.op in modes &&
  operation.op !== 'createTTL' &&
  !modes[operation.op].includes(operation.flags)
