/**
 * Coverage probes for reconfiguration.
 *
 * A *probe* is a named situation that the fuzzer should reach (probes.ts). `hit` records one occurrence.
 */
import type { Configuration, ServerId } from '../../../src/core/configuration.js'
import { isReplicated } from '../../../src/core/configuration.js'
import { committedZxid } from '../../../src/core/history.js'
import { isFenced } from '../../../src/core/leader/fence.js'
import { isVoter } from '../../../src/core/quorum.js'
import type { Peer } from '../../../src/core/peer.js'
import * as Zxids from '../../../src/core/zxid.js'
import type { Notified } from '../../../src/server/event.js'
import type { Transaction } from '../../../src/service/transaction.js'
import type { WorldStep } from '../../world/world-hooks.js'
import type { Hit } from './probes.js'

type State = Peer<Transaction>

/** Returns a listener that records the reconfiguration probes of one run. */
export const monitorReconfigurations = (hit: Hit): ((step: WorldStep) => void) => {
  /** The servers that a reconfiguration has removed, and that have not been added again. */
  const removed = new Set<ServerId>()
  return ({ event, before, after }) => {
    const [old, next] = [before.peer, after.peer]
    if (event.kind === 'Notified') onNotified(hit, event, next)
    if (next.role.kind === 'Leading' && next.role.learners.some((each) => each.isObserver && isFenced(each)))
      hit('observerFenced')
    if (old.configuration === next.configuration && old.service === next.service) return
    if (old.configuration.committed !== next.configuration.committed) onDelivery(hit, removed, old, next)
    if (event.kind === 'Received' && event.packet.type === 'TRUNC' && hasDiscardedConfiguration(old, next))
      hit('reconfigurationCut')
    // A removed server starts to follow the leader as a non-voter.
    if (next.service.kind === 'Follower' && old.service.kind !== 'Follower' && removed.has(next.self))
      hit('removedFollows')
  }
}

const onNotified = (hit: Hit, { from }: Notified, { role, incomplete, configuration: { lastSeen } }: State): void => {
  if (role.kind === 'Looking' && Zxids.isAfter(role.electorate.version, lastSeen.version)) hit('newerHint')
  if (incomplete === undefined && !isReplicated(lastSeen) && !hasMember(lastSeen, from)) hit('earlyJoiner')
}

/** Records the probes for a change of a server's committed configuration, and updates the set of `removed` servers. */
const onDelivery = (hit: Hit, removed: Set<ServerId>, before: State, after: State): void => {
  const { self } = after
  const [old, next] = [before.configuration.committed, after.configuration.committed]
  // A configuration with version 0 comes from a static file, so it does not prove that the server was ever a member.
  const wasMember = hasMember(old, self) && isReplicated(old)
  if (hasMember(next, self)) removed.delete(self)
  else if (wasMember) removed.add(self)
  // The first entry only records the founders.
  if (before.role.kind === 'Leading' && isReplicated(old)) onCommit(hit, before, after)
}

const hasMember = ({ members }: Configuration, server: ServerId): boolean => members.some(({ id }) => id === server)

const hasDiscardedConfiguration = (before: State, after: State): boolean =>
  Zxids.isBefore(after.configuration.lastSeen.version, before.configuration.lastSeen.version)

/** Records the probes for a reconfiguration that the leader has just committed. */
const onCommit = (hit: Hit, before: State, after: State): void => {
  const [old, next] = [before.configuration.committed, after.configuration.committed]
  hit('reconfigured')
  // A leader that is not yet broadcasting can only be committing its predecessor's reconfiguration.
  if (before.role.kind === 'Leading' && before.role.phase.kind !== 'Broadcasting') hit('reconfigurationFinished')
  else if (Zxids.isAfter(committedZxid(after.history), next.version)) hit('commitsAcross')
  if (!isVoter(next.quorums, after.self)) hit('leaderLeaves')
  // Each new voter is either a promoted observer or a server that has just joined.
  for (const { id, role } of next.members) {
    if (role === 'observer' || isVoter(old.quorums, id)) continue
    hit(hasMember(old, id) ? 'observerVotes' : 'joinerVotes')
  }
}
