/** Builds the message table in docs/zab-in-one-page.md from the core's message types. */
import type { ClauseId } from '../../../src/core/clause.js'
import type { LeaderMessage, LearnerMessage } from '../../../src/core/message.js'
import { markdownTable } from '../../../src/service/format.js'

interface MessageRow {
  /** The row number. Rows follow the order of the protocol. */
  readonly position: number
  /** Defaults to the packet type. */
  readonly name?: string
  /** The name in the paper, if it differs. */
  readonly paper?: string
  readonly purpose: string
  /** The writes that must be durable before the message is sent. */
  readonly after?: string
  readonly clause: ClauseId
}

/** A packet type with several meanings has one row per meaning. */
type RowsByType<Type extends string> = Readonly<Record<Type, readonly MessageRow[]>>

const learnerMessages: RowsByType<LearnerMessage['type']> = {
  FOLLOWERINFO: [
    { position: 1, paper: 'CEPOCH', purpose: 'Registers a learner and reports its `acceptedEpoch`', clause: 'DISC-1' },
  ],
  ACKEPOCH: [
    {
      position: 3,
      paper: 'ACK-E',
      purpose: 'Promises the epoch and reports `currentEpoch` and the last zxid',
      after: '`acceptedEpoch`',
      clause: 'DISC-4',
    },
  ],
  ACK: [
    {
      position: 8,
      name: 'ACK of NEWLEADER',
      paper: 'ACK-LD',
      purpose: 'Confirms that the learner has adopted the epoch',
      after: 'the history, then `currentEpoch`',
      clause: 'SYNC-2',
    },
    {
      position: 11,
      purpose: 'Acknowledges all proposals up to a zxid',
      after: 'the transaction',
      clause: 'BCAST-3',
    },
  ],
  PING: [{ position: 15, purpose: 'Responds to a PING', clause: 'BCAST-8' }],
}

const leaderMessages: RowsByType<LeaderMessage<unknown>['type']> = {
  LEADERINFO: [
    { position: 2, paper: 'NEWEPOCH', purpose: 'Offers a new epoch', after: '`acceptedEpoch`', clause: 'DISC-3' },
  ],
  DIFF: [{ position: 4, purpose: 'Precedes the transactions that the learner lacks', clause: 'SYNC-4' }],
  TRUNC: [{ position: 5, purpose: 'Truncates the log after a zxid', clause: 'SYNC-4' }],
  SNAP: [{ position: 6, purpose: 'Replaces the history with a snapshot', clause: 'SYNC-8' }],
  NEWLEADER: [
    {
      position: 7,
      purpose: 'Ends the history transfer and asks the learner to adopt the epoch',
      after: '`currentEpoch`',
      clause: 'SYNC-1',
    },
  ],
  UPTODATE: [
    {
      position: 9,
      paper: 'COMMIT-LD',
      purpose: 'Commits the initial history and lets the learner serve clients',
      clause: 'SYNC-3',
    },
  ],
  PROPOSAL: [{ position: 10, purpose: 'Proposes a transaction', clause: 'BCAST-1' }],
  COMMIT: [{ position: 12, purpose: 'Commits a proposal', clause: 'BCAST-6' }],
  INFORM: [{ position: 13, purpose: 'Sends a committed transaction to an observer', clause: 'OBS-2' }],
  PING: [{ position: 14, purpose: 'Checks that the learner is alive', clause: 'BCAST-8' }],
  COMMITANDACTIVATE: [{ position: 16, purpose: 'Commits a new configuration', clause: 'RECFG-5' }],
  INFORMANDACTIVATE: [{ position: 17, purpose: 'Carries a committed configuration to an observer', clause: 'RECFG-5' }],
}

/** Returns the Markdown table. `withReferences` fills in its empty clause links. */
export const renderMessages = (): string =>
  markdownTable(
    ['Message', 'Name in the paper', 'Recipient', 'Purpose', 'Durable before sending', 'Clause'],
    [...rowsOf(learnerMessages, 'leader'), ...rowsOf(leaderMessages, 'learner')]
      .sort((a, b) => a.position - b.position)
      .map(({ cells }) => cells),
  )

/**
 * Returns the table rows of the messages to one kind of recipient, each with its sort position. The cells are the
 * message's name, its name in the ZAB paper, the recipient, its purpose, the writes that must be durable before it is
 * sent, and a link to its clause. A later pass fills in the link's target.
 */
const rowsOf = (
  rowsByType: RowsByType<string>,
  to: string,
): readonly { readonly position: number; readonly cells: readonly string[] }[] =>
  Object.entries(rowsByType).flatMap(([type, rows]) =>
    rows.map(({ position, name = type, paper = '', purpose, after = '', clause }) => ({
      position,
      cells: [`**${name}**`, paper, to, purpose, after, `[${clause}]()`],
    })),
  )
