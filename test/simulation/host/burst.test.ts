/**
 * A server that applies transactions more slowly than the others commit them slows the writers down.
 *
 * @module-tag gate
 */
import { expect, it } from 'vitest'
import { create } from '../../../simulation/host/clients/clients.js'
import type { HostPatch } from '../../../simulation/host/ensemble/server.js'
import { ENTRY_BYTES } from '../../../src/server/limits.js'
import { addWatchMode } from '../../../src/service/watcher-type.js'
import { limitsFor } from '../../../src/configuration/limits.js'
import { alarmsIn, simulate } from './scenario.js'

const USABLE_BYTES = 6 << 20
const WRITES = 3000
const IN_FLIGHT = 500

const withSmallHeap: HostPatch = (host) => ({ ...host, limits: limitsFor(USABLE_BYTES) })

it('bounds the transactions that a leader has not applied, and keeps its followers', () =>
  simulate({ patch: withSmallHeap, settings: 'maxClientCnxns=0' }, async (zab) => {
    await zab.serve(1, 2, 3)
    await zab.logs(3, 'election.leads')
    const { applyCredit, backlogBytes } = limitsFor(USABLE_BYTES)
    // With this many watchers, the leader applies one transaction per turn.
    const watchers = Array.from({ length: applyCredit }, () => zab.connect(3))
    await Promise.all(watchers.map((each) => each.request({ op: 'addWatch', path: '/', mode: addWatchMode.recursive })))
    const writer = zab.connect(1)
    await writer.request(create('/n'))
    const put = { op: 'setData', path: '/n', data: null, version: -1 } as const
    let [sent, done, lag] = [0, 0, 0]
    const write = async (): Promise<void> => {
      while ((sent += 1) <= WRITES) {
        expect((await writer.request(put))?.error).toBe(0)
        lag = Math.max(lag, (done += 1) - zab.watchEvents.length / watchers.length)
      }
    }
    await Promise.all(Array.from({ length: IN_FLIGHT }, write))
    await zab.until('all events arrive', () => zab.watchEvents.length === (1 + WRITES) * watchers.length)
    expect(lag).toBeLessThan(backlogBytes / ENTRY_BYTES + 2 * IN_FLIGHT)
    expect(alarmsIn(zab.log)).toEqual([])
  }))
