/** Shows why the protocol needs each of its guards, or says why no counterexample does. */
import type { Attack } from './attack.js'
import { attacksOnBroadcast } from './broadcast.js'
import { attacksOnDiscovery } from './discovery.js'
import { attacksOnLostDisks } from './lost-disks.js'
import { acknowledge, commit, commitIsLost, deliver, elect, flush, join, leadAndWrite, on } from './script.js'
import { onlyLeaderLogs, rejoinAndTruncate, truncateAndWrite } from './script.js'
import { attacksOnSynchronization } from './synchronization.js'

/** Attacks on mutants that keep every guard. */
const otherAttacks: readonly Attack[] = [
  {
    mutant: 'quorums that do not intersect',
    bug: { kind: 'Quorums', quorums: ['12', '3'] },
    summary: 'Server 3 counts as a quorum on its own, so it commits without the other two.',
    violates: 'agreement',
    script: [...leadAndWrite('1:1', '12'), ...leadAndWrite('2:1', '3')],
  },
  {
    mutant: 'an observer counts in a quorum',
    bug: { kind: 'Quorums', quorums: ['12', '13', '23', '14'] },
    summary: 'The leader commits with the ACK of the observer 4. Neither of the other voters has the write.',
    violates: 'agreement',
    script: [
      ...onlyLeaderLogs,
      join(4, 1, 1),
      acknowledge('4@1', '1:1'),
      commit('1:1', '14'),
      deliver('1@1', '1:1'),
      ...leadAndWrite('2:1', '23'),
    ],
  },
  {
    mutant: 'the leader counts acknowledgements of truncated proposals',
    bug: {
      kind: 'Update',
      action: 'sendTrunc',
      symbol: 'counted',
      refusedBy: 'commit / the leader has counted a quorum',
    },
    summary: 'Server 2 acknowledges 1:1 and truncates it when it reconnects. The leader still counts the ACK.',
    violates: 'agreement',
    script: [...onlyLeaderLogs, acknowledge('2@1', '1:1'), ...rejoinAndTruncate, ...commitIsLost],
  },
  {
    mutant: 'a promise does not exclude lower epochs',
    bug: { kind: 'Update', action: 'promise', symbol: 'isOpen', refusedBy: 'append / the connection is open' },
    summary: 'Server 2 promises epoch 2 and reports an empty log, but keeps its connection to the leader of epoch 1.',
    violates: 'agreement',
    script: [
      ...onlyLeaderLogs,
      join(3, 1, 1),
      elect(2, '32'),
      on('2@1', 'append'),
      flush(2, '1:1'),
      on('2@1', 'acknowledge', { zxid: '1:1' }),
      on('2@1', 'receiveAck'),
      commit('1:1', '12'),
      deliver('1@1', '1:1'),
      ...truncateAndWrite('2:1', '32'),
    ],
  },
]

/** The attacks in which no server loses its disk. */
export const attacksWithIntactDisks: readonly Attack[] = [
  ...attacksOnDiscovery,
  ...attacksOnSynchronization,
  ...attacksOnBroadcast,
  ...otherAttacks,
]

export const attacks: readonly Attack[] = [...attacksWithIntactDisks, ...attacksOnLostDisks]

/** Guards that the proof uses, but for which no counterexample is known. The reasons are arguments, not proofs. */
export const guardsWithoutCounterexample: Readonly<Record<string, string>> = {
  'startEpoch / the lineage of the source': 'It only names a ghost value for the lemmas. No update reads that value.',
  'applyDiff / the connection is open': 'DIFF leaves the log as it is, and the next steps need an open connection.',
  'installSnap / the connection is open': 'A stale snapshot is still a prefix of the committed transactions.',
  'installSnap / SNAP has arrived': 'The step then empties the state machine, as a restart does.',
  'acknowledge / the zxid belongs to the epoch': 'The ACK of an earlier zxid covers no proposal of the epoch.',
  'deliver / the connection is open': 'A commit point stays true, and later logs agree up to that point.',
}
