/**
 * Incorrect executions that the delivery properties must reject. An accidentally weakened property would still be
 * provable, but it would accept one of these executions. The executions run on the abstract system with all guards
 * removed. Server 1 leads every epoch.
 */
import { compileSystem } from '../../spec/logic/perform.js'
import type { Structure } from '../../spec/logic/structure.js'
import { zab } from '../../spec/zab.js'
import type { Script, ScriptStep } from './script.js'
import { play } from './script.js'
import { EMPTY, structureOf, threeServers } from './finite-instances.js'

export const propose = (zxid: string): ScriptStep => ({ action: 'propose', of: { epoch: zxid.charAt(0), zxid } })
export const commit = (zxid: string): ScriptStep => ({ action: 'commit', of: { zxid, quorum: '12' } })
export const deliver = (server: string, zxid: string): ScriptStep => ({ action: 'deliver', of: { server, zxid } })
/** The server restarts with an empty log and an empty state machine. */
export const restart = (server: string): ScriptStep => ({
  action: 'crash',
  of: { server, point: EMPTY, snapshot: EMPTY },
})

const delivers = (server: string, ...zxids: readonly string[]): Script => zxids.map((zxid) => deliver(server, zxid))
const proposed = (...zxids: readonly string[]): Script => zxids.map((zxid) => propose(zxid))
const committed = (...zxids: readonly string[]): Script => zxids.flatMap((zxid) => [propose(zxid), commit(zxid)])

/** The executions, by the name of the property that they violate. */
export const violations: Readonly<Record<string, readonly Script[]>> = {
  integrity: [
    // Transaction 1:1 is delivered although it was never broadcast. A restart does not undo the delivery.
    delivers('1', '1:1'),
    [...delivers('2', '1:1'), restart('2')],
  ],
  'total order': [
    // A server delivers a transaction but skips an earlier transaction that another server has delivered.
    [...committed('1:1', '1:2'), ...delivers('1', '1:1', '1:2'), ...delivers('2', '1:2')],
    [...delivers('2', '2:1', '1:1'), ...delivers('1', '1:1'), restart('1'), restart('2')],
    // Two servers deliver both transactions, in opposite orders.
    [...delivers('1', '1:1', '1:2'), ...delivers('2', '1:2', '1:1')],
    // A server skips a transaction when it replays its log.
    [...delivers('1', '1:1', '1:2'), restart('1'), ...delivers('1', '1:2')],
  ],
  agreement: [
    // Each of two servers delivers a transaction that the other does not.
    [...committed('1:1', '1:2'), ...delivers('1', '1:1'), ...delivers('2', '1:2')],
    [...delivers('2', '1:1'), ...delivers('3', '2:1'), restart('2'), restart('3')],
  ],
  'local primary order': [
    // A server skips 1:1, delivers 1:1 late, or skips 1:1 during log replay.
    [...proposed('1:1', '1:2'), ...delivers('2', '1:2'), restart('2')],
    [...committed('1:1', '1:2'), ...delivers('1', '1:2', '1:1')],
    [...proposed('1:1', '1:2'), ...delivers('1', '1:1', '1:2'), restart('1'), ...delivers('1', '1:2')],
  ],
  'global primary order': [
    // A server delivers a transaction from an earlier epoch too late, or skips that transaction during log replay.
    [...committed('1:1', '2:1'), ...delivers('1', '2:1', '1:1')],
    [...delivers('2', '3:1', '1:1'), restart('2')],
    [...delivers('1', '1:1', '2:1'), restart('1'), ...delivers('1', '2:1')],
  ],
  'primary integrity': [
    // The primary broadcasts without first delivering 1:1.
    [...committed('1:1', '2:1'), ...delivers('1', '1:1', '2:1')],
    [...delivers('2', '1:1'), restart('2'), ...proposed('3:1')],
  ],
}

const unguarded = compileSystem({ ...zab, actions: zab.actions.map((action) => ({ ...action, guards: [] })) })

/** Runs the script on three servers without any guard and returns the last state. */
export const finalStateOf = (script: Script): Structure => {
  const state = structureOf(unguarded, threeServers)
  play(unguarded, state, script)
  return state
}
