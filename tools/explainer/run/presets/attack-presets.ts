/**
 * The attacks that docs/why-zab-is-safe.md links to. Their summaries, steps and verdicts come from proofs/attacks, which
 * has many more.
 */
import { attacksWithIntactDisks } from '../../../../proofs/attacks/attacks.js'
import type { AttackPreset } from './preset.js'
import { groups } from './preset.js'

type Description = readonly [mutant: string, title: string, rule: string]

const discovery: readonly Description[] = [
  [
    'promise / not promised before',
    'A server promises one epoch to two leaders',
    'A server promises each epoch at most once.',
  ],
  [
    'a promise does not exclude lower epochs',
    'A server keeps serving the old leader',
    'After a promise, a server reads nothing more from the leader of an older epoch.',
  ],
  [
    'startEpoch / the leader has counted a quorum',
    'An epoch starts without a quorum of promises',
    'A candidate waits for ACKEPOCH from a quorum.',
  ],
  ['quorums that do not intersect', 'Two quorums have no server in common', 'Any two quorums share a server.'],
  [
    'promise / the last zxid of the log',
    'A follower hides a write from the candidate',
    'ACKEPOCH reports the true end of the log.',
  ],
  [
    'promise / the currentEpoch of the server',
    'A follower hides the epoch that it has adopted',
    'ACKEPOCH reports the last epoch that the server has adopted.',
  ],
  [
    'receiveAckEpoch / a sender with the same epoch has no later zxid',
    'Logs are compared by epoch only',
    'A candidate steps down if an ACKEPOCH has the same currentEpoch and a later zxid.',
  ],
  [
    'receiveAckEpoch / the sender has no later epoch',
    'Logs are compared by zxid only',
    'A candidate steps down if an ACKEPOCH has a later currentEpoch.',
  ],
]

const synchronization: readonly Description[] = [
  [
    'sendDiff / the history contains the last zxid',
    'A leader sends DIFF instead of TRUNC',
    'A leader sends DIFF only if its own history contains the last zxid of the follower.',
  ],
  [
    'sendTrunc / the last committed zxid up to that of the learner',
    'A leader truncates a committed write',
    'TRUNC keeps every committed write that the follower has.',
  ],
  [
    'applyTrunc / the connection is open',
    'A follower obeys a stale TRUNC',
    'A follower reads nothing from a connection that it has closed.',
  ],
  [
    'adopt / the log is durable',
    'A follower adopts an epoch without its history',
    'A follower acknowledges NEWLEADER only when its whole log is on disk.',
  ],
  [
    'deliver / UPTODATE has arrived',
    'A follower trusts a COMMIT before UPTODATE',
    'A follower delivers nothing before UPTODATE, because a quorum may not have the history yet.',
  ],
]

const broadcast: readonly Description[] = [
  [
    'propose / the zxid extends the epoch history',
    'A leader numbers its writes out of order',
    'Each proposal has a later zxid than the one before it.',
  ],
  [
    'acknowledge / the transaction is durable',
    'A follower acknowledges a write that is not on disk',
    'A follower sends ACK only when the write is on its disk.',
  ],
  [
    'receiveAck / the connection is in the forwarding set',
    'A leader counts a stale ACK',
    'When a follower reconnects, the leader stops reading its old connection.',
  ],
  [
    'commit / the leader has counted a quorum',
    'A leader commits without acknowledgements',
    'A leader commits a write only after ACK from a quorum.',
  ],
  [
    'deliver / earlier entries of the log are delivered',
    'A follower skips a write',
    'A server delivers the entries of its log in order.',
  ],
]

const presetsOf = (group: keyof typeof groups, descriptions: readonly Description[]): readonly AttackPreset[] =>
  descriptions.map(([mutant, title, rule]) => {
    const attack = attacksWithIntactDisks.find((each) => each.mutant === mutant)
    if (attack === undefined) throw new RangeError(`No attack is defined for the mutant "${mutant}".`)
    const id = `attack-${mutant.replaceAll(/[^A-Za-z0-9]+/g, '-')}`
    return { id, group: groups[group].title, title, about: `${attack.summary} The missing rule: ${rule}`, attack, rule }
  })

export const attackPresets: readonly AttackPreset[] = [
  ...presetsOf('discovery', discovery),
  ...presetsOf('synchronization', synchronization),
  ...presetsOf('broadcast', broadcast),
]
