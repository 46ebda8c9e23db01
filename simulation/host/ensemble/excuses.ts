/**
 * Every exception that the checks of whole servers make, with the sentence of the documentation that allows it. A check
 * may excuse no more than that sentence does.
 */

/** A sentence, and the page that contains it. A test looks each sentence up. */
interface Quotation {
  readonly page: string
  readonly sentence: string
}

export const excuses = {
  // --- Damage that the fuzzer does not inject
  damagedMajority: {
    page: 'docs/data-directory.md',
    sentence: 'During a reconfiguration, the damaged servers must be a minority of both the old and the new voters.',
  },
  unrecordedEnd: {
    page: 'docs/data-directory.md',
    sentence:
      'After the recorded commit, the server reports a bad record only if a byte is wrong that a power cut cannot have lost.',
  },
  // The previous case, on a copy of a disk. Copies are so frequent that they would hide the other counts.
  unrecordedEndOfCopy: {
    page: 'docs/data-directory.md',
    sentence: 'Damage looks like a torn write',
  },
  repeatedImport: {
    page: 'docs/data-directory.md',
    sentence:
      'Its own directory looks the same after losing the superblock and every snapshot that the server has written.',
  },
  rolledBack: {
    page: 'docs/data-directory.md',
    sentence: 'No server can detect a disk that was rolled back',
  },
  noHistoryId: {
    page: 'docs/data-directory.md',
    sentence: 'A server that has not stored the id yet accepts the data of any ensemble.',
  },
  changedConfiguration: {
    page: 'docs/data-directory.md',
    sentence:
      'A server notices missing server lines only while it has its superblock, and cannot notice a changed address or setting.',
  },
  plannedChange: {
    page: 'docs/data-directory.md',
    sentence:
      'If the line of one voter or the lines of observers disappear, and reconfiguration is disabled, the server assumes that you removed those members on purpose.',
  },

  // --- Alarms and exits
  needsOperator: {
    page: 'docs/data-directory.md',
    sentence:
      "It does so if it finds another ensemble's data, a `myid` that names another server, a damaged zoo.cfg, or files that it may not access.",
  },
  damagedFiles: {
    page: 'docs/data-directory.md',
    sentence: 'It logs each finding as `storage.damaged`.',
  },
  divergedTree: {
    page: 'spec/clauses/state-machine.md',
    sentence: 'A replica that computes a different digest has diverged',
  },
  unsyncedCommit: {
    page: 'docs/guarantees.md',
    sentence: 'A server that has kept such a write may then refuse a leader that has lost it',
  },
  foreignData: {
    page: 'docs/log-events.md',
    sentence: 'This server and a peer have different ensemble ids, so they ignore each other.',
  },
  loneVoter: {
    page: 'spec/clauses/invariants.md',
    sentence: 'A lone voter has no peer to repair it, so it refuses to start after a loss.',
  },
  failedDisk: { page: 'docs/log-events.md', sentence: 'A disk operation failed or timed out, so the server exits.' },
  unreadableData: {
    page: 'docs/data-directory.md',
    sentence:
      'If it needs a damaged file to change its history, it exits with code 14, and repairs itself after the restart.',
  },
  unresolvedSelf: {
    page: 'docs/operate.md',
    sentence: 'A starting server exits with code 13 if its own name does not resolve for 120 s.',
  },
  slowShutdown: { page: 'docs/configuration.md', sentence: '| Graceful shutdown | 10 s | exits |' },

  // --- The content of a disk
  lostCopy: {
    page: 'docs/data-directory.md',
    sentence: 'If the data files of a minority of the voters are damaged, no acknowledged write is lost',
  },
  damagedHistory: {
    page: 'docs/operate.md',
    sentence: 'Damaged snapshots do not count toward that number, so a damaged server may keep more files.',
  },
  noPurge: { page: 'docs/operate.md', sentence: 'Both need more for the files that accumulate between two purges.' },

  // --- Lost connections
  unreadableLog: {
    page: 'spec/clauses/synchronization.md',
    sentence: 'If a file is damaged or purged during the transfer, the leader closes the connection.',
  },
} as const satisfies Readonly<Record<string, Quotation>>

export type Excuse = keyof typeof excuses
