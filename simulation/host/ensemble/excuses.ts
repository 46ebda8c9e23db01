/** Every exception that the checks of whole servers make, with the page that allows it. A check may excuse no more. */

export const excuses = {
  // --- Damage that the fuzzer does not inject
  /** During a reconfiguration, the damaged servers must be a minority of both the old and the new voters. */
  damagedMajority: 'docs/data-directory.md',
  /**
   * After the recorded commit, the server reports a bad record only if a byte is wrong that a power cut cannot have
   * lost.
   */
  unrecordedEnd: 'docs/data-directory.md',
  /** The previous case, on a copy of a disk. Copies are so frequent that they would hide the other counts. */
  unrecordedEndOfCopy: 'docs/data-directory.md',
  /** A directory looks like Apache ZooKeeper's after losing the superblock and every snapshot that the server wrote. */
  repeatedImport: 'docs/data-directory.md',
  /** A server that has not stored the id yet accepts the data of any ensemble. */
  noHistoryId: 'docs/data-directory.md',
  /** A server notices missing server lines only with its superblock, and never a changed address or setting. */
  changedConfiguration: 'docs/data-directory.md',
  /**
   * If the line of one voter or the lines of observers disappear, and reconfiguration is disabled, the server assumes
   * that you removed those members on purpose.
   */
  plannedChange: 'docs/data-directory.md',

  // --- Alarms and exits
  /**
   * A server waits for the operator if it finds another ensemble's data, a `myid` that names another server, a damaged
   * zoo.cfg, or files that it may not access.
   */
  needsOperator: 'docs/data-directory.md',
  /** A server logs each damaged file as `storage.damaged`. */
  damagedFiles: 'docs/data-directory.md',
  /** A replica that computes a different digest has diverged. */
  divergedTree: 'spec/clauses/state-machine.md',
  /** A server that has kept an unsynced commit may refuse a leader that has lost it. */
  unsyncedCommit: 'docs/guarantees.md',
  /** This server and a peer have different ensemble ids, so they ignore each other. */
  foreignData: 'docs/log-events.md',
  /** A lone voter has no peer to repair it, so it refuses to start after a loss. */
  loneVoter: 'spec/clauses/invariants.md',
  /** A disk operation failed or timed out, so the server exits. */
  failedDisk: 'docs/log-events.md',
  /** A server that needs a damaged file to change its history exits with code 14, and then repairs itself. */
  unreadableData: 'docs/data-directory.md',
  /** A starting server exits with code 13 if its own name does not resolve for 120 s. */
  unresolvedSelf: 'docs/operate.md',
  /** A server exits if its graceful shutdown exceeds the time limit. */
  slowShutdown: 'docs/configuration.md',

  // --- The content of a disk
  /** If the data files of a minority of the voters are damaged, no acknowledged write is lost. */
  lostCopy: 'docs/data-directory.md',
  /** Damaged snapshots do not count toward those to retain, so a damaged server may keep more files. */
  damagedHistory: 'docs/operate.md',
  /** Files accumulate between two purges. */
  noPurge: 'docs/operate.md',

  // --- The votes of a reverted disk. Each of these ends the run, because writes may then be lost.
  /** No reachable voter knows a floor above the end of the reverted history. */
  unknownFloor: 'docs/data-directory.md',
  /** The outdated servers leave no quorum, so all of them vote. */
  outdatedMajority: 'docs/data-directory.md',

  // --- Lost connections
  /** If a file is damaged or purged during the transfer, the leader closes the connection. */
  unreadableLog: 'spec/clauses/synchronization.md',
} as const

export type Excuse = keyof typeof excuses
