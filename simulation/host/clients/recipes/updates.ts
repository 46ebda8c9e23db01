/** Applications update one node, which a rival also changes at the worst moments. They often write equal bytes. */
import { isLeft, isRight } from 'fp-ts/lib/Either.js'
import {
  type ClientState,
  type MultiOperation,
  type NodeContent,
  operation,
  type ZooKeeperError,
} from '../../../../src/client/api/index.js'
import { pick } from '../../../world/random.js'
import type { Application } from './application.js'
import type { Exercise, Problem } from './exercise.js'
import type { Stage } from './stage.js'
import { MAX_REQUEST_BYTES } from './tap.js'
import { type Instant, MISSING, showContent } from './tree-history.js'

const ROOT = '/counter'

/** One call of `update`. No other call of its session writes the same data to its path. */
interface Update {
  readonly application: Application
  readonly path: string
  readonly data: string | null
  readonly start: Instant
  /** The last node that the call's function has received, and the earliest instant at which the call can have read it. */
  input?: { readonly content: string; readonly czxid: bigint | undefined; readonly at: Instant }
  outcome?: 'applied' | ZooKeeperError['outcome']
}

const nameOf = ({ data, path }: Update): string => `update(${path}) to ${JSON.stringify(data?.slice(0, 10) ?? null)}`

export class Updates implements Exercise {
  private readonly updates: Update[] = []

  constructor(private readonly stage: Stage) {}

  /** Each round has a new parent, so that the updates also race to create it. Some have a path to themselves. */
  async play(application: Application, round: number): Promise<void> {
    const { stage } = this
    const path = `${ROOT}/${stage.oneIn(3) ? `solo${this.updates.length}` : `round${round}`}/n`
    const isOversized = stage.aim.isOn && stage.oneIn(20)
    const first = this.update(
      application,
      path,
      isOversized ? 'x'.repeat(MAX_REQUEST_BYTES) : stage.oneIn(4) ? null : 'a',
    )
    if (stage.oneIn(2)) await first
    // The application's server may not have this write yet when the next update begins.
    if (stage.oneIn(2)) await this.interfere({ data: 'a', path })
    await Promise.all([first, this.update(application, path, 'ab')])
  }

  /** Checks the writes of all calls so far, because a write may take effect after its call has ended. */
  findProblem(): Problem | undefined {
    for (const update of this.updates) {
      const what = this.findWrongWrite(update)
      if (what !== undefined)
        return { clause: 'ONE-UPDATE', what: `${update.application.name}: ${nameOf(update)} ${what}` }
    }
    return undefined
  }

  private async update(application: Application, path: string, data: string | null): Promise<void> {
    const { stage } = this
    const { acl, history, log } = stage
    const earlier = this.updates.filter((each) => each.application === application && each.path === path)
    const update: Update = { application, path, data, start: history.now }
    const report = (what: string): void => application.report('ONE-UPDATE', `${nameOf(update)} ${what}`)
    this.updates.push(update)
    const rivals: Promise<void>[] = []
    const ended = new AbortController()
    // The node changes while the client is away, or between the read and the write.
    const onStateChange = (state: ClientState): void => {
      if (state === 'connecting' && update.input !== undefined && !stage.oneIn(3)) rivals.push(this.interfere(update))
    }
    application.client.onStateChange(onStateChange, { signal: ended.signal })
    const change = (node: NodeContent | undefined): string | null => {
      const content = showContent(node)
      const at = history.find(update.input?.at ?? update.start, (each) => history.content(path)(each) === content)
      if (at === undefined) report(`gets ${content}, which the node has not held since the call began`)
      if (earlier.some(({ outcome }) => outcome === undefined)) report('overtakes an earlier update of its client')
      update.input = { content, czxid: node?.stat.czxid, at: at ?? 0 }
      if (stage.oneIn(8)) rivals.push(this.interfere(update))
      return data
    }
    const call = {
      name: nameOf(update),
      kind: 'recipe',
      codes: ['CONNECTIONLOSS', 'BADVERSION', 'BADARGUMENTS'],
    } as const
    const result = await application.call(call, (options) =>
      application.client.update(path, change, { ...options, acl }),
    )
    ended.abort()
    update.outcome = isRight(result) ? 'applied' : result.left.outcome
    if (isRight(result) && result.right !== data) report('returns other data')
    if (isLeft(result) && !this.isJustified(update, result.left))
      report(`fails with ${result.left.code} (${result.left.outcome}), although it could have continued`)
    if (update.outcome === 'unknown' && this.writesOf(update).length > 0)
      log.reach('an applied update has an unknown outcome')
    await Promise.all(rivals)
  }

  private isJustified(update: Update, { code, outcome }: ZooKeeperError): boolean {
    if (code === 'BADARGUMENTS') return update.data?.length === MAX_REQUEST_BYTES
    if (code === 'BADVERSION')
      return outcome === 'unknown' && this.writesOf(update).some((at) => this.hitsNewNode(update, at))
    return code !== 'CONNECTIONLOSS' || (outcome === 'unknown' && this.isInDoubt(update))
  }

  /** Returns whether the outcome is unknowable. An unchanged node, or one write of other bytes, proves a failure. */
  private isInDoubt({ data, input, path }: Update): boolean {
    const { history } = this.stage
    if (input === undefined) return false
    const [first, second] = history.changes(history.content(path), input.at)
    if (first === undefined) return false
    const isReplaced = input.content !== MISSING && history.stat(path, first)?.czxid !== input.czxid
    return second !== undefined || isReplaced || history.text(path, first) === (data ?? '')
  }

  private findWrongWrite(update: Update): string | undefined {
    const { history, isProtected } = this.stage
    const { input, outcome, path } = update
    const [write, ...repeated] = this.writesOf(update)
    if (write === undefined) return outcome === 'applied' ? 'succeeds without a write' : undefined
    if (repeated.length > 0) return `writes ${1 + repeated.length} times`
    if (outcome !== 'applied' && outcome !== 'unknown') return `writes, although its outcome is ${outcome}`
    if (isProtected && [ROOT, path].some((each) => history.node(each, write)?.acl[0]?.id.scheme !== 'digest'))
      return 'omits the requested ACL'
    const replaced = history.content(path)(write - 1)
    // ZooKeeper checks only the version, so a write can hit a node that was created again. The call must then say so.
    if (replaced === input?.content || (outcome === 'unknown' && this.hitsNewNode(update, write))) return undefined
    return `replaces ${replaced}, but its function has seen ${input?.content}`
  }

  private hitsNewNode({ input, path }: Update, write: Instant): boolean {
    return input?.czxid !== undefined && this.stage.history.stat(path, write)?.czxid !== input.czxid
  }

  private writesOf({ application, data, path, start }: Update): readonly Instant[] {
    const { history } = this.stage
    return history
      .changes(history.content(path), start)
      .filter((at) => history.authorOf(at) === application.client.sessionId && history.text(path, at) === (data ?? ''))
  }

  /** Writes equal or other bytes, deletes the node, or creates it again so that its versions repeat. */
  private interfere({ data, path }: Pick<Update, 'data' | 'path'>): Promise<void> {
    const { acl, history, random } = this.stage
    const bytes = pick(random, [data?.slice(0, 2) ?? '', 'b', 'ba'])
    const [create, set, remove] = [
      operation.create(path, bytes, { acl }),
      operation.set(path, bytes),
      operation.delete(path),
    ]
    const isMissing = history.node(path) === undefined
    const operations = pick<readonly MultiOperation[]>(
      random,
      isMissing
        ? [[create], [create, set], [create, remove]]
        : [[set], [set, set], [remove], [remove, create], [remove, create, set]],
    )
    return this.stage.interfere((rival) => Promise.allSettled(operations.map((each) => rival.multi([each]))))
  }
}
