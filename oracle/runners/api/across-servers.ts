/**
 * Checks the guarantees between two servers of an ensemble, for each ordered pair. Correct servers may respond in
 * several ways here, so these checks are not recorded scenarios.
 */
import { randomBytes } from 'node:crypto'
import { OPEN } from '../../../src/service/acl.js'
import { showAddress } from '../../../src/addresses/host-port.js'
import type { ConnectRequest, Request } from '../../../src/service/request.js'
import type { Address } from '../../../src/transport/address.js'
import { outcomeWith } from '../../api/result.js'
import type { CheckOutcome, CheckResult, Difference, Feature, NotChecked } from '../../api/result.js'
import { fieldsIn } from '../../api/scenario.js'
import type { DecodedReply } from '../../api/transcript.js'
import { Connection } from './connection.js'
import type { Target } from './round.js'
import { modeOf } from './round.js'

/** The name under which `--scenario` selects these checks. */
export const ACROSS_SERVERS = 'ensemble: sync shows the writes at other servers, and a moved session has one server'

const STOPPED = 'the run was stopped'

const RESPONSE_MS = 10_000
/** Each pair gets this many bursts, unless it has used up its share of SYNC_MS. */
const BURSTS = 30
const SYNC_MS = 24_000
/** The number of writes, each with its sync and read, that are in flight together. */
export const WRITES_PER_BURST = 20
/** This read keeps the reader's server busy, so that it applies the writes late. The response is short. */
const SLOW_READ: Request = { op: 'exists', path: `/${'x'.repeat(300_000)}`, watch: false }

const RULES = {
  'sync.stale-read': ['A read after a sync sees every write that was acknowledged before the sync.', 'READ-2'],
  'session.moved': ['Once a session has moved to another server, its old connection cannot write.', 'SESS-4'],
} as const

/** Runs the checks. They leave no node, session or socket behind on servers that respond. */
export const checkAcrossServers = async (
  target: Target,
  unsupported: readonly Feature[],
  stop: AbortSignal | undefined,
): Promise<CheckResult> => {
  const { servers } = target
  const pairs = servers.flatMap((first) =>
    servers.filter((each) => each !== first).map((second) => ({ first, second })),
  )
  const run = new PairChecks(target, stop)
  if (pairs.length === 0)
    return run.result({ kind: 'NotChecked', why: 'the run has one address. Pass all servers of an ensemble' })
  const syncMs = unsupported.includes('sync') ? undefined : SYNC_MS / pairs.length
  for (const pair of pairs) {
    // As with a recorded scenario, a check that did not finish gets one more attempt.
    if ((await run.check(pair, syncMs)) === undefined) continue
    const reason = await run.check(pair, syncMs)
    if (reason !== undefined)
      return run.result({ kind: 'NotRun', reason: `the checks across servers were disturbed twice: ${reason}` })
  }
  return run.result()
}

/** The first server takes the writes, and the second one the reads or the moving session. */
interface Pair {
  readonly first: Address
  readonly second: Address
}

/** Why a check has no verdict, if it has none. */
type Obstacle = string | undefined

const isOk = (reply: DecodedReply | undefined): boolean => reply?.fields['err'] === 'OK'
const versionIn = (reply: DecodedReply | undefined): number => Number(fieldsIn(reply?.fields['stat'])['version'])

class PairChecks {
  private readonly differences = new Map<string, Difference>()
  private readonly notChecked = new Map<string, NotChecked>()
  /** The servers that have served a stale read, and do not tell their role. */
  private readonly suspects = new Set<Address>()
  private readonly path = `/zab-conform-${randomBytes(6).toString('hex')}`
  private readonly write: Request = { op: 'setData', path: this.path, data: null, version: -1 }
  private readonly connections: Connection[] = []

  constructor(
    private readonly target: Target,
    private readonly stop: AbortSignal | undefined,
  ) {}

  /** Without `syncMs`, the check of sync is left out. */
  async check(pair: Pair, syncMs: number | undefined): Promise<Obstacle> {
    if (this.stop?.aborted === true) return STOPPED
    const { path } = this
    const owner = await this.connect(pair.first)
    // An earlier attempt may have left the node. If it is missing, the writes fail.
    await owner.call({ op: 'create', path, data: null, acl: OPEN, flags: 0 }, RESPONSE_MS)
    const sync = syncMs === undefined ? undefined : await this.checkSync(pair, owner, performance.now() + syncMs)
    const obstacle = sync ?? (await this.checkMove(pair))
    await owner.call({ op: 'delete', path, version: -1 }, RESPONSE_MS)
    await Promise.all(this.connections.splice(0).map((connection) => connection.end()))
    return obstacle
  }

  /** Without `outcome`, all checks have finished. */
  result(outcome?: CheckOutcome): CheckResult {
    const differences = [...this.differences.values()]
    return {
      outcome: outcome ?? outcomeWith(differences),
      differences,
      notChecked: [...this.notChecked.values()],
      notes: [],
    }
  }

  /** Checks that a sync and a read see a write at another server. The leader is exempt (docs/findings/README.md). */
  private async checkSync({ first, second }: Pair, writer: Connection, endMs: number): Promise<Obstacle> {
    const [reader, load] = [await this.connect(second), await this.connect(second)]
    // A server closes its connections when its role changes, so the role is valid for all replies.
    const mode = await modeOf(second, this.target.dial)
    if (mode === 'leader') return this.skipSync(second, "Apache ZooKeeper's leader can miss a write after a sync")
    let stale: string | undefined
    for (let burst = 0; stale === undefined && burst < BURSTS && (burst === 0 || performance.now() < endMs); burst++) {
      if (this.stop?.aborted === true) return STOPPED
      const reads = await Promise.all(
        Array.from({ length: WRITES_PER_BURST }, () => this.writeAndRead(writer, reader, load)),
      )
      const miss = reads.find(([written, read]) => read < written)
      if (miss !== undefined) stale = `version ${miss[0]} at ${showAddress(first)}, and then version ${miss[1]}`
      else if (reads.flat().some(Number.isNaN)) return 'a request failed or got no response'
    }
    if (stale === undefined) return undefined
    if (mode === undefined) return 'a server served a stale read, as only a leader may, and did not respond to srvr'
    if (mode !== 'follower' && mode !== 'observer' && this.suspects.add(second).size === 1)
      return this.skipSync(second, 'it served a stale read, as a leader may, and its role is unknown. Enable srvr')
    this.report('sync.stale-read', `a read after a sync at ${showAddress(second)} is stale: clients saw ${stale}`)
    return undefined
  }

  /** Returns the version that a write returned, and the version that a later sync and read saw. A failure gives NaN. */
  private async writeAndRead(writer: Connection, reader: Connection, load: Connection): Promise<[number, number]> {
    const { path } = this
    const loaded = load.call(SLOW_READ, RESPONSE_MS)
    const written = versionIn(await writer.call(this.write, RESPONSE_MS))
    const synced = reader.call({ op: 'sync', path }, RESPONSE_MS)
    const read = await reader.call({ op: 'exists', path, watch: false }, RESPONSE_MS)
    await loaded
    if (!isOk(await synced)) return [written, Number.NaN]
    return [written, read?.fields['err'] === 'NONODE' ? -1 : versionIn(read)]
  }

  private async checkMove({ first, second }: Pair): Promise<Obstacle> {
    const old = await this.connect(first)
    const { sessionId = 0n, password = new Uint8Array() } = old.session ?? {}
    const moved = await this.connect(second, { sessionId, password })
    if (moved.session?.sessionId !== sessionId || !isOk(await moved.call(this.write, RESPONSE_MS)))
      return 'a session could not move to another server'
    const reply = await old.call(this.write, RESPONSE_MS)
    if (reply === undefined && old.isOpen) return 'a write on the old connection of a session got no response'
    if (isOk(reply))
      this.report(
        'session.moved',
        `a session moved to ${showAddress(second)}, and still wrote at ${showAddress(first)}`,
      )
    return undefined
  }

  private async connect(server: Address, claim: Partial<ConnectRequest> = {}): Promise<Connection> {
    const connection = new Connection(this.target.dial(server), claim)
    this.connections.push(connection)
    if (!(await connection.hasSession(RESPONSE_MS))) connection.close()
    return connection
  }

  private skipSync(server: Address, why: string): Obstacle {
    const what = `sync at ${showAddress(server)}`
    this.notChecked.set(what, { what, why })
    return undefined
  }

  private report(id: keyof typeof RULES, what: string): void {
    const [rule, clause] = RULES[id]
    const scenarios = [ACROSS_SERVERS]
    this.differences.set(id, { id, kind: 'Violation', what, rule, clauses: [clause], evidence: [], scenarios })
  }
}
