/** Trials of a learner whose tree does not match the digest of a commit. SM-5. */
import * as Zxids from '../../../src/core/zxid.js'
import type { Server } from '../../../src/server/state.js'
import { showValue } from '../../world/differences.js'
import { pick } from '../../world/random.js'
import type { WorldStep } from '../../world/world-hooks.js'
import type { Trial } from './trial.js'
import { isOneIn } from './trial.js'
import { hasEffect, hasLogged } from '../effects.js'

/** Returns whether a serving learner has applied one transaction of its leader, in a tree with only ASCII paths. */
const hasAppliedOne = ({ after, before }: WorldStep): boolean =>
  'leader' in before.service &&
  after.service === before.service &&
  after.database.tree.digest !== before.database.tree.digest &&
  after.lastProcessed.epoch === before.service.epoch &&
  Zxids.equals(after.lastProcessed, Zxids.next(before.lastProcessed)) &&
  before.database.tree.nonAscii.count + after.database.tree.nonAscii.count === 0

const withTree = (server: Server, change: Partial<Server['database']['tree']>): Server => ({
  ...server,
  database: { ...server.database, tree: { ...server.database.tree, ...change } },
})

/**
 * A learner with a wrong tree suspects its history. If its leader may run Apache ZooKeeper, it only warns, unless the
 * tree comes from its own recovery.
 */
export const wrongTree: Trial = {
  isPossible: hasAppliedOne,
  run: ({ copy, expect, random, step: { after, before, event } }) => {
    const basis = pick(random, ['Recovered', 'Confirmed', 'Tolerated'] as const)
    const apache = before.peer.configuration.lastSeen.members.map(({ id }) => id).filter(() => isOneIn(random, 2))
    const learner = copy({
      ...withTree(before, { digest: before.database.tree.digest + 1n }),
      trust: { ...before.trust, basis },
      knownPeers: { ...before.knownPeers, otherImplementations: apache },
    })
    const effects = learner.receive(event)
    const isSuspect = basis === 'Recovered' || !('leader' in before.service && apache.includes(before.service.leader))
    const subject = `with a wrong tree ${showValue({ basis, apache })}`
    expect('SM-5', `whether it first suspects its history ${subject}`, effects[0]?.kind === 'Suspect', isSuspect)
    if (isSuspect) return
    const actual = {
      divergedAt: learner.server.trust.divergedAt,
      warns: hasLogged(effects, 'data.differs'),
      records: hasEffect(effects, 'RecordDifference'),
    }
    expect('SM-5', subject, actual, { divergedAt: after.lastProcessed, warns: true, records: true })
  },
}

/**
 * The leader's digest of one non-ASCII path differs. A charset explains that only under a leader that sends no grants, and
 * only if the difference has stayed the same.
 */
export const otherCharset: Trial = {
  isPossible: hasAppliedOne,
  run: ({ copy, expect, random, step: { before, event } }) => {
    const { digest, nonAscii } = before.database.tree
    const hasGrant = isOneIn(random, 3)
    const drift = pick(random, [undefined, 0n, 1n])
    const learner = copy({
      ...withTree(before, { digest: digest + 2n, nonAscii: { ...nonAscii, count: 1, inUtf8: 5n, inAscii: 7n } }),
      lease: { ...before.lease, hasGrant },
      learnership: { ...before.learnership, leaderDigest: drift === undefined ? undefined : digest + drift },
    })
    learner.receive(event)
    const subject = `whether it notices another digest ${showValue({ hasGrant, drift: drift?.toString() })}`
    expect('SM-5', subject, learner.server.trust.divergedAt !== undefined, hasGrant || drift === 1n)
  },
}
