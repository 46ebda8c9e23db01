/**
 * A server that finds no quorum for a while serves reads from what it has (`readonlymode.enabled`), to clients that said they
 * would take that. Their sessions are local, and end when it finds one.
 */
import type { Peer } from '../../core/peer.js'
import * as SortedMaps from '../../service/sorted-map.js'
import type { Transaction } from '../../service/transaction.js'
import { closeAll } from './connections.js'
import type { Turn } from '../turn.js'
import { emit } from '../turn.js'

/** An election mostly ends before that. */
const LEAST_WAIT_MS = 2000

/** The core has made a step: has the search for a leader begun, or ended? */
export const followSearch = (turn: Turn, before: Peer<Transaction>): void => {
  const { server, config } = turn
  const [was, is] = [before.role.kind === 'Looking', server.peer.role.kind === 'Looking']
  if (!config.readOnlyMode || was === is) return
  if (is) {
    emit(turn, { kind: 'SetTimer', timer: 'readOnly.begin', afterMs: Math.max(LEAST_WAIT_MS, config.tickTimeMs) })
    return
  }
  emit(turn, { kind: 'CancelTimer', timer: 'readOnly.begin' })
  if (!server.isReadOnly) return
  server.isReadOnly = false
  server.localSessions = SortedMaps.empty()
  closeAll(turn)
  emit(turn, { kind: 'Log', line: ['info', 'read-only mode ends: there is a quorum again', 'read-only.ends'] })
}

export const beginReadOnly = (turn: Turn): void => {
  if (turn.server.peer.role.kind !== 'Looking') return
  turn.server.isReadOnly = true
  emit(turn, { kind: 'Log', line: ['warn', 'no quorum is found: read-only mode begins', 'read-only.begins'] })
}
