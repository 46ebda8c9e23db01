/** Replays a server's requests on the sequential model, in the server's order, and reports responses that differ. */
import { isDeepStrictEqual } from 'node:util'
import { isLeft } from 'fp-ts/lib/Either.js'
import { projectResult, matchesResult, showResult } from '../../../model/sequential/result.js'
import { createService } from '../../../model/sequential/service.js'
import type { Service, ServiceOptions } from '../../../model/sequential/service.js'
import { operationOf, resultOf } from '../../../simulation/world/clients/result.js'
import { ZERO } from '../../../src/core/zxid.js'
import type { Id } from '../../../src/service/acl.js'
import type { Request } from '../../../src/service/request.js'
import type { Reply } from '../../../src/service/response.js'
import { decodeReply } from '../../../src/wire/client.js'
import { digestOf, SUPER_SECRET, SUPER_USER } from './tables/access.js'
import type { ConnectionNumber } from './step.js'

/** The session and identities of one connection. */
interface Client {
  readonly session: bigint
  readonly ids: readonly Id[]
}

export class Witness {
  private readonly service: Service
  private readonly clients = new Map<ConnectionNumber, Client>()
  private mismatches: string[] = []

  constructor(options: ServiceOptions) {
    this.service = createService(options)
  }

  onConnect(on: ConnectionNumber, session: bigint, isNew: boolean): void {
    if (isNew) this.service.execute(session, { op: 'createSession', timeoutMs: 0 }, ZERO)
    this.clients.set(on, { session, ids: [{ scheme: 'ip', id: '127.0.0.1' }] })
  }

  onResponse(on: ConnectionNumber, request: Request, frame: Uint8Array): void {
    const client = this.clients.get(on)
    const decoded = decodeReply(frame, request.op)
    if (client === undefined || isLeft(decoded) || decoded.right.kind !== 'Reply') return
    const reply = decoded.right
    const isNew = (id: Id): boolean => !client.ids.some((known) => isDeepStrictEqual(known, id))
    if (reply.error === 0)
      this.clients.set(on, { ...client, ids: [...client.ids, ...identitiesFrom(request, reply).filter(isNew)] })
    const operation = operationOf(request)
    if (operation === undefined) return
    const expected = this.service.execute(client.session, operation, reply.zxid, client.ids)
    const actual = resultOf(reply)
    if (!matchesResult(expected, actual))
      this.mismatches.push(
        `connection ${on}: xid=${reply.xid} expected ${showResult(projectResult(expected, actual))}, got ${showResult(actual)}`,
      )
  }

  /** Returns and clears the mismatches found so far. */
  take(): readonly string[] {
    const found = this.mismatches
    this.mismatches = []
    return found
  }
}

const textOf = (bytes: Uint8Array | null): string => new TextDecoder().decode(bytes ?? undefined)

const SUPER: Id = { scheme: 'super', id: '' }

/** Returns the identities that a successful request adds to the connection. */
const identitiesFrom = (request: Request, { body }: Reply): readonly Id[] => {
  if (request.op === 'sasl') {
    const isProved = body?.op === 'sasl' && textOf(body.token).startsWith('rspauth=')
    const user = /username="(\w+)"/.exec(textOf(request.token))?.[1]
    return user === undefined || !isProved
      ? []
      : [{ scheme: 'sasl', id: user }, ...(user === SUPER_USER ? [SUPER] : [])]
  }
  if (request.op !== 'auth' || request.scheme !== 'digest' || request.auth === null) return []
  const secret = new TextDecoder().decode(request.auth)
  const own: Id = { scheme: 'digest', id: digestOf(secret) }
  return secret === SUPER_SECRET ? [own, SUPER] : [own]
}
