/** Builds the message table in docs/zab-in-one-page.md from the core's message types. */
import type { ClauseId } from '../../../src/core/clause.js'
import type { LeaderMessage, LearnerMessage } from '../../../src/core/message.js'
import { markdownTable } from '../../../src/text/tables.js'

interface MessageRow {
  /** The name in the paper, if it differs. */
  readonly paper?: string
  readonly purpose: string
  /** The writes that must be durable before the message is sent. */
  readonly after?: string
  readonly clause: ClauseId
}

/** A message and its recipient. ACK has two meanings, so it has two rows. */
type RowName =
  `${LearnerMessage['type'] | 'ACK of NEWLEADER'} to leader` | `${LeaderMessage<unknown>['type']} to learner`

/** The rows follow the order of the protocol. */
const ROWS: Readonly<Record<RowName, MessageRow>> = {
  'FOLLOWERINFO to leader': {
    paper: 'CEPOCH',
    purpose: 'Registers a learner and reports its `acceptedEpoch`',
    clause: 'DISC-1',
  },
  'LEADERINFO to learner': {
    paper: 'NEWEPOCH',
    purpose: 'Offers a new epoch',
    after: '`acceptedEpoch`',
    clause: 'DISC-3',
  },
  'ACKEPOCH to leader': {
    paper: 'ACK-E',
    purpose: 'Promises the epoch and reports `currentEpoch` and the last zxid',
    after: '`acceptedEpoch`',
    clause: 'DISC-4',
  },
  'DIFF to learner': { purpose: 'Precedes the transactions that the learner lacks', clause: 'SYNC-4' },
  'TRUNC to learner': { purpose: 'Truncates the log after a zxid', clause: 'SYNC-4' },
  'SNAP to learner': { purpose: 'Replaces the history with a snapshot', clause: 'SYNC-8' },
  'NEWLEADER to learner': {
    purpose: 'Ends the history transfer and asks the learner to adopt the epoch',
    after: '`currentEpoch`',
    clause: 'SYNC-1',
  },
  'ACK of NEWLEADER to leader': {
    paper: 'ACK-LD',
    purpose: 'Confirms that the learner has adopted the epoch',
    after: 'the history, then `currentEpoch`',
    clause: 'SYNC-2',
  },
  'UPTODATE to learner': {
    paper: 'COMMIT-LD',
    purpose: 'Commits the initial history and lets the learner serve clients',
    clause: 'SYNC-3',
  },
  'PROPOSAL to learner': { purpose: 'Proposes a transaction', clause: 'BCAST-1' },
  'ACK to leader': { purpose: 'Acknowledges all proposals up to a zxid', after: 'the transaction', clause: 'BCAST-3' },
  'COMMIT to learner': { purpose: 'Commits a proposal', clause: 'BCAST-6' },
  'INFORM to learner': { purpose: 'Sends a committed transaction to an observer', clause: 'OBS-2' },
  'PING to learner': { purpose: 'Checks that the learner is alive', clause: 'BCAST-8' },
  'PING to leader': { purpose: 'Responds to a PING', clause: 'BCAST-8' },
  'COMMITANDACTIVATE to learner': { purpose: 'Commits a new configuration', clause: 'RECFG-5' },
  'INFORMANDACTIVATE to learner': { purpose: 'Carries a committed configuration to an observer', clause: 'RECFG-5' },
}

/** Returns the Markdown table. `withReferences` fills in its empty clause links. */
export const renderMessages = (): string =>
  markdownTable(
    ['Message', 'Name in the paper', 'Recipient', 'Purpose', 'Durable before sending', 'Clause'],
    Object.entries(ROWS).map(([row, { paper = '', purpose, after = '', clause }]) => {
      const [name, recipient = ''] = row.split(' to ')
      return [`**${name}**`, paper, recipient, purpose, after, `[${clause}]()`]
    }),
  )
