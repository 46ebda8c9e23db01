/**
 * Generates the requests of a recorded client.
 * The workload uses few paths to cause contention, and unique values to identify each write. It is deterministic, given
 * the seed and the responses so far.
 */
import type { Random } from '../../simulation/world/random.js'
import { pick } from '../../simulation/world/random.js'
import type { ClientOperation } from '../../src/client/protocol.js'
import { OPEN } from '../../src/service/acl.js'
import type { MultiOperation } from '../../src/service/request.js'
import type { Reply } from '../../src/service/response.js'

const CHILDREN = 3
const EPHEMERAL = 1
const SEQUENTIAL = 2

/** The optional operations and variants. Every workload has create, delete, exists, getData and getChildren. */
export const INGREDIENTS = [
  'setData',
  'versions',
  'create2',
  'getChildren2',
  'multi',
  'sync',
  'watches',
  'ephemeral',
  'sequential',
  'nested',
  'null',
] as const
export type Ingredient = (typeof INGREDIENTS)[number]

/** The requests that a client sends, and their timing. */
export interface Mix {
  readonly ingredients: ReadonlySet<Ingredient>
  /** The number of fixed nodes under the root. */
  readonly nodes: number
  /** The maximum size of a burst of pipelined requests. */
  readonly maxInFlight: number
  /** The maximum pause between two bursts. */
  readonly maxPauseMs: number
  /** What a client occasionally does: cut its connection, or close its session and open a new one. */
  readonly disruption: 'None' | 'Cut' | 'Close'
}

export interface Workload {
  readonly next: () => ClientOperation
  /** Updates the known versions and paths from a response. */
  readonly learn: (operation: ClientOperation, reply: Reply) => void
}

/** `check` is valid only inside a multi. */
type Write = Exclude<MultiOperation, { readonly op: 'check' }>

/** Returns a random workload under `root`. Written values start with the client's `name`. */
export const makeWorkload = (root: string, name: string, mix: Mix, random: Random): Workload => {
  const requests = new RandomRequests(root, name, mix, random)
  return { next: () => requests.next(), learn: (operation, reply) => requests.learn(operation, reply) }
}

class RandomRequests {
  private writeCount = 0
  private readonly versions = new Map<string, number>()
  /** The sequential nodes that this client created most recently. */
  private sequentialPaths: readonly string[] = []

  constructor(
    private readonly root: string,
    private readonly name: string,
    private readonly mix: Mix,
    private readonly random: Random,
  ) {}

  /** Draws a request: 8% multi, 47% single writes, 17% getData, 10% exists, 13% child listings and 5% sync. */
  next(): ClientOperation {
    const percentile = this.random.below(100)
    const watch = this.uses('watches', 40)
    if (percentile < 8 && this.uses('multi'))
      return { op: 'multi', operations: Array.from({ length: this.random.between(1, 4) }, () => this.multiPart()) }
    if (percentile < 55) return this.write()
    if (percentile < 72) return { op: 'getData', path: this.path(), watch }
    if (percentile < 82) return { op: 'exists', path: this.path(), watch }
    if (percentile >= 95 && this.uses('sync')) return { op: 'sync', path: this.root }
    const op = this.uses('getChildren2', 50) ? 'getChildren2' : 'getChildren'
    return { op, path: this.chance(50) ? this.root : this.path(), watch }
  }

  /** Remembers the version and the name of a sequential node that a response reveals. */
  learn(operation: ClientOperation, { body }: Reply): void {
    if (body === undefined) return
    if ('stat' in body && 'path' in operation && operation.path !== null)
      this.versions.set(operation.path, body.stat.version)
    const created = body.op === 'create' || body.op === 'create2' ? body.path : null
    // The name of a sequential node ends in ten digits. A faulty server must not lead the client outside its root.
    if (created?.startsWith(`${this.root}/s-`) === true && /^\d{10}$/.test(created.slice(`${this.root}/s-`.length)))
      this.sequentialPaths = [...this.sequentialPaths.slice(-this.mix.nodes), created]
  }

  private multiPart(): MultiOperation {
    const path = this.path()
    return this.chance(30) ? { op: 'check', path, version: this.version(path) } : this.write()
  }

  /** Draws a write. Half are creates, and the others are setData or delete. */
  private write(): Write {
    const path = this.path()
    const op = pick(this.random, ['create', 'create', 'setData', 'delete'] as const)
    if (op === 'create') return this.create()
    if (op === 'delete' || !this.uses('setData')) return { op: 'delete', path, version: this.version(path) }
    return { op, path, data: this.uses('null', 5) ? null : this.uniqueData(), version: this.version(path) }
  }

  /** Draws a create request. Most are persistent. */
  private create(): Write {
    // `flags` is a bit set, and 0 means persistent.
    const flags = (this.uses('ephemeral', 25) ? EPHEMERAL : 0) | (this.uses('sequential', 20) ? SEQUENTIAL : 0)
    const drawnPath = (flags & SEQUENTIAL) !== 0 ? `${this.root}/s-` : this.path()
    const op = this.uses('create2', 50) ? 'create2' : 'create'
    const path = flags === EPHEMERAL ? this.ephemeralPath() : drawnPath
    return { op, path, data: this.uniqueData(), acl: OPEN, flags }
  }

  /** Ephemeral nodes use separate paths, because they cannot have children. */
  private ephemeralPath(): string {
    return `${this.root}/e${this.random.below(this.mix.nodes)}`
  }

  /** Draws a recently created sequential node, an ephemeral node, one of the fixed nodes, or a child of a fixed node. */
  private path(): string {
    const { root, random, sequentialPaths } = this
    if (this.chance(15) && sequentialPaths.length > 0)
      return sequentialPaths[random.below(sequentialPaths.length)] ?? root
    if (this.uses('ephemeral', 15)) return this.ephemeralPath()
    const node = `${root}/n${random.below(this.mix.nodes)}`
    return this.uses('nested', 40) ? `${node}/c${random.below(CHILDREN)}` : node
  }

  /** Draws the expected version: the last version seen for the path, or -1, which matches any version. */
  private version(path: string): number {
    return this.uses('versions', 50) ? (this.versions.get(path) ?? 0) : -1
  }

  private uniqueData(): Uint8Array {
    this.writeCount += 1
    return new TextEncoder().encode(`${this.name}.${this.writeCount}`)
  }

  /** Returns true with this probability if the mix has the ingredient, and otherwise false. */
  private uses(ingredient: Ingredient, percent = 100): boolean {
    return this.mix.ingredients.has(ingredient) && this.chance(percent)
  }

  private chance(percent: number): boolean {
    return this.random.below(100) < percent
  }
}
