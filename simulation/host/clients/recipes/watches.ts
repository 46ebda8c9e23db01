/** Applications read the changing tree, with one-time and persistent watches that they sometimes remove. */
import { isLeft, isRight } from 'fp-ts/lib/Either.js'
import { type Client, isError, type ReadOptions, type WatchedEvent } from '../../../../src/client/api/index.js'
import { pick } from '../../../world/random.js'
import type { Application } from './application.js'
import type { Exercise, Problem } from './exercise.js'
import type { Stage } from './stage.js'
import { type Instant, MISSING, type Reading, showContent, showStat, type TreeHistory } from './tree-history.js'
import { PATHS, TREE } from './writes.js'

interface Read {
  readonly method: string
  readonly send: (client: Client, path: string, options: ReadOptions) => Promise<string>
  readonly readingOf: (history: TreeHistory, path: string) => Reading
  /** The field of the stat that each change of the result advances, and the events that report such a change. */
  readonly zxid: 'mzxid' | 'pzxid'
  readonly events: readonly WatchedEvent['type'][]
}

const showNames = (names: readonly string[]): string => `[${names.toSorted().join(', ')}]`

const READS: readonly [Read, ...Read[]] = [
  {
    method: 'get',
    zxid: 'mzxid',
    events: ['NodeDataChanged', 'NodeDeleted'],
    send: async (client, path, options) => showContent(await client.get(path, options)),
    readingOf: (history, path) => history.content(path),
  },
  {
    method: 'exists',
    zxid: 'mzxid',
    events: ['NodeCreated', 'NodeDataChanged', 'NodeDeleted'],
    send: async (client, path, options) => showStat(await client.exists(path, options)),
    readingOf: (history, path) => (at) => showStat(history.stat(path, at)),
  },
  {
    method: 'children',
    zxid: 'pzxid',
    events: ['NodeChildrenChanged', 'NodeDeleted'],
    send: async (client, path, options) => showNames(await client.children(path, options)),
    readingOf: (history, path) => (at) => (history.node(path, at) ? showNames(history.children(path, at)) : MISSING),
  },
]

interface Watch {
  readonly application: Application
  readonly name: string
  readonly path: string
  readonly controller: AbortController
  /** A watch is `doubtful` from a call of `removeWatches` until that call has succeeded. */
  state: 'requested' | 'active' | 'doubtful' | 'ended'
  /** Returns whether the tree has a change for which the watcher still lacks an event. */
  isBehind: () => boolean
  /** The result of a one-time watch's read. */
  result?: string
}

export class Watches implements Exercise {
  private readonly watches: Watch[] = []
  /** For each application, the earliest instant that its latest read can have shown. */
  private readonly positions = new Map<Application, Instant>()

  constructor(private readonly stage: Stage) {}

  async play(application: Application): Promise<void> {
    const { stage } = this
    const drawPath = (): string => pick(stage.random, PATHS)
    if (stage.oneIn(2)) await this.addWatch(application, drawPath(), stage.oneIn(2))
    for (let count = 0; count < 3; count += 1) {
      await Promise.all([
        stage.oneIn(3) && this.sync(application),
        this.read(application, pick(stage.random, READS), drawPath()),
      ])
      await stage.pause()
    }
    if (stage.oneIn(3)) await this.removeWatches(application, drawPath())
  }

  findProblem(): Problem | undefined {
    const late = this.watches.find((watch) => isActive(watch) && (watch.application.hasEnded || watch.isBehind()))
    return (
      late && { clause: 'CLIENT-VIEW', what: `${late.application.name}: the watcher of ${late.name} misses an event` }
    )
  }

  finish(): Promise<void> {
    for (const { controller, state } of this.watches) if (state !== 'ended') controller.abort()
    return Promise.resolve()
  }

  private async sync(application: Application): Promise<void> {
    const start = this.stage.history.now
    const result = await application.call({ name: 'sync', kind: 'request' }, (options) =>
      application.client.sync(TREE, options),
    )
    if (isRight(result)) this.positions.set(application, Math.max(start, this.positions.get(application) ?? 0))
  }

  private async read(
    application: Application,
    { method, send, readingOf, zxid, events }: Read,
    path: string,
  ): Promise<void> {
    const { history } = this.stage
    const reading = readingOf(history, path)
    const watch = this.add(application, `${method}(${path})`, path)
    const { name, controller } = watch
    let readAt = 0
    const watcher = (event: WatchedEvent): void => {
      // A multi can delete a child and create it again, which leaves the reading as it was.
      const lastChange: Reading = (at) => JSON.stringify(history.node(path, at)?.stat[zxid] ?? MISSING)
      const isDue = event.path === path && events.includes(event.type) && history.changes(lastChange, readAt).length > 0
      this.checkEvent(watch, event, isDue)
      watch.state = 'ended'
    }
    const call = { name, path, kind: 'request', codes: ['NONODE'], options: { signal: controller.signal } } as const
    const result = await application.call(call, (options) =>
      send(application.client, path, { ...options, watch: watcher }),
    )
    watch.state = isRight(result) ? 'active' : 'ended'
    if (isLeft(result) && !isError(result.left, 'NONODE')) return
    const value = isRight(result) ? result.right : MISSING
    const at = history.find(this.positions.get(application) ?? 0, (each) => reading(each) === value)
    if (at === undefined) {
      application.report('CLIENT-VIEW', `${name} returns ${value}, which is outdated or wrong`)
      return
    }
    this.positions.set(application, (readAt = at))
    watch.result = value
    watch.isBehind = () => reading(history.now) !== value
    if (
      this.watches.some(
        (each) => each.application === application && each.name === name && isActive(each) && each.result !== value,
      )
    )
      application.report('CLIENT-VIEW', `${name} shows a change before the event of an earlier watch`)
  }

  private async addWatch(application: Application, path: string, recursive: boolean): Promise<void> {
    const { history, log } = this.stage
    const watch = this.add(application, `addWatch(${path}${recursive ? ', recursive' : ''})`, path)
    const isBelow = (node: string): boolean => `${node}/`.startsWith(`${path}/`)
    const covered = recursive ? PATHS.filter(isBelow) : [path]
    /** After each event, the application would read the node again. */
    const readAt = new Map<string, Instant>()
    const readAll = (): void => covered.forEach((each) => readAt.set(each, history.now))
    const watcher = (event: WatchedEvent): void => {
      const isOwn = recursive ? isBelow(event.path) && event.type !== 'NodeChildrenChanged' : event.path === path
      this.checkEvent(
        watch,
        event,
        event.type === 'Reconnected' ? application.interruptions > 0 && event.path === path : isOwn,
      )
      if (event.type === 'Reconnected') log.reach('a persistent watch is restored')
      if (event.type === 'Reconnected') readAll()
      else if (readAt.has(event.path)) readAt.set(event.path, history.now)
      if (event.type === 'SessionEnded') watch.state = 'ended'
    }
    const call = { name: watch.name, path, kind: 'request', options: { signal: watch.controller.signal } } as const
    const result = await application.call(call, (options) =>
      application.client.addWatch(path, watcher, { ...options, recursive }),
    )
    watch.state = isRight(result) ? 'active' : 'ended'
    readAll()
    const readingOf =
      (node: string): Reading =>
      (at) =>
        `${history.content(node)(at)} ${recursive || history.children(node, at).join()}`
    watch.isBehind = () => [...readAt].some(([node, at]) => readingOf(node)(at) !== readingOf(node)(history.now))
  }

  /** This also removes the watches of the application's recipes, which must set them again. */
  private async removeWatches(application: Application, path: string): Promise<void> {
    const removed = this.watches.filter(
      (each) => each.application === application && each.path === path && each.state !== 'ended',
    )
    const mustExist = removed.some(isActive)
    for (const each of removed) each.state = 'doubtful'
    const call = { name: `removeWatches(${path})`, path, kind: 'request', codes: ['NOWATCHER'] } as const
    const result = await application.call(call, (options) => application.client.removeWatches(path, 'any', options))
    if (isRight(result)) for (const each of removed) each.state = 'ended'
    else if (result.left.code === 'NOWATCHER' && result.left.outcome === 'unsent' && mustExist)
      application.report('CLIENT-CALL', `${call.name} does not find a watcher`)
  }

  private add(application: Application, name: string, path: string): Watch {
    const controller = application.drawController()
    const watch: Watch = { application, name, path, controller, state: 'requested', isBehind: () => false }
    this.watches.push(watch)
    return watch
  }

  private checkEvent(
    { application, controller, name, state }: Watch,
    { type, path }: WatchedEvent,
    isDue: boolean,
  ): void {
    const isWatching = !controller.signal.aborted && (state === 'active' || state === 'doubtful')
    if (!isWatching || !(type === 'SessionEnded' ? application.hasEnded : isDue))
      application.report('CLIENT-VIEW', `the watcher of ${name} gets a needless ${type} for ${path}`)
    // One watcher may remove another, which must then miss even this event.
    const other = this.watches.findLast(
      (each) => each.application === application && each.path === path && isActive(each),
    )
    if (other?.controller !== controller && this.stage.oneIn(3)) other?.controller.abort()
  }
}

const isActive = ({ controller, state }: Watch): boolean => state === 'active' && !controller.signal.aborted
