/**
 * An impostor that takes the address of an absent member can win an election. If it then violates the protocol, the
 * real servers must elect another leader without running out of memory (ELEC-15).
 */
import type { Socket } from 'node:net'
import { expect, it } from 'vitest'
import { ZERO, zxid } from '../../../src/core/zxid.js'
import { packetType } from '../../../src/wire/quorum.js'
import { persistedStat } from '../../../src/wire/record.js'
import { Writer } from '../../../src/wire/jute.js'
import { connect } from '../../support/client.js'
import { makeEnsemble } from '../../support/ensemble.js'
import { until } from '../../support/wait.js'
import type { Behaviour } from './support/impostor.js'
import { impersonate } from './support/impostor.js'
import { portsOf } from './support/ports.js'

/** Writes continuously until the socket closes, respecting back-pressure. */
const flood = (socket: Socket, next: () => Uint8Array): void => {
  const more = (): void => {
    while (!socket.destroyed && socket.write(next()));
  }
  socket.on('drain', more)
  more()
}

const STAT = { czxid: ZERO, mzxid: ZERO, pzxid: ZERO, ctimeMs: 0, mtimeMs: 0, version: 0, cversion: 0, aversion: 0 }
const NODES_PER_CHUNK = 500

const endlessSnapshot: Behaviour = (socket) => {
  const head = new Writer(64)
  head.int(packetType.SNAP)
  head.zxid(zxid(1, 1_000_000))
  head.int(-1)
  head.int(-1)
  // The snapshot has no sessions and no ACLs. The nodes follow.
  head.int(0)
  head.int(0)
  socket.write(head.written().slice())
  let count = 0
  flood(socket, () => {
    const writer = new Writer(1 << 16)
    for (const end = count + NODES_PER_CHUNK; count < end; count += 1) {
      writer.string(count === 0 ? '' : `/${count}`)
      writer.buffer(null)
      writer.long(-1n)
      persistedStat.write(writer, { ...STAT, ephemeralOwner: 0n })
    }
    return writer.written()
  })
}

const behaviours: readonly (readonly [string, Behaviour, initLimit: number])[] = [
  ['sends an endless snapshot', endlessSnapshot, 50],
  ['sends invalid bytes', (socket) => socket.write(new Uint8Array(1000).fill(0x7f)), 10],
  ['stops responding', () => undefined, 10],
]

it.each(behaviours)('replaces an elected impostor that %s', async (_, behaviour, initLimit) => {
  const ensemble = await makeEnsemble({
    settings: { tickTime: 200, initLimit },
    // The young generation is most of this heap, and has no room for a snapshot.
    wrapper: ['env', 'NODE_OPTIONS=--max-old-space-size=64 --max-semi-space-size=64'],
  })
  await ensemble.start()
  const absent = ensemble.server(3)
  const others = ensemble.servers.filter((server) => server !== absent)
  const client = await connect(others.map(({ address }) => address).join(','))
  await client.create('/x')
  const elections = new Map(others.map((server) => [server.id, portsOf(server).election]))
  // Force an election, whichever server is the current leader.
  const leader = await ensemble.leader()
  await absent.kill()
  const impostor = await impersonate(absent.id, portsOf(absent), elections, behaviour)
  if (leader !== absent) {
    await leader.kill()
    leader.start()
  }
  await until('the impostor is elected', () => Promise.resolve(impostor.promises() > 0 || undefined))
  const write = (): Promise<true | undefined> =>
    client.setData('/x', 'after').then(
      () => true,
      () => undefined,
    )
  await until('a write is acknowledged', write)
  expect(ensemble.running()).toEqual(others)
})
