/** Follows the connections, writes and reads of the simulated clients. */
import { requestKey } from '../../../model/consistency/history/history.js'
import type { SentRequest } from '../../../simulation/world/clients/client-log.js'
import type { World } from '../../../simulation/world/world.js'
import type { ServerId } from '../../../src/core/configuration.js'
import * as Zxids from '../../../src/core/zxid.js'
import type { Request } from '../../../src/service/request.js'
import type { ClientChange, ClientFrame, ClientRead, ClientWrite, Frame } from './frame.js'
import type { Ledger } from './ledger.js'

export interface ClientTracker {
  /** Returns the current state, and the changes since the last call. Call it after every event. */
  readonly take: () => Pick<Frame, 'clients' | 'writes' | 'lastReads' | 'clientChanges'>
}

interface TrackedRequest {
  readonly client: number
  readonly server: ServerId
  readonly sent: Readonly<SentRequest>
  /** Returns whether the client still waits for the response. */
  readonly isPending: () => boolean
}

interface TrackedWrite extends TrackedRequest {
  readonly key: string
  write: ClientWrite
}

/** Creates a tracker. Unchanged lists are shared between frames. */
export const makeClientTracker = (simulated: World['clients'], ledger: Ledger): ClientTracker => {
  const tracked: TrackedWrite[] = []
  const updateWrites = makeWriteTracker(tracked, ledger)
  /** The number of requests of each client that have been examined. */
  const seenCounts = simulated.map(() => 0)
  let clients: readonly ClientFrame[] = simulated.map((_, id) => ({ id, server: undefined }))
  let pendingReads: readonly TrackedRequest[] = []
  let lastReads: Frame['lastReads'] = new Map()

  /** Returns the requests that were sent since the last call. */
  const takeSent = (): readonly TrackedRequest[] =>
    simulated.flatMap(({ log, server }, client) => {
      const from = seenCounts[client] ?? 0
      seenCounts[client] = log.sent().length
      return log
        .sent()
        .slice(from)
        .map((sent, offset) => ({
          ...{ client, server: server() ?? 0, sent },
          isPending: () => from + offset >= log.sent().length - log.pendingCount(),
        }))
    })

  return {
    take: () => {
      const added = takeSent()
      const { writes, changed } = updateWrites(added)
      const reads = [...pendingReads, ...added.filter(({ sent }) => isRead(sent.request))]
      pendingReads = reads.filter(({ isPending }) => isPending())
      const completed = reads.flatMap((read) => completedRead(read, tracked))
      if (completed.length > 0)
        lastReads = new Map([...lastReads, ...completed.map((read) => [read.client, read] as const)])
      const current = simulated.map(({ server }, id) => ({ id, server: server() }))
      const moved = current.filter(({ id, server }) => server !== clients[id]?.server)
      if (moved.length > 0) clients = current
      const clientChanges: readonly ClientChange[] = [
        ...moved.map((client) => ({ kind: 'connection' as const, client })),
        ...completed.map((read) => ({ kind: 'read' as const, read })),
        ...changed.map((write) => ({ kind: 'write' as const, write })),
      ]
      return { clients, writes, lastReads, clientChanges }
    },
  }
}

const isRead = (request: Request): request is Request & { readonly path: string } =>
  request.op === 'getData' || request.op === 'exists'

/** Returns the read if the server has reported whether the node exists, and an empty list otherwise. */
const completedRead = (
  { client, server, sent: { request, invoked, outcome } }: TrackedRequest,
  writes: readonly TrackedWrite[],
): readonly ClientRead[] => {
  if (!isRead(request) || outcome.kind !== 'ok' || !['OK', 'NONODE'].includes(outcome.result.error)) return []
  // The header of a response has the last zxid that the server has applied.
  const isMissed = ({ sent, write }: TrackedWrite): boolean =>
    write.outcome === 'acknowledged' &&
    'path' in sent.request &&
    sent.request.path === request.path &&
    sent.outcome.kind === 'ok' &&
    sent.outcome.returned < invoked &&
    Zxids.isAfter(write.proposal?.zxid ?? Zxids.ZERO, outcome.zxid)
  const missed = writes.findLast(isMissed)?.write
  return [{ client, server, path: request.path, isFound: outcome.result.error === 'OK', missed }]
}

/** Takes the newly sent requests. Returns all writes, and those that are new or have a new outcome. */
type WriteTracker = (sent: readonly TrackedRequest[]) => Readonly<Record<'writes' | 'changed', readonly ClientWrite[]>>

/** Creates a tracker that adds each write to `tracked`. It examines a completed one again only under a new leader. */
const makeWriteTracker = (tracked: TrackedWrite[], ledger: Ledger): WriteTracker => {
  /** The writes that can change without a change of leader. */
  let open: readonly TrackedWrite[] = []
  let leaderCount = 0
  let writes: readonly ClientWrite[] = []
  return (requests) => {
    for (const request of requests) {
      const { client, server, sent } = request
      const what = describeWrite(sent.request)
      if (what === undefined) continue
      const write = {
        id: tracked.length,
        client,
        server,
        what,
        proposal: undefined,
        isMissing: false,
        outcome: 'pending',
      } as const
      tracked.push({ ...request, key: requestKey(sent.session, sent.xid), write })
    }
    const candidates = ledger.leaderCount() === leaderCount ? [...open, ...tracked.slice(writes.length)] : tracked
    leaderCount = ledger.leaderCount()
    const updated = candidates.flatMap((each) => {
      const proposal = ledger.proposalOf(each.key)
      const isMissing = proposal !== undefined && ledger.isMissing(proposal)
      const outcome = outcomeOf(each, isMissing)
      if (proposal !== each.write.proposal || isMissing !== each.write.isMissing || outcome !== each.write.outcome)
        each.write = { ...each.write, proposal, isMissing, outcome }
      return each.write === writes[each.write.id] ? [] : [each.write]
    })
    // A leader may still propose a write after the client has lost its connection.
    open = candidates.filter(
      ({ write: { outcome, proposal } }) => outcome === 'pending' || (outcome === 'unknown' && proposal === undefined),
    )
    const changed = updated.filter(({ id, outcome }) => outcome !== writes[id]?.outcome)
    if (updated.length > 0) writes = tracked.map(({ write }) => write)
    return { writes, changed }
  }
}

/** Returns the current outcome of a write. */
const outcomeOf = ({ sent: { outcome }, isPending }: TrackedWrite, isMissing: boolean): ClientWrite['outcome'] => {
  if (outcome.kind !== 'ok') return isPending() ? 'pending' : 'unknown'
  // A failed multi reports its errors per operation.
  if ([outcome.result, ...(outcome.result.results ?? [])].some(({ error }) => error !== 'OK')) return 'failed'
  return isMissing ? 'lost' : 'acknowledged'
}

/** Returns the operation and the path of a write, or undefined for any other request. */
const describeWrite = (request: Request): string | undefined => {
  switch (request.op) {
    case 'create':
    case 'create2':
    case 'createContainer':
    case 'createTTL':
      return `create ${request.path}`
    case 'setData':
    case 'delete':
      return `${request.op} ${request.path}`
    case 'multi':
      return `multi ${request.operations[0]?.path ?? ''}`.trimEnd()
    default:
      return undefined
  }
}
