/**
 * Passes the steps of whole servers to the world's refinement checker. That is slow, so only about one schedule in 20
 * has this check. It ends at the first of these events, and the other checks continue:
 *
 * - A server is damaged. The specification knows only losses of a whole disk or of its end.
 * - The servers exceed `MAX_WRITES` reports of durability.
 * - Recovery applies an entry because a later epoch follows it. Lean's theorem allows that, but not the specification.
 * - A voter misses the first start. It is then incomplete, but the specification begins with complete voters.
 */
import type { ServerId } from '../../../src/core/configuration.js'
import type { DurableState } from '../../../src/core/effect.js'
import { committedZxid } from '../../../src/core/history.js'
import * as Sequences from '../../../src/core/sequence.js'
import type { Zxid } from '../../../src/core/zxid.js'
import * as Zxids from '../../../src/core/zxid.js'
import type { Transaction } from '../../../src/service/transaction.js'
import type { CoreHooks } from '../../refinement/core-hooks.js'
import { fromServers } from '../../refinement/core-hooks.js'
import { coreRefinement, FULL_CHECK_INTERVAL } from '../../refinement/refinement.js'
import { isSameTransaction } from '../../world/equality.js'
import type { Ensemble } from '../ensemble.js'
import type { HostHooks, HostStep } from '../observe.js'
import type { Context } from './context.js'
import { diskOf, survivingWrites } from './promised-disk.js'

/** The cost of a step grows with the logs, so the check ends after this many reports of durability. */
const MAX_WRITES = 400

/** Returns the hooks. They must run before the `StorageCheck`, which forgets the writes that they report. */
export const checkRefinement = (ensemble: Ensemble, contexts: ReadonlyMap<ServerId, Context>): HostHooks => {
  let core: CoreHooks<Transaction> | undefined
  let isOver = false
  let writes = 0
  const started = new Set<ServerId>()
  /** The highest zxid that each server has delivered in any of its processes. */
  const delivered = new Map<ServerId, Zxid>()
  const hooks = fromServers(() => (isOver ? undefined : core))

  /** Only the next start shows which writes have survived a crash, so the checker learns of the crash then. */
  const restart = ({ logs, promised, server: { id } }: Context, event: Started): void => {
    const found = diskOf(logs, event)
    const survivors = found && survivingWrites(promised, found)
    isOver ||= survivors === undefined
    isOver ||= infersCommit(event.durable, delivered.get(id)) && ensemble.log.excuse('inferredCommit')
    for (const write of survivors ?? []) hooks.stored?.(id, write)
    if (started.has(id)) hooks.stopped?.(id)
    if (started.has(id) && !isOver) ensemble.log.reach('refinement checks a restart')
    started.add(id)
    // The first voters are complete in the specification, although they cannot know that.
    const loss = id <= ensemble.schedule.voters ? undefined : event.durable.loss
    hooks.started?.(id, { ...event, durable: { ...withoutDelivered(event.durable), loss } })
  }

  return {
    beforeEffects: (step) => {
      const { config, event, id } = step
      const context = contexts.get(id)
      if (event.kind === 'Persisted') writes += 1
      isOver ||= writes > MAX_WRITES || ensemble.servers.some(({ damages }) => damages.total > 0)
      isOver ||= id <= ensemble.schedule.voters && step.effects.some(isUncounted) && ensemble.log.excuse('lateVoter')
      if (isOver || context === undefined) return
      core ??= startRefinement(ensemble, config.core)
      if (event.kind === 'Started') restart(context, event)
      if (event.kind === 'Persisted')
        for (const { token, write } of context.promised.unsynced) if (token <= event.token) hooks.stored?.(id, write)
      if (started.has(id)) hooks.beforeEffects?.(step)
      delivered.set(id, Zxids.max(delivered.get(id) ?? Zxids.ZERO, committedZxid(step.after.peer.history)))
    },
    beforeEffect: (id, effect) => hooks.beforeEffect?.(id, effect),
  }
}

type Started = Extract<HostStep['event'], { readonly kind: 'Started' }>

/** Returns whether the effect is the promise of an incomplete server outside a first start (ELEC-10.4). */
const isUncounted = (effect: HostStep['effects'][number]): boolean =>
  effect.kind === 'Send' && effect.packet.type === 'ACKEPOCH' && Zxids.equals(effect.packet.lastZxid, Zxids.UNTRUSTED)

const startRefinement = ({ log, membership, servers }: Ensemble, config: HostStep['config']['core']) =>
  coreRefinement({ fullCheckInterval: FULL_CHECK_INTERVAL })({
    voters: membership.voters,
    observers: servers.map(({ id }) => id).filter((id) => !membership.voters.includes(id)),
    report: (clause, what) => log.report(clause, what),
    isSame: isSameTransaction,
    ...(config.reconfiguration === 'Enabled' && { configuration: config.ensemble }),
  })

/**
 * Returns whether recovery has applied an entry only because a later epoch follows it. The theorem allows that, and
 * HOST-1 checks it. In the specification, a server restarts only from its own earlier states.
 */
const infersCommit = ({ base, entries }: DurableState<Transaction>, delivered = Zxids.ZERO): boolean =>
  Zxids.isAfter(base, delivered) && (Sequences.last(entries)?.zxid.epoch ?? 0) > base.epoch

/** To the specification, the entries that recovery has applied are part of the snapshot. */
const withoutDelivered = ({ delivered = 0, ...durable }: DurableState<Transaction>): DurableState<Transaction> => ({
  ...durable,
  base: Sequences.at(durable.entries, delivered - 1)?.zxid ?? durable.base,
  entries: Sequences.drop(delivered)(durable.entries),
})
