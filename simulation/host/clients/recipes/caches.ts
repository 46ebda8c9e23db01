/** Applications cache the changing tree, and keep a second copy from the cache's events. */
import { isRight, tryCatch } from 'fp-ts/lib/Either.js'
import { BATCH_READS } from '../../../../src/client/api/cache/batch-reader.js'
import { AUDIT_MS } from '../../../../src/client/api/cache/replica.js'
import { type Cache, type CacheEvent, operation, permission } from '../../../../src/client/api/index.js'
import { ANYONE } from '../../../../src/service/acl.js'
import { parentOf } from '../../../../src/service/path.js'
import { pick } from '../../../world/random.js'
import type { Application } from './application.js'
import type { Ending, Exercise, Problem } from './exercise.js'
import { Iteration } from './iteration.js'
import type { Stage } from './stage.js'
import { type Instant, MISSING, type Reading, showContent } from './tree-history.js'
import { PATHS, TREE } from './writes.js'

/** The node whose ACL changes at the end. It has more children than a cache reads in one request. */
const PRIVATE = `${TREE}/private`
const PRIVATE_CHILDREN = Array.from({ length: BATCH_READS + 2 }, (_, index) => `${PRIVATE}/${index}`)
const UNREADABLE = [{ permissions: permission.ALL - permission.READ, id: ANYONE }]

export class Caches implements Exercise {
  private readonly copies: Copy[] = []

  constructor(private readonly stage: Stage) {}

  async play(application: Application): Promise<void> {
    const { stage } = this
    const own = this.open().find((each) => each.application === application)
    await stage.pause()
    if (own === undefined || stage.oneIn(4))
      await this.openCache(application, pick(stage.random, [TREE, TREE, PATHS[0]]))
    await stage.pause()
    if (stage.oneIn(4)) own?.close()
    else await own?.sync()
  }

  findProblem(): Problem | undefined {
    return this.copies.map((each) => each.findProblem()).find((each) => each !== undefined)
  }

  async finish({ settle }: Ending): Promise<void> {
    const [first] = this.open()
    if (first !== undefined) await this.changeAcl(first.application, settle)
    for (const each of this.open()) each.close()
  }

  private open(): readonly Copy[] {
    return this.copies.filter(({ isOpen }) => isOpen)
  }

  private async openCache(application: Application, root: string): Promise<void> {
    const start = this.stage.history.now
    const name = `cache(${root})`
    const result = await application.call({ name, kind: 'recipe' }, (options) =>
      application.client.cache(root, options),
    )
    if (isRight(result)) this.copies.push(new Copy(application, root, result.right, start))
  }

  /** Hides or reveals a node. No event reports that, so a cache must notice it in an audit or after a reconnect. */
  private async changeAcl(application: Application, settle: () => Promise<void>): Promise<void> {
    const { stage } = this
    const { client } = application
    const [before, after] = stage.oneIn(2) ? [stage.acl, UNREADABLE] : [UNREADABLE, stage.acl]
    const call = { name: `hiding or revealing ${PRIVATE}`, kind: 'requests', options: { timeoutMs: Infinity } } as const
    await application.call(call, async (options) => {
      await client.mkdirp(TREE, { ...options, acl: stage.acl })
      await client.create(PRIVATE, '', { ...options, acl: before })
      await client.multi(
        PRIVATE_CHILDREN.map((path) => operation.create(path, path.slice(-2), { acl: stage.acl })),
        options,
      )
    })
    await settle()
    await application.call({ ...call, codes: ['NONODE'] }, (options) => client.setAcl(PRIVATE, after, options))
    await stage.catchUp()
    for (const { machine, tap } of new Set(this.open().map((each) => each.application)))
      if (stage.oneIn(2) && stage.isFaulty) tap.dropConnection()
      // Waiting for the audit would cost a minute of heartbeats.
      else for (const { afterMs, fire } of [...machine.timers.values()]) if (afterMs === AUDIT_MS) fire()
    await settle()
  }
}

/** One cache, and the copy that a consumer of its events keeps. */
class Copy {
  private isClosed = false
  private readonly name: string
  private readonly paths: readonly string[]
  private readonly feed: Iteration<CacheEvent>
  private readonly fed = new Map<string, string>()
  private fedState: 'stale' | 'current' | undefined
  /** For each path, the earliest instant that the cache can have shown when the application last looked. */
  private readonly positions = new Map<string, Instant>()

  constructor(
    readonly application: Application,
    private readonly root: string,
    private readonly cache: Cache,
    start: Instant,
  ) {
    this.name = `cache(${root})`
    this.paths = [...new Set([...PATHS, PRIVATE, ...PRIVATE_CHILDREN])].filter((path) =>
      `${path}/`.startsWith(`${root}/`),
    )
    this.checkView(start)
    const events = (signal: AbortSignal) => cache.events({ signal })
    this.feed = new Iteration(application, `${this.name}.events`, events, (event) => this.receive(event))
    const onStateChange = (): void => {
      if (cache.state === 'current' && application.client.state !== 'connected')
        this.report('is current without a connection')
    }
    application.client.onStateChange(onStateChange, { signal: cache.signal })
  }

  get isOpen(): boolean {
    return !this.isClosed && !this.application.hasEnded
  }

  async sync(): Promise<void> {
    const start = this.application.stage.history.now
    const result = await this.application.call({ name: `${this.name}.sync`, kind: 'recipe' }, (options) =>
      this.cache.sync(options),
    )
    if (isRight(result)) this.checkView(start)
  }

  close(): void {
    this.isClosed = true
    this.feed.expectEnd()
    this.cache.close()
  }

  findProblem(): Problem | undefined {
    const what = this.findDifference()
    return what === undefined
      ? this.feed.findProblem()
      : { clause: 'CLIENT-VIEW', what: `${this.application.name}: ${this.name} ${what}` }
  }

  private findDifference(): string | undefined {
    const { cache, feed, isOpen } = this
    const { now } = this.application.stage.history
    if (cache.state !== (isOpen ? 'current' : 'closed') || cache.signal.aborted === isOpen)
      return `stays ${cache.state}`
    const reads = [() => cache.size, () => cache.get(this.root), () => cache.children(this.root), () => [...cache]]
    if (!isOpen)
      return reads.some((read) => isRight(tryCatch<unknown, unknown>(read, String)))
        ? 'is closed, but answers a read'
        : undefined
    if (feed.isActive && this.fedState !== 'current') return 'does not report that it is current'
    for (const path of this.paths) {
      const expected = this.readingOf(path)(now)
      const shown = [showContent(cache.get(path)), feed.isActive ? (this.fed.get(path) ?? MISSING) : expected]
      const wrong = shown.find((each) => each !== expected)
      if (wrong !== undefined) return `keeps ${wrong} at ${path}, instead of ${expected}`
    }
    return undefined
  }

  /** Checks that the cache's node is as new as `floor`, and as it was at the last look. */
  private checkNode(path: string, floor: Instant): void {
    const { cache, positions } = this
    const [shown, reading] = [showContent(cache.get(path)), this.readingOf(path)]
    const from = Math.max(floor, positions.get(path) ?? 0)
    const at = this.application.stage.history.find(from, (each) => reading(each) === shown)
    if (at === undefined) this.report(`shows ${shown} at ${path}, which is outdated or wrong`)
    else positions.set(path, at)
  }

  /** Checks every node, and that the nodes form a tree. */
  private checkView(floor: Instant): void {
    const { cache } = this
    if (cache.state === 'closed') return
    for (const path of this.paths) this.checkNode(path, floor)
    const listed = Array.from(cache, ([path]) => path)
    const below = (path: string): readonly string[] => [
      path,
      ...cache.children(path).flatMap((name) => below(`${path}/${name}`)),
    ]
    const walked = cache.get(this.root) === undefined ? [] : below(this.root)
    const isOrdered = listed.every(
      (path, index) => path === this.root || listed.slice(0, index).includes(parentOf(path) ?? ''),
    )
    if (!isOrdered || cache.size !== listed.length || walked.toSorted().join() !== listed.toSorted().join())
      this.report(`lists ${listed.join(', ')}, but its children lead to ${walked.join(', ')}`)
  }

  private receive(event: CacheEvent): void {
    const { fed } = this
    if (!('path' in event)) {
      if (event.type === this.fedState) this.report(`reports ${event.type} twice`)
      if (event.type === 'stale') this.application.stage.log.reach('a cache becomes stale')
      this.fedState = event.type
      return this.checkView(0)
    }
    const previous = showContent(event.type === 'created' ? undefined : event.previous)
    const next = showContent(event.type === 'deleted' ? undefined : event.node)
    if (previous !== (fed.get(event.path) ?? MISSING))
      this.report(`reports that ${event.path} was ${event.type} from ${previous}, which was not its last event`)
    fed.set(event.path, next)
    if (this.cache.state !== 'closed') this.checkNode(event.path, 0)
  }

  /** Returns what a cache must show at the path. It omits a node that its client may not read, with its descendants. */
  private readingOf(path: string): Reading {
    const { history } = this.application.stage
    const isHidden = (at: Instant): boolean =>
      path.startsWith(PRIVATE) && history.node(PRIVATE, at)?.acl[0]?.permissions === UNREADABLE[0]?.permissions
    return (at) => (isHidden(at) ? MISSING : history.content(path)(at))
  }

  private report(what: string): void {
    this.application.report('CLIENT-VIEW', `${this.name} ${what}`)
  }
}
