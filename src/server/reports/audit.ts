/**
 * ZooKeeper's audit log, which records each requested change with its user and result. The client's server writes the
 * entry when it responds. If the client disconnects first, the server still logs the request, so a client cannot hide a
 * change. Callers check that `isAudited` is set.
 */
import type { NodeChange, RequestResult } from '../../service/apply.js'
import { clientInfo } from '../../service/authentication.js'
import { errorCode } from '../../service/error.js'
import type { MultiOperation, Request } from '../../service/request.js'
import type { SessionId } from '../../service/session.js'
import type { AuditedOperation, ServerEffect } from '../effect.js'
import { NONE } from '../part.js'
import type { Connection } from '../state.js'

/** Returns the audit entries for a request. `outcome` is undefined if the result is not known yet. */
export const audit = (
  { ids, sessionId }: Connection,
  request: Request,
  outcome: RequestResult | undefined,
): readonly ServerEffect[] => {
  const operations = auditedOperations(request, outcome)
  if (operations.length === 0) return NONE
  const users = ids.map((id) => clientInfo(id).user).filter((user) => user !== '')
  const address = ids.find(({ scheme }) => scheme === 'ip')?.id ?? ''
  return [{ kind: 'Audited', entries: operations.map((each) => ({ session: sessionId, users, address, ...each })) }]
}

/**
 * Audits the deletion of a session's ephemeral nodes. Every server logs the deletion, because the client may not be
 * connected to any server.
 */
export const auditClosing = (session: SessionId, changes: readonly NodeChange[]): readonly ServerEffect[] => {
  if (changes.length === 0) return NONE
  const operation = 'ephemeralZNodeDeletionOnSessionCloseOrExpire'
  const deleted = changes.filter(({ type }) => type === 'deleted')
  return [{ kind: 'Audited', entries: deleted.map(({ path }) => ({ session, operation, path, result: 'success' })) }]
}

/** Returns the changes that a request asks for, each with its result. Reads yield none. */
const auditedOperations = (request: Request, outcome: RequestResult | undefined): readonly AuditedOperation[] => {
  const result = auditResultOf(outcome)
  const body = outcome?.body
  switch (request.op) {
    case 'create':
    case 'create2':
    case 'createContainer':
    case 'createTTL':
    case 'delete':
    case 'setData':
      return [{ ...auditedPart(request, body !== undefined && 'path' in body ? body.path : null), result }]
    case 'deleteContainer':
      return [{ operation: 'delete', path: request.path, result }]
    case 'setACL':
      return [{ operation: 'setAcl', path: request.path, acl: request.acl ?? [], result }]
    case 'reconfig':
      return [{ operation: 'reconfig', ...(result === 'success' && { path: '/zookeeper/config' }), result }]
    case 'multi':
      return auditedMulti(request, outcome)
    default:
      return []
  }
}

/** Returns the changes of a multi request. A failed multi applies nothing, and yields a single entry. */
const auditedMulti = (
  { operations }: Extract<Request, { readonly op: 'multi' }>,
  outcome: RequestResult | undefined,
): readonly AuditedOperation[] => {
  const result = auditResultOf(outcome)
  const results = outcome?.body?.op === 'multi' ? outcome.body.results : []
  // The error of an operation is in the results, not in the reply header.
  const hasFailed = result === 'failure' || results.some(({ op }) => op === 'error')
  if (hasFailed) return [{ operation: 'multiOperation', result: 'failure' }]
  return operations.flatMap((operation, index) => {
    if (operation.op === 'check') return []
    const each = results[index]
    const createdPath = each !== undefined && 'path' in each ? each.path : null
    return [{ ...auditedPart(operation, createdPath), result }]
  })
}

const auditResultOf = (outcome: RequestResult | undefined): AuditedOperation['result'] => {
  if (outcome === undefined) return 'invoked'
  return outcome.error === errorCode.OK ? 'success' : 'failure'
}

/** `createdPath` is the actual path of a new node. For a sequential node it differs from the requested path. */
const auditedPart = (
  operation: Exclude<MultiOperation, { readonly op: 'check' }>,
  createdPath: string | null,
): Omit<AuditedOperation, 'result'> =>
  // Only the create operations have flags.
  'flags' in operation
    ? { operation: 'create', path: createdPath ?? operation.path, nodeType: NODE_TYPES[operation.flags] ?? 'unknown' }
    : { operation: operation.op, path: operation.path }

/** Node type names, indexed by create flags. */
const NODE_TYPES = [
  'persistent',
  'ephemeral',
  'persistent_sequential',
  'ephemeral_sequential',
  'container',
  'persistent_with_ttl',
  'persistent_sequential_with_ttl',
] as const
