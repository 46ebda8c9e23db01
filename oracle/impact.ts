/** Describes how each kind of violation can affect clients. */

const LOST_WRITE = 'An acknowledged write can be lost in a crash.'
const DIVERGENCE = 'Servers can diverge permanently, so their clients see different data.'
const TWO_LEADERS = 'One epoch can have two leaders, so acknowledged writes can be lost.'
const NEWER_WRITES_LOST = 'A server that lacks acknowledged writes can become the leader.'
const TIME_TRAVEL = 'A client can observe a write and later read an older state.'
const PHANTOM_STATE = 'A client can read a state that never existed.'
const WAITING = 'Clients can wait forever for a response.'
const STOPPED = 'A server can crash or behave unpredictably, which forces its clients to reconnect.'

/** Keyed by clause, invariant, action or message. */
const IMPACTS: Readonly<Record<string, string>> = {
  // Actions of spec/protocol and spec/zab.ts. The others make servers diverge, which is the default.
  promise: TWO_LEADERS,
  connect: NEWER_WRITES_LOST,
  startEpoch: 'The new leader can lack acknowledged writes, and its followers then discard them too.',
  adopt: LOST_WRITE,
  establish: LOST_WRITE,
  sendUpToDate: LOST_WRITE,
  acknowledge: LOST_WRITE,
  receiveAck: LOST_WRITE,
  commit: LOST_WRITE,
  crash: LOST_WRITE,
  // Messages.
  LEADERINFO: TWO_LEADERS,
  ACKEPOCH: NEWER_WRITES_LOST,
  'ACKEPOCH (already promised)': TWO_LEADERS,
  NEWLEADER: TWO_LEADERS,
  'ACK of NEWLEADER': LOST_WRITE,
  UPTODATE: LOST_WRITE,
  COMMIT: LOST_WRITE,
  // Invariants.
  E1: NEWER_WRITES_LOST,
  E2: TWO_LEADERS,
  Q1: LOST_WRITE,
  Q2: LOST_WRITE,
  INTEGRITY: 'A write can be acknowledged without taking effect.',
  'PRIMARY-INTEGRITY': NEWER_WRITES_LOST,
  LEADERSHIP: TWO_LEADERS,
  'COMMITTED-DURABLE': 'An acknowledged write can be lost.',
  'WRITE-LINEARIZABLE':
    'Writes can take effect out of real-time order, or with results that differ from their responses.',
  OSC: TIME_TRAVEL,
  LIVENESS: WAITING,
  LIVELOCK: WAITING,
  WIRE: 'A server can misinterpret a message or a log record.',
  TOTAL: STOPPED,
  // These clauses have a more specific effect than the default for their topic.
  'READ-2': 'A read after a sync can miss a write that was acknowledged before the sync.',
  'SESS-1': 'An ephemeral node, such as a lock, can outlive its session or disappear while the session is active.',
  'SESS-3': TIME_TRAVEL,
  'SESS-5': 'The requests of one client can take effect out of order.',
  'SESS-6': 'A client can miss a watch event, or read a change before it receives the watch event.',
  'FWD-2': 'A client can receive the response to a different request.',
  // Defaults for each clause topic.
  ELEC: WAITING,
  DISC: TWO_LEADERS,
  RECV: LOST_WRITE,
  QUO: LOST_WRITE,
  FWD: 'A write can take effect twice, or take effect although it was reported as failed.',
  READ: PHANTOM_STATE,
  SESS: 'A client can observe a change that never happened, or miss a change that did.',
  RECFG: TWO_LEADERS,
  LIVE: WAITING,
}

/** Returns one sentence about the effect of a violation on clients. The default effect is that servers diverge. */
export const impactOf = (property: string): string =>
  IMPACTS[property] ?? IMPACTS[property.replace(/-\d+$/, '')] ?? DIVERGENCE
