/** Applications wait for a lock, try it, give up, lose it and have their nodes deleted. */
import { isRight } from 'fp-ts/lib/Either.js'
import { isError, type Lock } from '../../../../src/client/api/index.js'
import { CONTAINER_OWNER } from '../../../../src/service/stat.js'
import { pick } from '../../../world/random.js'
import { type Application, CLEANUP_MS } from './application.js'
import type { Exercise, Problem } from './exercise.js'
import type { Stage } from './stage.js'
import type { Instant } from './tree-history.js'

const ROOT = '/queue'
const SEQUENCE_DIGITS = 10

/** Orders the names of sequential nodes by their creation. */
export const bySequence = (one: string, other: string): number =>
  Number(one.slice(-SEQUENCE_DIGITS)) - Number(other.slice(-SEQUENCE_DIGITS))

/** Each round has a new path, so that the contenders also race to create it. */
export const lockPathOf = (round: number): string => `${ROOT}/job${round}`

/** Describes how a grant overlaps with an earlier one, or fails to fence it. */
export const findOverlap = (earlier: Lock, later: Lock): string | undefined => {
  if (!earlier.signal.aborted) return `${later.path} is granted before the signal of ${earlier.path} has fired`
  return later.token > earlier.token
    ? undefined
    : `${later.path} has the token ${later.token}, after the token ${earlier.token}`
}

export class Locks implements Exercise {
  private readonly applications = new Set<Application>()
  private readonly grants = new Map<string, readonly Lock[]>()
  /** The nodes that a rival has tried to delete. Their holders lose the guarantee. */
  protected readonly deleted = new Set<string>()

  constructor(protected readonly stage: Stage) {}

  async play(application: Application, round: number): Promise<void> {
    const { stage } = this
    const path = lockPathOf(round)
    this.applications.add(application)
    const takeTurns = async (): Promise<void> => {
      await this.takeTurn(application, path, 'wait')
      if (stage.oneIn(2)) await this.takeTurn(application, path, 'try')
    }
    const takeTwoAtOnce = () => Promise.all([1, 2].map(() => this.takeTurn(application, path, 'wait')))
    await Promise.all([stage.oneIn(5) ? takeTwoAtOnce() : takeTurns(), stage.oneIn(4) && this.deleteContender(path)])
  }

  findProblem(): Problem | undefined {
    const { history } = this.stage
    for (const { client, hasEnded, name } of this.applications) {
      const orphan = history.subtree(ROOT).find((path) => history.stat(path)?.ephemeralOwner === client.sessionId)
      if (orphan !== undefined && !hasEnded)
        return { clause: 'STUCK-LOCK', what: `${name} has given up or released its lock, but keeps ${orphan}` }
    }
    return undefined
  }

  protected async takeTurn(application: Application, path: string, how: 'wait' | 'try'): Promise<void> {
    const { acl, history, log } = this.stage
    const { client } = application
    const start = history.now
    const call = { name: `lock(${path})`, kind: 'recipe', graceMs: CLEANUP_MS } as const
    const trying = { codes: ['LOCKBUSY'], options: { signal: application.drawController().signal } } as const
    const result = await application.call(how === 'try' ? { ...call, ...trying } : call, (options) =>
      client.lock(path, { ...options, acl, ...(how === 'try' && { timeoutMs: 0 }) }),
    )
    if (isRight(result)) {
      this.checkGrant(application, path, result.right, start)
      return this.hold(application, result.right)
    }
    if (result.left.code !== 'LOCKBUSY') return
    log.reach('a contender tries a busy lock')
    const isRival = (node: string, at: Instant): boolean => history.stat(node, at)?.ephemeralOwner !== client.sessionId
    if (history.find(start, (at) => this.queueAt(path, at).some((node) => isRival(node, at))) === undefined)
      application.report('STUCK-LOCK', `${path} is reported busy, although no other session has contended for it`)
  }

  private checkGrant(application: Application, path: string, lock: Lock, start: Instant): void {
    const { history, isProtected } = this.stage
    // A name can return once the servers have deleted the lock's path, so only the token identifies the node.
    const isFirst = (at: Instant): boolean =>
      history.stat(lock.path, at)?.czxid === lock.token && this.queueAt(path, at)[0] === lock.path
    const at = history.find(start, isFirst)
    if (at === undefined || history.stat(lock.path, at)?.ephemeralOwner !== application.client.sessionId)
      return application.report('TWO-HOLDERS', `${lock.path} with the token ${lock.token} has never led the queue`)
    if (isProtected && [ROOT, path, lock.path].some((each) => history.node(each, at)?.acl[0]?.id.scheme !== 'digest'))
      application.report('CLIENT-CALL', `${lock.path} or one of its parents lacks the requested ACL`)
    if (history.node(path, at)?.stat.ephemeralOwner !== CONTAINER_OWNER)
      application.report('CLIENT-LEAK', `${path} is no container, so it will outlast its last contender`)
    const earlier = this.grants.get(path) ?? []
    this.grants.set(path, [...earlier, lock])
    for (const each of this.deleted.has(lock.path) ? [] : earlier) {
      const overlap = this.deleted.has(each.path) ? undefined : findOverlap(each, lock)
      if (overlap !== undefined) application.report('TWO-HOLDERS', overlap)
    }
  }

  /** Works under the lock, perhaps through a fault, and checks that the signal fires exactly if the lock is at risk. */
  protected async hold(application: Application, lock: Lock): Promise<void> {
    const { stage } = this
    const { history, loop } = stage
    const { client, interruptions, tap } = application
    const isGone = (): boolean => history.node(lock.path) === undefined
    if (stage.oneIn(3) && stage.takeOutage()) await application.isolate()
    else if (stage.aim.strikes('holder')) tap.dropConnection()
    await (stage.oneIn(4) ? loop.sleep(300) : stage.pause())
    if (isGone())
      await application.call({ name: `the signal of ${lock.path}`, kind: 'recipe', options: {} }, () =>
        fired(lock.signal),
      )
    const isLost = application.interruptions > interruptions || application.isClosing
    const { aborted } = lock.signal
    const reason: unknown = lock.signal.reason
    if (aborted) stage.log.reach('a holder loses its lock')
    if (isLost && !aborted) application.report('TWO-HOLDERS', `the signal of ${lock.path} ignores a lost connection`)
    if (aborted && !(isError(reason, 'NONODE') ? isGone() : isLost))
      application.report('CLIENT-CALL', `the signal of ${lock.path} fires without a cause: ${String(reason)}`)
    if (isGone() && history.isAlive(client.sessionId) && !this.deleted.has(lock.path))
      application.report('TWO-HOLDERS', `${lock.path} is deleted before its release`)
    await this.release(application, lock)
  }

  private async release(application: Application, lock: Lock): Promise<void> {
    const { history, loop } = this.stage
    const { client, interruptions } = application
    const [startMs, limitMs] = [loop.nowMs, client.state === 'connected' ? CLEANUP_MS : 0]
    const released = lock.release()
    if (!lock.signal.aborted) application.report('TWO-HOLDERS', `the release of ${lock.path} does not fire its signal`)
    await application.within(limitMs, 'STUCK-LOCK', `the release of ${lock.path}`, released)
    const mayContinue =
      application.interruptions > interruptions || application.hasEnded || loop.nowMs + 1 >= startMs + limitMs
    if (!mayContinue && history.node(lock.path) !== undefined)
      application.report('STUCK-LOCK', `the release of ${lock.path} returns before the node is deleted`)
  }

  /** Deletes the node of the holder or of a waiter, as an operator might. */
  protected async deleteContender(path: string): Promise<void> {
    const { history, loop, random } = this.stage
    await loop.waitFor(() => this.queueAt(path, history.now).length > 1, 1000)
    const [first, ...others] = this.queueAt(path, history.now)
    if (first === undefined) return
    const node = pick(random, [first, ...others])
    this.deleted.add(node)
    await this.stage.interfere((rival) => rival.delete(node))
  }

  /** Returns the paths of the contenders' nodes, in the order of their creation. */
  protected queueAt(path: string, at: Instant): readonly string[] {
    const names = this.stage.history.children(path, at).filter((name) => name.includes('-lock-'))
    return names.toSorted(bySequence).map((name) => `${path}/${name}`)
  }
}

/** Resolves once the signal has fired. */
export const fired = (signal: AbortSignal): Promise<unknown> =>
  signal.aborted ? Promise.resolve() : new Promise((resolve) => signal.addEventListener('abort', resolve))
