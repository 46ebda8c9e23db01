/** Dialects and faults of other implementations, for the relay of client-relay.ts. */
import { mapPaths } from '../../oracle/api/scenario.js'
import type { Zxid } from '../../src/core/zxid.js'
import { ZERO } from '../../src/core/zxid.js'
import { errorCode } from '../../src/service/error.js'
import { parentOf } from '../../src/service/path.js'
import type { Request } from '../../src/service/request.js'
import type { Reply } from '../../src/service/response.js'
import type { Stat } from '../../src/service/stat.js'
import type { Changes, Inject } from './client-relay.js'

/** Returns the changes for each new connection. */
export type Behaviour = (inject: Inject) => Changes

const isWrite = ({ op }: Request): boolean => /^(?:create|delete|setData|setACL|multi$)/.test(op)

/** Differences that client libraries tolerate. */
export const HARMLESS = {
  'a short handshake': () => ({ connectResponse: (response) => ({ ...response, readOnly: undefined }) }),
  'no create2': () => ({
    // A read takes the place of the request, so that the replies stay in order.
    request: (request) => (request.op === 'create2' ? { op: 'exists', path: '/', watch: false } : request),
    reply: (reply, { op }) => [op === 'create2' ? { ...reply, error: errorCode.UNIMPLEMENTED } : reply],
  }),
  'no zxid on failed writes': () => ({
    reply: (reply, request) => [isWrite(request) && reply.error !== errorCode.OK ? { ...reply, zxid: ZERO } : reply],
  }),
  'no reply to closeSession': () => ({ reply: (reply, { op }) => (op === 'closeSession' ? [] : [reply]) }),
} as const satisfies Readonly<Record<string, Behaviour>>

/** Changes the sequence numbers in requests, events and the replies to creates. Lists keep the server's numbers. */
export const renumbering =
  (outward: (number: number) => number, inward = outward): Behaviour =>
  () => {
    const apply = (change: typeof outward, path: string): string =>
      path.replace(/(?<=[^/]\/.*)\d{10}(?=\/|$)/g, (digits) => String(change(Number(digits))).padStart(10, '0'))
    const shown = <A extends object>(value: A): A => ({
      ...value,
      ...('path' in value && { path: apply(outward, String(value.path)) }),
      ...('results' in value && Array.isArray(value.results) && { results: value.results.map(shown) }),
    })
    return {
      request: (request) => mapPaths(request, (path) => apply(inward, path)),
      reply: (reply) => [{ ...reply, body: reply.body && shown(reply.body) }],
      event: (event) => [shown(event)],
    }
  }

export const numbersFromOne = renumbering(
  (number) => number + 1,
  (number) => number - 1,
)

/** ClickHouse issue 98079: the reply to addWatch has no body. */
export const addWatchWithoutBody: Behaviour = () => ({
  reply: (reply, { op }) => [op === 'addWatch' ? { ...reply, body: undefined } : reply],
})

/** ClickHouse issue 115475: the event of a recursive watch has the path of the watch, not of the changed node. */
export const recursiveEventAtWatchedPath: Behaviour = () => {
  const watched: string[] = []
  return {
    request: (request) => {
      if (request.op === 'addWatch' && request.mode === 1) watched.push(request.path)
      return request
    },
    event: (event) => [{ ...event, path: watched.find((path) => event.path.startsWith(`${path}/`)) ?? event.path }],
  }
}

/** ClickHouse issue 116690: a client that resumes its session gets a new one. */
export const replacedSession: Behaviour = () => ({ connectRequest: (request) => ({ ...request, sessionId: 0n }) })

/** ClickHouse issue 115457: setData increments the cversion of the parent. */
export const cversionCountsSetData = (): Behaviour => {
  const counts = new Map<string | undefined, number>()
  return () => ({
    reply: (reply, request) => {
      if (request.op === 'setData' && reply.error === errorCode.OK)
        counts.set(parentOf(request.path), (counts.get(parentOf(request.path)) ?? 0) + 1)
      return [
        withStat(reply, request, (stat, path) => ({ ...stat, cversion: stat.cversion + (counts.get(path) ?? 0) })),
      ]
    },
  })
}

/** ClickHouse issue 115457: delete leaves the pzxid of the parent unchanged. */
export const pzxidIgnoresDelete = (): Behaviour => {
  const beforeDelete = new Map<string | undefined, Zxid>()
  const lastCreate = new Map<string | undefined, Zxid>()
  return () => ({
    reply: (reply, request) => {
      const parent = 'path' in request && reply.error === errorCode.OK ? parentOf(request.path ?? '/') : undefined
      if (request.op.startsWith('create')) {
        lastCreate.set(parent, reply.zxid)
        beforeDelete.delete(parent)
      }
      const created = lastCreate.get(parent)
      if (request.op === 'delete' && created !== undefined) beforeDelete.set(parent, created)
      return [withStat(reply, request, (stat, path) => ({ ...stat, pzxid: beforeDelete.get(path) ?? stat.pzxid }))]
    },
  })
}

export const withStat = (reply: Reply, request: Request, change: (stat: Stat, path: string) => Stat): Reply =>
  reply.body !== undefined && 'stat' in reply.body && 'path' in request && request.path !== null
    ? { ...reply, body: { ...reply.body, stat: change(reply.body.stat, request.path) } }
    : reply

/** Delays a reply until the next one, whenever the client has pipelined another request. */
export const reorderedReplies: Behaviour = () => {
  const held: Reply[] = []
  return {
    reply: (reply, _, outstanding) => {
      if (held.length > 0 || outstanding === 0 || reply.xid < 0) return [reply, ...held.splice(0)]
      held.push(reply)
      return []
    },
  }
}

export const duplicatedEvents: Behaviour = () => ({ event: (event) => [event, event] })
