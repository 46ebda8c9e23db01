/** Identifies the requests that wait for the leader. FWD-1, FWD-2. */
import type { Request } from '../service/request.js'
import type { OrderedRequest, PendingRequest } from './state.js'

/** Returns true if the request must go through the leader. FWD-1. */
export const isOrdered = (request: Request): request is OrderedRequest => {
  switch (request.op) {
    case 'create':
    case 'create2':
    case 'createContainer':
    case 'createTTL':
    case 'delete':
    case 'deleteContainer':
    case 'setData':
    case 'setACL':
    case 'multi':
    case 'reconfig':
    case 'createSession':
    case 'closeSession':
    case 'sync':
      return true
    default:
      // The compiler checks that the list above is complete.
      request satisfies Exclude<Request, OrderedRequest>
      return false
  }
}

/** Returns true for a write or sync whose outcome is not known yet. It blocks later responses (FWD-2). */
export const isUnfinished = ({ request, outcome }: PendingRequest): boolean =>
  outcome === undefined && isOrdered(request)
