/** A trial of an election in which some voters run on old copies of their disks. ELEC-16.4 to ELEC-16.7. */
import type { ServerId } from '../../../src/core/configuration.js'
import { lastZxid } from '../../../src/core/history.js'
import { votersOf } from '../../../src/core/quorum.js'
import type { Vote } from '../../../src/core/vote.js'
import * as Zxids from '../../../src/core/zxid.js'
import { tagOf } from '../../../src/server/peers/floors.js'
import { showValue } from '../../world/differences.js'
import { shuffle } from '../../world/random.js'
import type { Bench, Copy, Trial } from './trial.js'
import { isOneIn } from './trial.js'
import { hasLogged } from '../effects.js'

interface Election {
  readonly server: Copy
  /** The other voters, in the order in which they notify the server. */
  readonly others: readonly ServerId[]
  readonly outdated: readonly ServerId[]
  readonly isQuorum: (ids: readonly ServerId[]) => boolean
  /** The floor that the others have for the server. */
  readonly floor: Zxids.Zxid
  /** Returns a vote that beats the server's own. An outdated candidate beats all others. */
  readonly voteFor: (candidate: ServerId) => Vote
}

export const oldDisks: Trial = {
  isPossible: ({ after: { peer }, event, id }) => {
    if (event.kind !== 'Started' || peer.role.kind !== 'Looking' || peer.incomplete !== undefined) return false
    const { committed, lastSeen } = peer.configuration
    const { quorums, version } = lastSeen
    return Zxids.equals(committed.version, version) && quorums.kind === 'Majority' && quorums.voters.includes(id)
  },
  run: (bench) => {
    const { copy, random, step } = bench
    const { configuration, currentEpoch, history } = step.after.peer
    const voters = votersOf(configuration.lastSeen.quorums)
    const last = lastZxid(history)
    for (const isOutdated of [false, true, true]) {
      const others = shuffle(random, voters).filter((id) => id !== step.id)
      const outdated = [...(isOutdated ? [step.id] : []), ...others.filter(() => isOneIn(random, 3))]
      const election: Election = {
        server: copy(step.after),
        others,
        outdated,
        isQuorum: ({ length }) => 2 * length > voters.length,
        floor: isOutdated ? Zxids.next(last) : last,
        voteFor: (leader) => ({ leader, zxid: last, peerEpoch: currentEpoch + (outdated.includes(leader) ? 2 : 1) }),
      }
      const areExcluded = election.isQuorum(voters.filter((id) => !outdated.includes(id)))
      vote(bench, election, areExcluded)
      if (isOutdated && areExcluded) join(bench, election)
    }
  },
}

/** The outdated voters vote for one of them, and so do the healthy ones. */
const vote = (
  { expect, step }: Bench,
  { floor, others, outdated, server, voteFor }: Election,
  areExcluded: boolean,
) => {
  const firstOf = (isOutdated: boolean) => others.find((id) => outdated.includes(id) === isOutdated)
  const effects = others.flatMap((from) => {
    const isOutdated = outdated.includes(from)
    const event = server.notificationFrom(from, { state: 'LOOKING', vote: voteFor(firstOf(isOutdated) ?? from) })
    return server.receive({ ...event, disk: { floor, recorded: undefined, isOutdated } })
  })
  const { role } = server.server.peer
  const isOutdated = outdated.includes(step.id)
  const actual = {
    candidate: role.kind === 'Looking' ? role.proposal.leader : 'finalVote' in role && role.finalVote.vote.leader,
    logs: hasLogged(effects, 'disk.outdated'),
    marksNotifications: tagOf(server, server.server.floors, step.id, Zxids.ZERO).isOutdated,
  }
  const best = areExcluded ? firstOf(false) : (firstOf(true) ?? firstOf(false))
  const candidate = areExcluded && isOutdated ? step.id : best
  const expected = { candidate, logs: isOutdated, marksNotifications: isOutdated }
  expect('ELEC-16', `in an election ${showValue({ others, outdated })}`, actual, expected)
}

/** The healthy voters have found a leader, but some do not serve yet. ELEC-16.6. */
const join = ({ expect, random }: Bench, { floor, isQuorum, others, outdated, server, voteFor }: Election): void => {
  const healthy = others.filter((id) => !outdated.includes(id))
  const [leader = 0] = shuffle(random, healthy)
  const serving = healthy.filter(() => !isOneIn(random, 4))
  for (const from of healthy) {
    const state = from === leader ? 'LEADING' : 'FOLLOWING'
    const disk = { floor, recorded: serving.includes(from) ? floor : undefined, isOutdated: false }
    server.receive({ ...server.notificationFrom(from, { state, vote: voteFor(leader) }), disk })
  }
  const expected = serving.includes(leader) && isQuorum(serving) ? 'Following' : 'Looking'
  expect('ELEC-16', `its role on an old disk ${showValue({ leader, serving })}`, server.server.peer.role.kind, expected)
}
