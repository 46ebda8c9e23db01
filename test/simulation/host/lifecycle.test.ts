/**
 * Tests whole servers through starts and leader changes.
 *
 * @module-tag gate
 */
import { describe, expect, it } from 'vitest'
import { create } from '../../../simulation/host/clients/clients.js'
import { alarmsIn, simulate } from './scenario.js'

const [EPHEMERAL, EPHEMERAL_SEQUENTIAL] = [1, 3]

describe('the server log', () => {
  it('does not contain any warnings after a normal start, leader change and shutdown', () =>
    simulate({}, async (zab) => {
      await zab.serve(1, 2, 3)
      await zab.stop(3)
      await zab.logs(2, 'election.leads')
      await zab.serve(1, 2, 3)
      await zab.stop(1, 2, 3)
      expect(alarmsIn(zab.log)).toEqual([])
    }))

  it('lists the missing servers when there is no quorum, and later warns', () =>
    simulate({}, async (zab) => {
      zab.start(2)
      await zab.logs(2, 'quorum.awaited', 1, 2, 3)
      await zab.logs(2, 'quorum.missing')
      expect(alarmsIn(zab.log).map(({ event }) => event)).toContain('quorum.missing')
    }))

  it('has the remedy for a removed server, because a server that was down can miss its removal', () =>
    simulate({ settings: 'reconfigEnabled=true' }, async (zab) => {
      await zab.serve(1, 2, 3)
      await zab.stop(1, 2, 3)
      zab.start(3)
      await zab.logs(3, 'quorum.awaited', 3, '#add-or-remove-a-server')
    }))
})

it('keeps a session and its ephemeral node after the leader crashes', () =>
  simulate({}, async (zab) => {
    await zab.serve(1, 2, 3)
    const client = zab.connect(3, 1, 2)
    await client.request(create('/ephemeral', undefined, EPHEMERAL))
    const { sessionId } = client
    zab.kill(3)
    await zab.logs(2, 'election.leads')
    expect(await client.request(create('/after'))).toMatchObject({ error: 0, zxid: { epoch: 2 } })
    const reply = await client.request({ op: 'getData', path: '/ephemeral', watch: false })
    expect([client.sessionId, reply?.body]).toMatchObject([sessionId, { stat: { ephemeralOwner: sessionId } }])
  }))

it('serves reads and watches on an observer, forwards its writes, and needs no observer for a quorum', () =>
  simulate({ observers: 1 }, async (zab) => {
    await zab.serve(1, 2, 3, 4)
    const client = zab.connect(4)
    await client.request({ op: 'exists', path: '/other', watch: true })
    await zab.write(1, ['other'])
    const reply = await client.request(create('/own-', undefined, EPHEMERAL_SEQUENTIAL))
    expect(reply?.body).toMatchObject({ path: '/own-0000000001' })
    expect(zab.watchEvents).toMatchObject([{ type: 'NodeCreated', path: '/other' }])
    expect(await zab.read(1, 4)).toEqual({ other: 'x', 'own-0000000001': '' })
    zab.kill(4)
    await zab.write(1, ['without'])
    expect(await zab.read(1, 2, 3, 4)).toMatchObject({ without: 'x' })
    expect(await zab.modesOf(4)).toEqual(['observer'])
  }))
