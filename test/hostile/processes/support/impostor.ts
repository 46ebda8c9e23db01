/** An impostor that takes the address of an absent member, wins the election, and then violates the protocol. */
import { createServer, type Socket } from 'node:net'
import { once } from 'node:events'
import * as E from 'fp-ts/lib/Either.js'
import { onTestFinished } from 'vitest'
import type { Notification } from '../../../../src/core/message.js'
import { ZERO, zxid } from '../../../../src/core/zxid.js'
import type { Packet } from '../../../../src/server/packet.js'
import type { Address } from '../../../../src/transport/address.js'
import { ElectionPort } from '../../../../src/transport/election-port.js'
import { listen } from '../../../../src/transport/listener.js'
import { nodeHost } from '../../../../src/shell/node/host.js'
import { nodeNetwork, plaintext } from '../../../../src/transport/node/network.js'
import { decodeNotification, encodeNotification } from '../../../../src/wire/election.js'
import { encodePacket, QuorumDecoder } from '../../../../src/wire/quorum.js'
import { Writer } from '../../../../src/wire/jute.js'
import { databaseFold } from '../../../../src/service/snapshot.js'
import { silentLog } from '../../../../src/host/runtime/log.js'
import { makeLoopTurn } from '../../../../src/host/runtime/loop-turn.js'
import type { Ports } from './ports.js'
import { hostLimits } from '../../../support/limits.js'

/** The impostor's behaviour after a learner has sent ACKEPOCH. */
export type Behaviour = (learner: Socket, epoch: number) => void

export interface Impostor {
  /** Returns the number of ACKEPOCH packets received. */
  readonly promises: () => number
}

export const packetBytes = (...packets: readonly Packet[]): Uint8Array => {
  const writer = new Writer(256)
  for (const packet of packets) encodePacket(writer, packet, { self: 0, configurationText: '' })
  return writer.written().slice()
}

/** @param others the election addresses of the real servers */
export const impersonate = async (
  id: number,
  own: Ports,
  others: ReadonlyMap<number, Address>,
  behaviour: Behaviour,
): Promise<Impostor> => {
  let promises = 0
  const sockets = new Set<Socket>()
  const quorum = createServer((socket) => {
    sockets.add(socket)
    socket.on('error', () => undefined).on('close', () => sockets.delete(socket))
    const decoder = new QuorumDecoder({ sender: 'learner', maximumLength: 1 << 20, fold: databaseFold })
    let epoch = 0
    socket.on('data', (chunk: Buffer) => {
      const packets = decoder.feed(chunk)
      for (const { packet } of E.isRight(packets) ? packets.right : [])
        if (packet.type === 'FOLLOWERINFO') {
          epoch = packet.acceptedEpoch + 1
          socket.write(packetBytes({ type: 'LEADERINFO', epoch }))
        } else if (packet.type === 'ACKEPOCH') {
          promises += 1
          behaviour(socket, epoch)
        }
    })
  })
  quorum.listen(own.quorum.port, own.quorum.host)
  await once(quorum, 'listening')
  const sendVote = (to: number, round: bigint, state: Notification['state']): void => {
    const vote = { leader: id, zxid: zxid(1, 1_000_000), peerEpoch: 1 }
    links.send(to, encodeNotification({ state, vote, round, configurationVersion: ZERO }, 'version=0'))
  }
  const links = new ElectionPort({
    limits: hostLimits,
    self: id,
    address: own.election,
    addressesOf: (server) => [others.get(server) ?? []].flat(),
    turn: makeLoopTurn(hostLimits),
    handshakeTimeoutMs: 5_000,
    lookup: nodeNetwork.lookup,
    received: (from, payload) => {
      const notification = decodeNotification(payload)
      // Reply to each LOOKING server with a winning vote for that server's current round. Once the server adopts the
      // vote, claim to be LEADING.
      if (E.isLeft(notification) || notification.right.state !== 'LOOKING') return
      sendVote(from, notification.right.round, notification.right.vote.leader === id ? 'LEADING' : 'LOOKING')
    },
    transport: plaintext,
    memberRule: { refusalOf: () => undefined, watch: () => undefined },
    checkAdmission: () => ({ kind: 'Member' }),
    log: { ...silentLog, ended: () => undefined },
  })
  const listening = await listen(nodeHost, own.election, (socket) => links.accept(socket), silentLog)
  if (E.isLeft(listening)) throw new Error(listening.left.reason)
  for (const other of others.keys()) sendVote(other, 1n, 'LOOKING')
  onTestFinished(() => {
    listening.right.close()
    links.stop()
    quorum.close()
    for (const socket of sockets) socket.destroy()
  })
  return { promises: () => promises }
}
