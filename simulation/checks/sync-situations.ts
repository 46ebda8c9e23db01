/** Recognizes the situations in which a sync depends on its confirmation (READ-2). Both levels report them as coverage. */
import { committedZxid } from '../../src/core/history.js'
import { isReconfiguring } from '../../src/core/membership.js'
import type { WorldStep } from '../world/world-hooks.js'

export const syncSituations = {
  syncAtDeposed: 'a deposed leader receives a sync after its successor has committed a write',
  resumeAtDeposed: 'a deposed leader resumes a session after its successor is established',
  syncDuringReconfiguration: 'a leader receives a sync while a reconfiguration is pending',
} as const

/** Returns a listener for the steps of one run. */
export const watchSyncs = (reach: (situation: keyof typeof syncSituations) => void): ((step: WorldStep) => void) => {
  /** The latest epoch with an established leader, and the latest one with a write. */
  let [establishedEpoch, writtenEpoch] = [0, 0]
  return (step) => {
    const { peer, service } = step.before
    if (service.kind !== 'Leader') return
    const committed = committedZxid(peer.history)
    establishedEpoch = Math.max(establishedEpoch, service.epoch)
    if (committed.counter > 0) writtenEpoch = Math.max(writtenEpoch, committed.epoch)
    if (service.epoch < writtenEpoch && receivesSync(step)) reach('syncAtDeposed')
    if (service.epoch < establishedEpoch && resumesSession(step)) reach('resumeAtDeposed')
    if (isReconfiguring(peer) && receivesSync(step)) reach('syncDuringReconfiguration')
  }
}

const receivesSync = ({ event }: WorldStep): boolean =>
  (event.kind === 'ClientRequested' && event.request.request.op === 'sync') ||
  (event.kind === 'Received' && event.packet.type === 'REQUEST' && event.packet.request.request.op === 'sync')

const resumesSession = ({ event, effects }: WorldStep): boolean =>
  effects.some((effect) =>
    effect.kind === 'Send'
      ? effect.packet.type === 'REVALIDATED' && effect.packet.valid && effect.packet.mayBeStale !== true
      : effect.kind === 'ClientSend' && event.kind === 'ClientConnect' && event.request.sessionId !== 0n,
  )
