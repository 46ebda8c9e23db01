/**
 * Coverage probes for states that random schedules rarely reach. The workloads in simulation/schedules aim at them.
 *
 * A *probe* is a named situation that the fuzzer should reach (probes.ts). `hit` records one occurrence.
 */
import * as Histories from '../../../src/core/history.js'
import type { Role } from '../../../src/core/state.js'
import type { Epoch } from '../../../src/core/zxid.js'
import * as Zxids from '../../../src/core/zxid.js'
import type { ServerEvent } from '../../../src/server/event.js'
import type { Transaction } from '../../../src/service/transaction.js'
import type { WorldStep } from '../../world/world-hooks.js'
import type { Hit } from './probes.js'

/** Returns a listener that records the rare states of one run. */
export const monitorRareStates = (hit: Hit): ((step: WorldStep) => void) => {
  /** The highest zxid that any leader has committed. */
  let committed = Zxids.ZERO
  let highestStartedEpoch: Epoch = 0
  return ({ event, before, after }) => {
    const [old, next] = [before.peer, after.peer]
    // A lagging server receives a client's sync request.
    if (isSync(event) && Zxids.isBefore(Histories.committedZxid(old.history), committed)) hit('syncBehind')
    if (next.history !== old.history && next.role.kind === 'Leading') {
      const last = Histories.committedZxid(next.history)
      if (Zxids.isAfter(last, committed)) onCommit(hit, committed, last)
      committed = Zxids.max(committed, last)
    }
    if (old.role === next.role) return
    // A learner leaves its leader between SNAP and NEWLEADER.
    if (holdsSnapshot(old.role) && next.role.kind === 'Looking') hit('snapshotAbandoned')
    const epoch = startedEpochOf(next.role)
    if (epoch !== undefined && startedEpochOf(old.role) === undefined) {
      // A leader starts its epoch after a later epoch has started.
      if (epoch < highestStartedEpoch) hit('lateStart')
      highestStartedEpoch = Math.max(highestStartedEpoch, epoch)
    }
    if (isCounterExhausted(old.role) && next.role.kind === 'Looking') hit('countersEnd')
  }
}

const isSync = (event: ServerEvent): boolean => event.kind === 'ClientRequested' && event.request.request.op === 'sync'

/** From this epoch on, a zxid exceeds `Number.MAX_SAFE_INTEGER`. */
const LARGE_EPOCH = 2 ** 21
/** From this value on, a counter is negative when read as a signed 32-bit integer. */
const LARGE_COUNTER = 2 ** 31

/** Records commits whose zxids could overflow a numeric type. `before` is the previous committed zxid. */
const onCommit = (hit: Hit, before: Zxids.Zxid, { epoch, counter }: Zxids.Zxid): void => {
  if (epoch >= LARGE_EPOCH && counter > 0) hit('largeZxid')
  // Ignore the first commit of an epoch (previous counter 0), because a run may start with a large counter.
  if (epoch === before.epoch && before.counter > 0 && before.counter < LARGE_COUNTER && counter >= LARGE_COUNTER)
    hit('signChanges')
}

/** Returns whether a learner has received SNAP but not yet NEWLEADER. */
const holdsSnapshot = (role: Role<Transaction>): boolean =>
  (role.kind === 'Following' || role.kind === 'Observing') &&
  role.phase.kind === 'Receiving' &&
  role.phase.batch.snapshot !== undefined

/** Returns the leader's epoch once its initial history is fixed (DISC-5). */
const startedEpochOf = (role: Role<Transaction>): Epoch | undefined => {
  if (role.kind !== 'Leading') return undefined
  const { phase } = role
  return phase.kind === 'StoringCurrentEpoch' || phase.kind === 'CollectingAcks' || phase.kind === 'Broadcasting'
    ? phase.epoch
    : undefined
}

const isCounterExhausted = (role: Role<Transaction>): boolean =>
  role.kind === 'Leading' &&
  role.phase.kind === 'Broadcasting' &&
  role.phase.lastProposed.counter >= Zxids.MAX_COUNTER - 1
