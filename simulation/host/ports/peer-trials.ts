/** The promises of the quorum and election ports (EDGE-1, RECFG-10). */
import { isRight } from 'fp-ts/lib/Either.js'
import { limits } from '../../../src/configuration/limits.js'
import type { ServerId } from '../../../src/core/configuration.js'
import { ZERO } from '../../../src/core/zxid.js'
import type { Packet } from '../../../src/server/packet.js'
import {
  decodeHandshake,
  decodeNotification,
  encodeHandshake,
  encodeNotification,
  encodePathTest,
  MAXIMUM_ADDRESS_LENGTH,
  MAXIMUM_NOTIFICATION_LENGTH,
  pathResponse,
} from '../../../src/wire/election.js'
import { encodePacket } from '../../../src/wire/quorum.js'
import { pick } from '../../world/random.js'
import { bytesOf } from '../clients/frames.js'
import { PORTS } from '../ensemble/installation.js'
import { ABSENT, type Bench, DOMAIN, frameStart, inOrder, type Line, SLACK_BYTES, TIGHT, type Trials } from './bench.js'

/** No configuration lists this id, or a higher one. */
const UNLISTED = 11
const LEARNERS_INPUT_BYTES = 2.5 * TIGHT.bufferUnitBytes
/** The number of times in a row that a server replaces an open election link (EDGE-1). */
const REPLACEMENTS = 3

export const handshakeOf = (id: ServerId, address = `elsewhere:${PORTS.election}`): Uint8Array =>
  encodeHandshake({ id, addresses: [address] })

export const registrationOf = (self: ServerId, ensembleId = DOMAIN): Uint8Array => {
  const packet: Packet = { type: 'FOLLOWERINFO', role: 'observer', acceptedEpoch: 0, configurationVersion: ZERO }
  return bytesOf((writer) => encodePacket(writer, packet, { self, configurationText: '', ensembleId }), packet)
}

/** Returns the first `bytes` of a packet whose data has this length. */
const packetStart = (length: number, bytes = 16): Uint8Array =>
  Buffer.concat([Buffer.alloc(12), frameStart(length, bytes - 16)])

const voteOf = (id: ServerId): Uint8Array =>
  encodeNotification(
    { state: 'LOOKING', round: 1n, vote: { leader: id, zxid: ZERO, peerEpoch: 0 }, configurationVersion: ZERO },
    'version=0',
  )

/** Sends a vote on one link, and requires that the leader names itself on each of `links`. */
const requireVotes = async (bench: Bench, sender: Line, links: readonly Line[] = [sender]): Promise<void> => {
  const isAnswered = ({ frames }: Line): boolean =>
    frames.map(decodeNotification).some((each) => isRight(each) && each.right.vote.leader === bench.leader.id)
  await bench.settle()
  for (const link of links) link.input = Buffer.alloc(0)
  await bench.send(sender, voteOf(ABSENT.observer))
  await bench.await(() => links.every(isAnswered), 'a vote gets no response')
}

/** Returns the id in the handshake that a server has sent, if it is complete. */
export const senderOf = ({ input }: Line): ServerId | undefined => {
  const decoded = decodeHandshake(input)
  return isRight(decoded) && decoded.right.kind === 'Complete' ? decoded.right.handshake.id : undefined
}

export const PEER_TRIALS: Trials = {
  'evicts the oldest connection that has not identified itself': async (bench) => {
    const { connections, pendingPerAddress } = TIGHT
    const [one, other] = bench.strangers
    const port = pick(bench.random, ['quorum', 'election'] as const)
    const oldest = await bench.connect(port, other)
    const first = await inOrder(pendingPerAddress + 1, () => bench.connect(port, one))
    await bench.requireClosed(first.slice(0, 1), [oldest, ...first.slice(1)], `from one address on its ${port} port`)
    bench.requireReason('too_many_handshakes')
    const second = await inOrder(connections - pendingPerAddress, () => bench.connect(port, other))
    // A path test of the follower may evict one more.
    await bench.requireClosed([oldest], [...first.slice(2), ...second], `from two addresses on its ${port} port`)
    const member = await bench.greet(port, (port === 'quorum' ? registrationOf : handshakeOf)(ABSENT.observer), one)
    await bench.settle()
    await inOrder(pendingPerAddress, () => bench.connect(port, one))
    await bench.requireClosed([], [member], 'that have identified themselves')
  },

  'limits the size of the packets of an unknown peer': async (bench) => {
    const { observer } = ABSENT
    const [, other] = bench.strangers
    const link = (length: number): Uint8Array => Buffer.concat([handshakeOf(observer), frameStart(length)])
    const address = (length: number): Uint8Array => handshakeOf(observer, ':1'.padStart(length, 'h'))
    const fitting = [
      await bench.greet('quorum', packetStart(limits.sliceBytes)),
      await bench.greet('election', link(MAXIMUM_NOTIFICATION_LENGTH)),
      await bench.greet('election', address(MAXIMUM_ADDRESS_LENGTH)),
    ]
    const large = [
      await bench.greet('quorum', packetStart(limits.sliceBytes + 1), other),
      await bench.greet('quorum', Buffer.concat([registrationOf(observer), packetStart(limits.sliceBytes + 1)]), other),
      await bench.greet('election', link(MAXIMUM_NOTIFICATION_LENGTH + 1), other),
      await bench.greet('election', address(MAXIMUM_ADDRESS_LENGTH + 1), other),
    ]
    await bench.requireClosed(large, fitting, 'at a limit on sizes')
  },

  'closes the learner with the most input when its buffers are full': async (bench) => {
    const sizes = [50_000, 60_000, LEARNERS_INPUT_BYTES - 110_000 - SLACK_BYTES]
    const lines = await inOrder(sizes.length, (index) =>
      bench.greet('quorum', packetStart(limits.sliceBytes, sizes[index])),
    )
    await bench.requireClosed([], lines, 'whose input just fits')
    lines[0]?.socket.write(Buffer.alloc(SLACK_BYTES + 1))
    await bench.requireClosed(lines.slice(1, 2), lines.toSpliced(1, 1), 'whose input is too large')
  },

  'keeps one quorum connection per member': async (bench) => {
    const stalled = await bench.greet('quorum', registrationOf(ABSENT.observer))
    await bench.await(() => stalled.input.length > 0, 'a learner gets no response')
    const next = await bench.greet('quorum', registrationOf(ABSENT.observer))
    const refused = [
      await bench.greet('quorum', registrationOf(bench.follower.id)),
      await bench.greet('quorum', registrationOf(bench.leader.id)),
      await bench.greet('quorum', registrationOf(ABSENT.observer, 'foreign')),
    ]
    await bench.requireClosed([stalled, ...refused], [next], 'that claim the ids of members')
    bench.requireReason('peer_refused')
    bench.require(next.input.length > 0, 'the learner that replaces a stalled one gets no response')
    bench.require(
      refused.every(({ input }) => input.length === 0),
      'it sends data to a learner that it must refuse',
    )
  },

  'admits a few non-members, and only with reconfiguration': async (bench) => {
    const port = pick(bench.random, ['quorum', 'election'] as const)
    const greet = async (id: ServerId): Promise<Line> => {
      const line = await bench.greet(port, (port === 'quorum' ? registrationOf : handshakeOf)(id))
      await bench.loop.sleep(1)
      return line
    }
    const member = await greet(ABSENT.observer)
    const others = await inOrder(TIGHT.unverifiedPeers + 2, (index) => greet(UNLISTED + index))
    const refused = bench.ensemble.isStatic ? others.length : 2
    await bench.requireClosed(others.slice(0, refused), [member, ...others.slice(refused)], `on its ${port} port`)
  },

  'dials back a non-member at the address that it names, but only with reconfiguration': async (bench) => {
    const accepted: Line[] = []
    const close = await bench.listenAs(ABSENT.observer, 'election', (line) => accepted.push(line))
    const address = `${bench.nodeOf(ABSENT.observer).ip}:${PORTS.election}`
    await bench.requireClosed([await bench.greet('election', handshakeOf(0, address))], [], 'that request a link')
    const isDialled = accepted.some((line) => senderOf(line) === bench.leader.id && !line.hasEnded)
    bench.require(isDialled !== bench.ensemble.isStatic, isDialled ? 'it opens a link' : 'it opens no link')
    close()
  },

  'responds to votes, and skips an invalid one': async (bench) => {
    const legacy = encodeHandshake({ id: ABSENT.observer, addresses: [] })
    const handshake = pick(bench.random, [legacy, handshakeOf(ABSENT.observer)])
    const link = await bench.greet('election', Buffer.concat([handshake, frameStart(9, 9), voteOf(ABSENT.observer)]))
    await bench.await(() => link.frames.length > 0, 'the vote behind a handshake gets no response')
    await requireVotes(bench, link)
    await bench.send(link, frameStart(0))
    await bench.requireClosed([link], [], 'after an empty frame')
  },

  'keeps the election link of a member beside those of impostors': async (bench) => {
    const greet = (): Promise<Line> => bench.greet('election', handshakeOf(ABSENT.observer))
    const member = await greet()
    await requireVotes(bench, member)
    const silent = await inOrder(TIGHT.unverifiedPeers + 1, greet)
    await bench.requireClosed(silent.slice(0, 2), [member, ...silent.slice(2)], 'that claim one id')
    await requireVotes(bench, member, [member, ...silent.slice(2)])
  },

  'dials back a member with a smaller id, but not too often': async (bench) => {
    const { voter } = ABSENT
    const accepted: Line[] = []
    const links = (): readonly Line[] => accepted.filter((line) => senderOf(line) === bench.leader.id)
    const request = async (): Promise<void> =>
      bench.requireClosed([await bench.greet('election', handshakeOf(voter))], [], 'that request a link')
    // The member is not reachable yet, as after a move.
    await request()
    const close = await bench.listenAs(voter, 'election', (line) => accepted.push(line))
    await bench.await(() => links().length === 1, 'it gives up dialling', 1.5 * limits.intervalMs)
    await inOrder(REPLACEMENTS + 1, request)
    bench.require(links().length === 1 + REPLACEMENTS, `it opens ${links().length} links`)
    await bench.requireClosed(links().slice(0, -1), links().slice(-1), 'that it has replaced')
    close()
  },

  'tells a path test whether it would admit the sender': async (bench) => {
    for (const [id, admission] of [
      [ABSENT.voter, 'Admitted'],
      [UNLISTED, 'NotMember'],
    ] as const) {
      const line = await bench.greet('election', encodePathTest(id))
      await bench.await(() => line.hasEnded, 'a path test does not end')
      const expected = pathResponse.encode({ id: bench.leader.id, admission })
      bench.require(line.input.equals(expected), `server ${id} gets the response ${line.input.toString('hex')}`)
    }
  },
}
