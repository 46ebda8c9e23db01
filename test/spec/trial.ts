/** Runs actions of the specification, possibly without one of their guards, and watches for a violation of safety. */
import { contains, historyAt, historyOf, isInEpoch } from '../../spec/history.js'
import type { History, State, Transition } from '../../spec/state.js'
import { epochOf, initialState, serverOf } from '../../spec/state.js'
import * as Zab from '../../spec/zab.js'
import type { ServerId } from '../../src/core/configuration.js'
import { staticConfiguration } from '../../src/core/configuration.js'
import type { Epoch, Zxid } from '../../src/core/zxid.js'
import { isBefore, show, ZERO, zxid } from '../../src/core/zxid.js'

export const AGREEMENT = 'all commits form one history'

type ActionName = keyof typeof Zab
type Arguments = {
  readonly [Name in ActionName]: Parameters<(typeof Zab)[Name]> extends [State, ...infer Rest] ? Rest : never
}
const actions: { readonly [Name in ActionName]: (state: State, ...rest: Arguments[Name]) => Transition } = Zab

/**
 * - `agreement`: two commits or deliveries conflict.
 * - `lost commit`: an epoch has started without a commit of an earlier epoch. That is the first step toward a conflict,
 *   and a walk reaches it much sooner.
 * - `two leaders`: a second server has a quorum for the same epoch. No real server could detect that.
 * - `cycle`: an epoch has inherited its own or a later proposal, so the proposals no longer form a tree.
 */
export type Harm = 'agreement' | 'lost commit' | 'two leaders' | 'cycle'

export class Trial {
  state: State
  /** The first violation. It ends the trial. */
  harm: Harm | undefined
  /** The performed actions, with their arguments. */
  readonly trace: (readonly [ActionName, ...unknown[]])[] = []
  /** Each guard that has refused an action, as `action: guard`. */
  readonly refusals: string[] = []
  /** All guards that have been evaluated, in the same form. */
  readonly guards = new Set<string>()
  /** True once a write has left a log that is not in the history of its epoch. */
  hasStoppedHalfway = false
  /** Decides when an action happens. A walk replaces it to delay some. */
  schedule = (perform: () => void): void => perform()

  /** @param without the guard to ignore, as `action: guard` */
  constructor(
    readonly voters: readonly ServerId[],
    private readonly without?: string,
  ) {
    this.state = initialState({ kind: 'Majority', voters }, ZERO)
  }

  /** Performs an action, unless a guard refuses it. */
  try<Name extends ActionName>(name: Name, ...rest: Arguments[Name]): this {
    this.schedule(() => {
      if (this.harm !== undefined) return
      const { guards, next } = actions[name](this.state, ...rest)
      const isRival =
        name === 'startEpoch' &&
        [...this.state.epochs].some(
          ([epoch, { leader }]) => leader !== undefined && leader !== epochOf(next, epoch).leader,
        )
      for (const [guard, holds] of Object.entries(guards)) {
        const id = `${name}: ${guard}`
        if (guard !== AGREEMENT) this.guards.add(id)
        const isGoal = guard === AGREEMENT || (isRival && guard === 'the epoch has no leader yet')
        if (!holds && !isGoal && id !== this.without) return void this.refusals.push(id)
      }
      this.trace.push([name, ...rest])
      this.hasStoppedHalfway ||= name === 'synchronize' && isHalfway(this.state, next)
      this.harm = guards[AGREEMENT] === false ? 'agreement' : isRival ? 'two leaders' : harmIn(next)
      if (this.harm === undefined) this.state = next
    })
    return this
  }

  /** Lists the performed actions as calls, and the state that they have reached. It omits repetitions. */
  show(): string {
    const calls = this.trace.map(
      ([name, ...rest]) => `${name}(${JSON.stringify(rest, showPart).slice(1, -1).replaceAll('"', '')})`,
    )
    const epochs = [...this.state.epochs].map(
      ([epoch, { initial, committed }]) =>
        `epoch ${epoch}: initial ${show(initial)}, committed ${committed ? show(committed) : 'nothing'}`,
    )
    return [
      ...calls.filter((call, index) => call !== calls[index - 1]),
      `the last step causes: ${this.harm}. Before it:`,
      ...epochs,
    ].join('\n')
  }

  // --- compound moves. In each list of servers, the first one is the leader.

  discover(epoch: Epoch, servers: readonly ServerId[]): this {
    const [leader = 0] = servers
    for (const id of servers) this.try('promise', id, epoch, leader)
    return this.try('startEpoch', leader, epoch, servers)
  }

  store(id: ServerId, epoch: Epoch, point: History = historyOf(this.state, epoch)): this {
    return this.try('synchronize', id, epoch, point).try('flush', id, point)
  }

  join(id: ServerId, epoch: Epoch): this {
    if (serverOf(this.state, id).acceptedEpoch !== epoch) this.try('promise', id, epoch, this.leaderOf(epoch))
    return this.store(id, epoch).try('adopt', id, epoch)
  }

  lead(epoch: Epoch, servers: readonly ServerId[]): this {
    this.discover(epoch, servers)
    for (const id of servers) this.join(id, epoch)
    return this.try('establish', this.leaderOf(epoch), epoch, servers)
  }

  /** Proposes the epoch's next transaction, which changes the voters if they are given. */
  propose(epoch: Epoch, voters?: readonly ServerId[]): this {
    const { initial, proposals } = epochOf(this.state, epoch)
    const entry = { zxid: zxid(epoch, proposals.length + 1), transaction: 0 }
    this.try('deliver', this.leaderOf(epoch), initial, true)
    return this.try('propose', this.leaderOf(epoch), epoch, {
      ...entry,
      ...(voters && { configuration: staticConfiguration(voters) }),
    })
  }

  /** The servers store and acknowledge the epoch's last proposal, and the leader commits it. */
  replicate(epoch: Epoch, servers: readonly ServerId[]): this {
    const last = historyOf(this.state, epoch)
    for (const id of servers) this.store(id, epoch).try('acknowledge', id, last)
    return this.try('commit', this.leaderOf(epoch), last, servers)
  }

  write(epoch: Epoch, servers: readonly ServerId[]): this {
    return this.propose(epoch).replicate(epoch, servers)
  }

  /** A server reports its loss, the `others` commit a fresh entry, and the leader repairs the server. */
  recover(id: ServerId, epoch: Epoch, others: readonly ServerId[]): this {
    this.try('reportLoss', id, epoch).write(epoch, others)
    return this.try('repair', id, epoch, historyOf(this.state, epoch))
  }

  leaderOf(epoch: Epoch): ServerId {
    return epochOf(this.state, epoch).leader ?? 1
  }

  /** Returns the history that is nearest to a zxid which may not exist. */
  pointAt(epoch: Epoch, counter: number): History {
    return historyAt(this.state, zxid(epoch, counter))
  }
}

const isHalfway = (before: State, after: State): boolean =>
  [...after.servers].some(
    ([id, { acceptedEpoch, log }]) => isBefore(log, serverOf(before, id).log) && !isInEpoch(after, acceptedEpoch, log),
  )

const isZxid = (part: unknown): part is Zxid => typeof part === 'object' && part !== null && 'counter' in part

const showPart = (key: string, part: unknown): unknown => {
  if (['transaction', 'members', 'version', 'kind'].includes(key)) return undefined
  return isZxid(part) ? show(part) : part
}

const harmIn = (state: State): Harm | undefined => {
  const started = [...state.epochs].filter(([, { leader }]) => leader !== undefined)
  if (started.some(([epoch, { initial }]) => initial.epoch >= epoch)) return 'cycle'
  for (const { delivered } of state.servers.values())
    if (!contains(state, state.committed, delivered) && !contains(state, delivered, state.committed)) return 'agreement'
  for (const [epoch, { committed = ZERO }] of started)
    if (started.some(([later, { initial }]) => later > epoch && !contains(state, initial, committed)))
      return 'lost commit'
  return undefined
}
