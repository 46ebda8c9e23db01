/** Violations of the guarantees in ZooKeeper's programmer's guide, for the relay of client-relay.ts. */
import { fromBigInt, toBigInt, ZERO } from '../../src/core/zxid.js'
import type { Request } from '../../src/service/request.js'
import type { Stat } from '../../src/service/stat.js'
import type { Behaviour } from './client-dialects.js'
import { withStat } from './client-dialects.js'

const EPHEMERAL = 1
const SEQUENTIAL = 2

/** Changes the requests with this operation. */
export const changing =
  <Op extends Request['op']>(op: Op, change: (request: Request & { readonly op: Op }) => Request): Behaviour =>
  () => {
    const isChanged = (request: Request): request is Request & { readonly op: Op } => request.op === op
    return { request: (request) => (isChanged(request) ? change(request) : request) }
  }

export const changingStats =
  (change: (stat: Stat) => Partial<Stat>): Behaviour =>
  () => ({ reply: (reply, request) => [withStat(reply, request, (stat) => ({ ...stat, ...change(stat) }))] })

// --- nodes

export const childrenEndAfterOnePage: Behaviour = () => ({
  reply: (reply) => {
    if (reply.body?.op !== 'getChildren') return [reply]
    return [{ ...reply, body: { ...reply.body, children: [...reply.body.children].slice(0, 1024) } }]
  },
})

export const headerZxidLags: Behaviour = () => ({
  reply: (reply) => [{ ...reply, zxid: fromBigInt(toBigInt(reply.zxid) - 1n) }],
})

export const readsHaveNoZxid: Behaviour = () => ({
  reply: (reply, { op }) => [op === 'getData' ? { ...reply, zxid: ZERO } : reply],
})

export const multiCreatesPersistentNodes = changing('multi', (request) => ({
  ...request,
  operations: request.operations.map((each) => ('flags' in each ? { ...each, flags: each.flags & SEQUENTIAL } : each)),
}))

export const failedMultiKeepsFirstCreate: Behaviour = (inject) => ({
  reply: (reply, request) => {
    const [first] = request.op === 'multi' ? request.operations : []
    if (first?.op === 'create') inject(first)
    return [reply]
  },
})

export const laterMultisApplyTwice: Behaviour = (inject) => {
  let multis = 0
  return {
    request: (request) => {
      if (request.op === 'multi' && ++multis > 1) inject(request)
      return request
    },
  }
}

/** `deleteAll` deletes each path at which the session has tried to create an ephemeral node. */
const trackingEphemerals =
  (onRequest: (request: Request, deleteAll: () => void) => void): Behaviour =>
  (inject) => {
    const paths: string[] = []
    return {
      request: (request) => {
        if (request.op === 'create' && request.flags === EPHEMERAL) paths.push(request.path ?? '')
        onRequest(request, () => paths.forEach((path) => inject({ op: 'delete', path, version: -1 })))
        return request
      },
    }
  }

export const closeDeletesSuccessors = trackingEphemerals(({ op }, deleteAll) => {
  if (op === 'closeSession') deleteAll()
})

// --- sessions

/** The server applies one timeout, and the client sees another. Both depend on the client's request. */
const withTimeouts =
  (applied: (requestedMs: number) => number, shown: (requestedMs: number) => number): Behaviour =>
  () => {
    let requestedMs = 0
    return {
      connectRequest: (request) => {
        requestedMs = request.timeoutMs
        return { ...request, timeoutMs: applied(requestedMs) }
      },
      connectResponse: (response) => ({ ...response, timeoutMs: response.timeoutMs === 0 ? 0 : shown(requestedMs) }),
    }
  }

const DAY_MS = 86_400_000
const MAX_SHOWN_MS = 20_000
const asRequested = (requestedMs: number): number => Math.min(requestedMs, MAX_SHOWN_MS)

export const sessionsNeverExpire = withTimeouts(() => DAY_MS, asRequested)

/** A brief session ends after a third of the timeout that its client sees. */
export const sessionsExpireEarly = withTimeouts(
  (requestedMs) => requestedMs,
  () => MAX_SHOWN_MS,
)

/** A brief session ends after three times the timeout that its client sees. */
export const sessionsExpireLate = withTimeouts(
  (requestedMs) => requestedMs,
  (requestedMs) => Math.floor(asRequested(requestedMs) / 3),
)

/** The session survives, but a silence of `timeoutMs` deletes its ephemeral nodes. */
export const onlyNodesExpire =
  (timeoutMs: number): Behaviour =>
  (inject) => {
    let timer: NodeJS.Timeout | undefined
    const deleting = trackingEphemerals((_, deleteAll) => {
      clearTimeout(timer)
      timer = setTimeout(deleteAll, timeoutMs).unref()
    })
    return { ...sessionsNeverExpire(inject), ...deleting(inject) }
  }

/**
 * A session expires if its client sends only this operation. The relay measures the timeout itself, because a server
 * that has stalled postpones its expiries, possibly beyond the end of the scenario.
 */
const expiringDespite =
  (op: Request['op']): Behaviour =>
  (inject) => {
    let expiry: NodeJS.Timeout | undefined
    return {
      connectResponse: (response) => {
        expiry = setTimeout(() => inject({ op: 'closeSession' }), response.timeoutMs).unref()
        return response
      },
      request: (request) => {
        if (request.op !== op) expiry?.refresh()
        return request
      },
    }
  }

export const pingsDoNotCount = expiringDespite('ping')
export const readsDoNotCount = expiringDespite('exists')

export const onlyFirstAuthCounts: Behaviour = () => {
  let first: Request | undefined
  return { request: (request) => (request.op === 'auth' ? (first ??= request) : request) }
}

/** Takes a password of zeros for the right one. */
export const blankPasswordMatches = (): Behaviour => {
  const passwords = new Map<bigint, Uint8Array>()
  return () => ({
    connectRequest: (request) => {
      const real = passwords.get(request.sessionId)
      return real !== undefined && request.password?.every((byte) => byte === 0)
        ? { ...request, password: real }
        : request
    },
    connectResponse: (response) => {
      passwords.set(response.sessionId, response.password)
      return response
    },
  })
}

export const sessionEndsWithConnection: Behaviour = () => ({ shouldCloseSession: () => true })

/** A client that resumes its session gets a new one under the old id, so no check can refuse it. */
export const resumptionIsFaked: Behaviour = () => {
  let claimed = 0n
  return {
    connectRequest: (request) => {
      claimed = request.sessionId
      return { ...request, sessionId: 0n }
    },
    connectResponse: (response) => (claimed === 0n ? response : { ...response, sessionId: claimed }),
  }
}
