/** One-sentence descriptions of the checks. The invariant titles must match spec/clauses/invariants.md. */
import { REFINEMENT } from './counterexample.js'

const invariantTitles: Readonly<Record<string, string>> = {
  H1: 'Zxids increase within a history.',
  H2: 'A zxid identifies exactly one transaction.',
  H3: 'A history has no gaps within an epoch.',
  H4: 'Histories that share a zxid are identical up to that zxid.',
  E1: 'currentEpoch never exceeds acceptedEpoch.',
  E2: 'Epochs on disk never decrease.',
  Q1: "A quorum has durably adopted an established leader's epoch.",
  Q2: 'A transaction is durable on a quorum when it commits.',
  INTEGRITY: 'Every delivered transaction was proposed.',
  'TOTAL-ORDER': 'All servers deliver the same transactions in the same order.',
  AGREEMENT: 'Of any two servers, one delivers every transaction that the other delivers.',
  'LOCAL-PRIMARY-ORDER': "Servers deliver a leader's transactions in order and skip none.",
  'GLOBAL-PRIMARY-ORDER': 'Servers deliver earlier epochs before later epochs.',
  'PRIMARY-INTEGRITY': 'A leader starts with every delivered transaction of earlier epochs.',
  LEADERSHIP: 'Each epoch has at most one leader.',
  'COMMITTED-DURABLE': 'Committed transactions remain durable on a quorum.',
  'WRITE-LINEARIZABLE': 'Writes take effect in zxid order, between request and response.',
  LIVELOCK: 'Servers take finitely many steps before time advances.',
  LIVENESS: 'A write eventually commits after the last fault.',
  OSC: 'Each session reads a growing prefix of one global write order.',
  WIRE: 'Decoding an encoded value returns the original.',
  TOTAL: 'A server handles every event without throwing.',
  'NODE-LIFETIME': 'A TTL node or container is deleted when it is due, and not before.',
  LIMITS: 'A server enforces its configured limits.',
  CLIENT: 'A client keeps its credentials and watches across connections.',
  ACCOUNTING: 'Counters, indexes and audit entries match what they describe.',
  'LOST-WRITE': 'A server that serves has every acknowledged write.',
  'TWO-HOLDERS': 'Two connected clients never hold the same lock.',
  'NO-GUESS': 'A server refuses or waits where only the operator can decide.',
  RESTORE: 'A restored ensemble has no later write and no old session.',
  'WRONG-MEMBERS': 'A server that serves uses the configured members.',
  'NO-RECOVERY': 'Servers serve in time while a healthy majority runs.',
  ALARM: 'A server exits, or logs damage, a gap or a divergence, only after a fault that explains it.',
  IDLE: 'A server closes a connection that never identifies itself.',
  ASSERTION: 'No assertion in the code of a server fails.',
  'NO-EXIT': 'A server exits after SIGTERM.',
  'DISK-USE': 'An idle server has the snapshots and logs that it needs, and no others.',
  'HOST-1': 'A server starts with a disk that a crash could have left.',
  'HOST-2': 'A server executes all effects of a step in order, before the next step.',
  'HOST-3': 'Storage reports each write once, in order and promptly.',
  'HOST-4': 'The reported connections are the open ones.',
  'HOST-5': 'A connection delivers a prefix of what was sent.',
  'HOST-6': 'The state machine is the result of the deliveries.',
  'HOST-7': 'A search of the log finds only what the log holds.',
  RECOVERABLE: 'After a power cut at any moment, recovery finds what storage has reported as durable.',
  TIMER: 'A timer fires when it is due, unless it was cancelled.',
  NOTIFICATION: 'The last notification arrives, and no stale vote does.',
  'CLIENT-PORT': 'The client port passes on every request and response.',
}

/** Returns the requirement that a check enforces. `check` names an invariant, a clause or a refinement failure. */
export const describeCheck = (check: string, clauseTitle: (id: string) => string | undefined): string =>
  check.startsWith(REFINEMENT)
    ? 'Every step must be allowed by the protocol (spec/protocol).'
    : (invariantTitles[check] ?? clauseTitle(check) ?? 'unknown check')
