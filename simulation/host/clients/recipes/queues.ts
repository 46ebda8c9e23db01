/** Leads contenders onto the rarer paths of a lock, and checks the length and the order of its queue. */
import type { Lock } from '../../../../src/client/api/index.js'
import { type Application, CLEANUP_MS } from './application.js'
import { Locks, lockPathOf } from './locks.js'

/** One application's part in a round. */
interface Part {
  readonly startMs: number
  readonly interruptions: number
  started: number
  ended: number
}

export class Queues extends Locks {
  private readonly parts = new Map<Application, Part>()
  private round = -1

  /** Lets an application contend while another client interferes, and checks that each call creates at most one node. */
  override async play(application: Application, round: number): Promise<void> {
    const { stage } = this
    const { acl, aim, history, loop } = stage
    const { client, interruptions, tap } = application
    const [path, start] = [lockPathOf(round), history.now]
    const part = { startMs: loop.nowMs, interruptions, started: 0, ended: 0 }
    this.parts.set(application, part)
    // Faults become rarer with each request of a kind, so a new round resets those counts.
    if (round > this.round) aim.forget()
    this.round = round
    // Within the client's next 12 or 16 frames, another client may add an unrelated child, which must not block the lock.
    // It may also delete the lock's path while that is empty, or delete a contender's node.
    if (stage.oneIn(4))
      tap.soon(() => void stage.interfere((rival) => rival.create(`${path}/other-`, '', { acl, sequential: true })), 12)
    if (stage.oneIn(2)) tap.soon(() => void stage.interfere((rival) => rival.delete(path)), 12)
    if (stage.oneIn(4)) tap.soon(() => void this.deleteContender(path), 16)
    await super.play(application, round)
    const isOwn = (node: string, at: number): boolean => history.stat(node, at)?.ephemeralOwner === client.sessionId
    const instants = history.changes((at) => this.queueAt(path, at).join(), start)
    const nodes = new Set(instants.flatMap((at) => this.queueAt(path, at).filter((node) => isOwn(node, at))))
    // A contender that takes a second node has lost its place in the order of arrival.
    if (nodes.difference(this.deleted).size > part.started)
      application.report('STUCK-LOCK', `${part.started} calls of lock create ${[...nodes].join(', ')}`)
  }

  /** Also checks that a call has deleted its node when it ends, unless the connection prevents that. */
  protected override async takeTurn(application: Application, path: string, how: 'wait' | 'try'): Promise<void> {
    const { history, loop } = this.stage
    const part = this.parts.get(application)
    if (part === undefined) return
    part.started += 1
    await super.takeTurn(application, path, how)
    part.ended += 1
    const isCalm = application.interruptions === part.interruptions && loop.nowMs < part.startMs + CLEANUP_MS - 1
    const { sessionId } = application.client
    const own = this.queueAt(path, history.now).filter((node) => history.stat(node)?.ephemeralOwner === sessionId)
    if (isCalm && !application.hasEnded && own.length > part.started - part.ended)
      application.report('STUCK-LOCK', `a call of lock ends before it has deleted ${own.join(' or ')}`)
  }

  /** Sometimes also deletes the holder's node, and checks that the signal fires before that call returns. */
  protected override async hold(application: Application, lock: Lock): Promise<void> {
    const held = super.hold(application, lock)
    if (this.stage.oneIn(6)) {
      this.deleted.add(lock.path)
      const call = { name: `delete(${lock.path})`, kind: 'request', codes: ['NONODE'], options: {} } as const
      await application.call(call, async () => {
        await application.client.delete(lock.path)
        if (!lock.signal.aborted) application.report('TWO-HOLDERS', `the signal of ${lock.path} follows its deletion`)
      })
    }
    return held
  }
}
