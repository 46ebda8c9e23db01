/** Trials of a packet whose epoch is just within its bound, or just beyond it. EDGE-2. */
import { MAX_EPOCH, zxid } from '../../../src/core/zxid.js'
import type { Packet } from '../../../src/server/packet.js'
import { RESERVED_EPOCH } from '../../../src/server/peers/claims.js'
import type { Server } from '../../../src/server/state.js'
import { pick } from '../../world/random.js'
import type { Trial } from './trial.js'
import { isOneIn } from './trial.js'
import { hasEffect, hasLogged } from '../effects.js'

/** How far a claim may exceed a server's epoch: in general, while a leader collects epochs, and in a vote. */
const REACH = 1000
const CATCH_UP = 64_000
const VOTE_REACH = 10_000

/** Returns the highest epoch that the packet may claim without a refusal, and the packet with another epoch. */
const claimOf = (
  { peer: { acceptedEpoch, role } }: Server,
  packet: Packet,
): readonly [bound: number, withEpoch: (epoch: number) => Packet] | undefined => {
  if (acceptedEpoch > RESERVED_EPOCH - CATCH_UP || !('phase' in role)) return undefined
  if (role.kind === 'Leading') {
    if (packet.type !== 'FOLLOWERINFO') return undefined
    const bound = acceptedEpoch + (role.phase.kind === 'CollectingEpochs' ? CATCH_UP : REACH)
    return [bound, (epoch) => ({ ...packet, acceptedEpoch: epoch })]
  }
  const known = Math.max(acceptedEpoch, role.finalVote.vote.peerEpoch, role.finalVote.vote.zxid.epoch)
  if (packet.type !== 'LEADERINFO' || known > RESERVED_EPOCH - CATCH_UP) return undefined
  return [known + REACH + 1, (epoch) => ({ ...packet, epoch })]
}

/** Repeats a real step of discovery with other epochs. */
export const forgedEpoch: Trial = {
  isPossible: ({ after, before, effects, event }) =>
    event.kind === 'Received' &&
    (event.packet.type === 'FOLLOWERINFO' || event.packet.type === 'LEADERINFO') &&
    after.peer !== before.peer &&
    !hasEffect(effects, 'Disconnect'),
  run: ({ copy, expect, random, step: { before, event } }) => {
    const claim = event.kind === 'Received' ? claimOf(before, event.packet) : undefined
    if (claim === undefined || event.kind !== 'Received') return
    const [bound, withEpoch] = claim
    for (const epoch of [bound, pick(random, [bound + 1, MAX_EPOCH, -2])]) {
      const server = copy(before)
      const effects = server.receive({ ...event, packet: withEpoch(epoch) })
      const isRefused = hasLogged(effects, 'peer.implausible') && hasEffect(effects, 'Disconnect')
      const subject = `a ${event.packet.type} with epoch ${epoch}`
      if (epoch !== bound) expect('EDGE-2', `whether it refuses ${subject}`, isRefused, true)
      // At its bound, a leader's offer is accepted, and a learner's promise raises the epoch by at most one step.
      else if (event.side === 'leader') expect('EDGE-2', `whether it refuses ${subject}`, isRefused, false)
      else {
        const rise = server.server.peer.acceptedEpoch - before.peer.acceptedEpoch
        expect('EDGE-2', `whether its epoch stays within reach after ${subject}`, rise <= REACH + 1, true)
      }
    }
  },
}

/**
 * A voter that has just started lowers a vote's epoch to the bound, and adopts the vote even if its configuration is
 * forged. It refuses a vote with the largest epoch.
 */
export const forgedVote: Trial = {
  isPossible: ({ after: { peer }, event }) =>
    event.kind === 'Started' &&
    peer.incomplete === undefined &&
    peer.acceptedEpoch > 0 &&
    peer.acceptedEpoch < RESERVED_EPOCH &&
    peer.configuration.lastSeen.quorums.kind === 'Majority',
  run: ({ copy, expect, random, step: { after, id } }) => {
    const { acceptedEpoch, configuration, role } = after.peer
    const from = configuration.lastSeen.members.find((each) => each.role === 'participant' && each.id !== id)?.id
    if (from === undefined || role.kind !== 'Looking' || role.proposal.leader !== id) return
    const ceiling = acceptedEpoch + VOTE_REACH
    const peerEpoch = pick(random, [ceiling, ceiling + 1, MAX_EPOCH])
    const server = copy(after)
    const vote = { ...role.proposal, leader: from, peerEpoch }
    const hasForgedHint = isOneIn(random, 2)
    const hint = hasForgedHint && { configuration: { ...configuration.lastSeen, version: zxid(MAX_EPOCH, 1) } }
    const effects = server.receive(server.notificationFrom(from, { state: 'LOOKING', vote, ...hint }))
    const [sent] = effects.flatMap((each) => (each.kind === 'Notify' ? [each.notification] : []))
    const actual = { logs: hasLogged(effects, 'peer.implausible'), vote: sent?.vote, round: sent?.round }
    const expected =
      peerEpoch === MAX_EPOCH
        ? { vote: role.proposal, round: after.peer.round + 1n }
        : { vote: { ...vote, peerEpoch: ceiling }, round: after.peer.round }
    expect('EDGE-2', `after a vote with epoch ${peerEpoch}`, actual, {
      logs: peerEpoch > ceiling || hasForgedHint,
      ...expected,
    })
  },
}
