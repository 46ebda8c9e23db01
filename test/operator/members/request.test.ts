/**
 * Tests the operator's sessions with whole servers on the simulated host.
 *
 * @module-tag gate
 */
import { isRight } from 'fp-ts/lib/Either.js'
import { expect, it, vi } from 'vitest'
import { ADMIN, PORTS } from '../../../simulation/host/ensemble/installation.js'
import { Machine } from '../../../simulation/host/system/machine.js'
import { liveEnsembleOf, memberIn } from '../../../src/operator/members/live-ensemble.js'
import { sendRequest } from '../../../src/operator/members/request.js'
import { accessFrom, askForReports } from '../../../src/operator/survey/access.js'
import { messageWith } from '../../support/messages.js'
import { simulate } from '../../simulation/host/scenario.js'

const CREDENTIALS = [{ scheme: 'digest', auth: ADMIN }]
const addressOf = (id: number) => ({ host: `zab${id}.example`, port: PORTS.client })

it.each(['yes', 'no'])('changes only the members that it has seen, with leaderServes=%s', (serves) =>
  simulate({ voters: 2, observers: 1, settings: `reconfigEnabled=true leaderServes=${serves}` }, async (zab) => {
    const own = new Machine(zab.ensemble.network, 'admin', { syncMs: 1, memoryBytes: 2 ** 30 }).hostOf(zab.loop.main)
    const host = { ...own, dial: vi.fn(own.dial) }
    const look = async () => {
      await zab.loop.sleep(1000)
      return liveEnsembleOf(await askForReports(host, [addressOf(1)])) ?? expect.fail()
    }
    await zab.serve(1, 2, 3)
    const before = await look()
    const joining = memberIn(before, 3)
    const { readMembership } = accessFrom(host, 1000)
    expect(await readMembership(addressOf(3))).toEqual({ id: 3, text: messageWith('server.2') })
    expect(await readMembership({ ...addressOf(3), port: 1 })).toBeUndefined()
    expect(isRight(await sendRequest(host, CREDENTIALS, before, { leaving: 3 }))).toBe(true)
    expect(await sendRequest(host, CREDENTIALS, before, { joining })).toMatchObject({ left: messageWith(/BADVERSION/) })
    const after = await look()
    expect(memberIn(after, 3)).toBeUndefined()
    expect(isRight(await sendRequest(host, CREDENTIALS, after, { joining }))).toBe(true)
    expect(memberIn(await look(), 3)).toEqual(joining)
    expect(host.dial.mock.results.filter(({ value }) => !value.destroyed)).toEqual([])
  }),
)
