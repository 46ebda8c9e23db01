/**
 * The workload of `Client.cache`. Each client keeps a cache of one small tree, and also creates, changes and deletes its
 * nodes. The root is missing at first. One consumer per cache records its events, often slowly.
 */
import { pick } from '../../../simulation/world/random.js'
import type { Random } from '../../../simulation/world/random.js'
import type { ApplicationSession } from '../../../src/client/api/application-session.js'
import { STAT_BYTES } from '../../../src/client/api/cache/refresh.js'
import { Replica } from '../../../src/client/api/cache/replica.js'
import { SubtreeCache } from '../../../src/client/api/cache/subtree-cache.js'
import type { Cache, CachedNode, CacheEvent, Client, MultiOperation, Watcher } from '../../../src/client/api/index.js'
import { operation } from '../../../src/client/api/index.js'
import { ignoring } from '../../../src/client/api/retry.js'
import { SessionClient } from '../../../src/client/api/session-client.js'
import { watchedParentOf } from '../../../src/service/path.js'
import { untyped } from '../../support/untyped.js'
import type { Stage, Workload } from './harness.js'

type Recipe = (client: Client, root: string) => Promise<Cache>

type Nodes = ReadonlyMap<string, CachedNode>

/** The records of one cache. */
interface Life {
  /** The view after each step of the client. */
  readonly views: Nodes[]
  readonly events: CacheEvent[]
  /** For the opening and each sync: the last completed write of CLOCK before it, and the cached one after it. */
  readonly syncs: { readonly completed: bigint; readonly cached: bigint }[]
  /** The cache's state at each moment at which the client lost its connection. */
  readonly statesWhileDisconnected: Cache['state'][]
  readonly cache: Cache
}

interface History {
  readonly lives: readonly Life[]
  /** The caches that are open after the faults have ended, without any sync. */
  readonly survivors: readonly { readonly life: Life; readonly state: Cache['state']; readonly view: Nodes }[]
  readonly truth: Nodes
}

const ROOT = '/tree'
/** No client deletes this node, so a view must have its last completed write. */
const CLOCK = `${ROOT}/clock`
const PATHS = ['/tree/a', '/tree/a/x', '/tree/a/x/deep', '/tree/a/y', '/tree/b', '/tree/b/x'] as const
const CLIENTS = 3
const STEPS = 16
const INTERRUPTIONS = ['CONNECTIONLOSS', 'SESSIONEXPIRED', 'SESSIONMOVED', 'REQUESTTIMEOUT'] as const
const REFUSALS = ['NONODE', 'NODEEXISTS', 'NOTEMPTY', 'NOCHILDRENFOREPHEMERALS'] as const

const drawWrite = (random: Random): readonly MultiOperation[] => {
  const path = pick(random, PATHS)
  // Few values, so that different nodes at one path often have equal data and versions. A cache checks the large one by its stat.
  const data = pick(random, ['red', 'blue'.repeat(STAT_BYTES)])
  const create = operation.create(path, data, { ephemeral: random.below(5) === 0 })
  const remove = operation.delete(path)
  return pick(random, [[create], [create], [create], [remove], [remove, create], [operation.set(path, data)]])
}

const readTree = async (client: Client, path: string): Promise<readonly (readonly [string, CachedNode])[]> => {
  const node = await client.get(path).catch(ignoring('NONODE'))
  if (node === undefined) return []
  const below = await Promise.all((await client.children(path)).map((name) => readTree(client, `${path}/${name}`)))
  return [[path, node], ...below.flat()]
}

const run = async ({ connect, sleep, random, settle }: Stage, open: Recipe): Promise<History> => {
  const lives: Life[] = []
  const consumers: Promise<unknown>[] = []
  let lastTick = 0n
  const consume = async ({ cache, events }: Life): Promise<void> => {
    for await (const event of cache.events()) {
      events.push(event)
      if (random.below(4) === 0) await sleep(random.between(1, 100))
    }
  }
  const tickIn = (cache: Cache): bigint => cache.get(CLOCK)?.stat.mzxid ?? 0n
  const begin = async (client: Client): Promise<Life> => {
    const completed = lastTick
    const cache = await open(client, ROOT)
    const syncs = [{ completed, cached: tickIn(cache) }]
    const life: Life = { cache, syncs, views: [], events: [], statesWhileDisconnected: [] }
    client.onStateChange((state) => state !== 'connected' && life.statesWhileDisconnected.push(cache.state))
    lives.push(life)
    consumers.push(consume(life).catch(ignoring('SESSIONEXPIRED')))
    return life
  }
  const tick = async (client: Client): Promise<void> => {
    const { mzxid } = await client.set(CLOCK, '')
    if (mzxid > lastTick) lastTick = mzxid
  }
  const step = async (client: Client, { cache, syncs, views }: Life): Promise<void> => {
    views.push(new Map(cache))
    const completed = lastTick
    const kind = random.below(6)
    if (kind === 0) await cache.sync().then(() => syncs.push({ completed, cached: tickIn(cache) }))
    else if (kind === 1) await tick(client)
    else await client.multi(drawWrite(random))
  }
  /** Starts again with a new client after an expiry, until it has taken all steps. */
  const act = async (): Promise<void> => {
    for (let count = 0; count < STEPS;) {
      const client = await connect()
      const life = await begin(client).catch(ignoring('SESSIONEXPIRED'))
      await client.mkdirp(CLOCK).catch(ignoring(...INTERRUPTIONS))
      for (; life !== undefined && life.cache.state !== 'closed' && count < STEPS; count += 1) {
        await step(client, life).catch(ignoring(...INTERRUPTIONS, ...REFUSALS))
        await sleep(random.below(40))
      }
    }
  }
  await Promise.all(Array.from({ length: CLIENTS }, act))
  const truth = new Map(await readTree(await settle(), ROOT))
  const survivors = lives
    .filter(({ cache }) => cache.state !== 'closed')
    .map((life) => ({ life, state: life.cache.state, view: new Map(life.cache) }))
  for (const { cache } of lives) cache.close()
  await Promise.all(consumers)
  return { lives, survivors, truth }
}

const isSame = (one: CachedNode | undefined, other: CachedNode | undefined): boolean =>
  one?.stat.mzxid === other?.stat.mzxid && one?.data.toString() === other?.data.toString()

const isEqual = (one: Nodes, other: Nodes): boolean =>
  one.size === other.size && [...one].every(([path, node]) => isSame(node, other.get(path)))

/** Returns the consumer's copy of the tree before the first event, and after each. */
const copiesOf = (events: readonly CacheEvent[]): readonly Nodes[] => {
  const copy = new Map<string, CachedNode>()
  const after = events.map((event) => {
    if ('node' in event) copy.set(event.path, event.node)
    else if ('path' in event) copy.delete(event.path)
    return new Map(copy)
  })
  return [new Map(), ...after]
}

/** Returns whether a path shows an earlier write than before, or a node again after its deletion. */
const movesBackwards = (views: readonly Nodes[]): boolean => {
  const latest = new Map<string, CachedNode>()
  return views.some((view, index) =>
    [...view].some(([path, node]) => {
      const before = latest.get(path)
      latest.set(path, node)
      if (before === undefined) return false
      const wasMissing = views[index - 1]?.has(path) === false
      return wasMissing ? node.stat.czxid <= before.stat.mzxid : node.stat.mzxid < before.stat.mzxid
    }),
  )
}

/** Returns whether each event continues from the consumer's copy, and changes it. */
const isCoherent = (events: readonly CacheEvent[], copies: readonly Nodes[]): boolean =>
  events.every((event, index) => {
    if (!('path' in event)) return true
    const previous = 'previous' in event ? event.previous : undefined
    return isSame(previous, copies[index]?.get(event.path)) && !isSame(previous, copies[index + 1]?.get(event.path))
  })

const hasOrphan = (view: Nodes): boolean =>
  [...view.keys()].some((path) => path !== ROOT && !view.has(watchedParentOf(path)))

const check = ({ lives, survivors, truth }: History): readonly string[] => {
  const violations = {
    backwards: lives.some(({ views, events }) => movesBackwards(views) || movesBackwards(copiesOf(events))),
    orphan: lives.some(({ views }) => views.some(hasOrphan)),
    'incoherent-events': lives.some(({ events }) => !isCoherent(events, copiesOf(events))),
    'missed-write': lives.some(({ syncs }) => syncs.some(({ completed, cached }) => cached < completed)),
    'false-current': lives.some(({ statesWhileDisconnected }) => statesWhileDisconnected.includes('current')),
    'diverged-view': survivors.some(({ state, view }) => state !== 'current' || !isEqual(view, truth)),
    'diverged-events': survivors.some(
      ({ life: { events } }) =>
        events.findLast((event) => !('path' in event))?.type !== 'current' ||
        !isEqual(copiesOf(events).at(-1) ?? new Map(), truth),
    ),
  }
  return Object.entries(violations).flatMap(([id, isViolated]) => (isViolated ? [id] : []))
}

/** The parts of a cache that an injection may replace before the first response arrives. */
interface Parts {
  readonly replica: Replica
  readonly client: Client
  readonly session: ApplicationSession
}

/** Returns the product's cache with a patch. `wrap` replaces its watcher. */
const patched =
  (patch: (parts: Parts) => unknown, wrap = (watcher: Watcher): Watcher => watcher): Recipe =>
  async (own, root) => {
    const session: ApplicationSession = untyped(Reflect.get(own, 'session'))
    const client = new SessionClient(session, session.unlimitedRequests)
    const addWatch = client.addWatch.bind(client)
    client.addWatch = (path, watcher, options) => addWatch(path, wrap(watcher), options)
    const replica = new Replica(client, session, root)
    patch({ replica, client, session })
    const cache = new SubtreeCache(replica, session)
    await cache.sync()
    return cache
  }

/** Reports whether a cache has learned of a change between `stale` and the next `current`. */
const hasMissedChange = ({ events }: Life): boolean =>
  events.some((event, index) => event.type === 'stale' && index > 0 && 'path' in (events[index + 1] ?? {}))

const isReplacement = (event: CacheEvent): boolean =>
  event.type === 'changed' && event.node.stat.czxid !== event.previous.stat.czxid

export const cacheWorkload: Workload<Recipe, History> = {
  recipe: (client, root) => client.cache(root),
  run,
  check,
  situations: {
    hasSurvivor: [80, ({ survivors }) => survivors.length > 0],
    hasMissedChange: [30, ({ lives }) => lives.some(hasMissedChange)],
    hasReplacement: [30, ({ lives }) => lives.some(({ events }) => events.some(isReplacement))],
    hasExpiry: [5, ({ lives, survivors }) => survivors.length < lives.length],
  },
  bugs: {
    'reads only the root again after a reconnect': [
      'diverged-view',
      patched(({ replica: { view } }) => {
        const paths = view.paths.bind(view)
        view.paths = () => paths().slice(0, 1)
      }),
    ],
    'takes a large node for unchanged after a reconnect': [
      'diverged-view',
      patched(({ replica: { view } }) => (view.isUnchanged = () => true)),
    ],
    'takes an equal version for the same node': [
      'diverged-events',
      patched(({ replica: { view } }) => {
        const put = view.put.bind(view)
        view.put = (path, node, aversion) =>
          view.get(path)?.stat.version === node.stat.version ? 'known' : put(path, node, aversion)
      }),
    ],
    'applies some results again, after later ones': [
      'backwards',
      patched(({ replica: { view }, session }) => {
        const put = view.put.bind(view)
        view.put = (path, node, aversion) => {
          if (node.stat.version === 1) session.transport.setTimer(100, () => put(path, node, aversion))
          return put(path, node, aversion)
        }
      }),
    ],
    'does not sync with the leader': ['missed-write', patched(({ client }) => (client.sync = () => Promise.resolve()))],
    'does not notice a connection loss': [
      'false-current',
      patched(({ session }) => session.disconnectListeners.clear()),
    ],
  },
  variations: {
    'reads all nodes again at each event': patched(
      () => undefined,
      (watcher) => (event) => watcher({ ...event, type: 'Reconnected' }),
    ),
  },
}
