/**
 * Builds scripts for the protocol (spec/protocol).
 *
 * A quorum lists its servers with the leader first, as in `21`. The connection `2@1` joins server 2 to the leader of
 * epoch 1, and `2@1'` is a second connection between the same two. `2@1*` is the candidacy of server 2 for epoch 1.
 */
import { EMPTY } from '../induction/finite-instances.js'
import type { ScriptStep } from '../induction/script.js'

/** Routine steps that one line of a counterexample tells. */
interface Stretch {
  readonly kind: 'Stretch'
  readonly steps: readonly ScriptStep[]
  readonly text: string
}

/** One line of a counterexample. */
export type Passage = { readonly kind: 'Step'; readonly steps: readonly [ScriptStep] } | Stretch

export type Script = readonly Passage[]

export type Mode = 'Diff' | 'Trunc' | 'Snap'

/** Returns the learner and the epoch of a connection. */
export const endsOf = (connection: string): { readonly server: string; readonly epoch: string } => ({
  server: connection.charAt(0),
  epoch: connection.charAt(2),
})

/** Returns the connections and the candidacies that the steps use. */
export const connectionsIn = (steps: readonly ScriptStep[]): readonly string[] => [
  ...new Set(steps.flatMap(({ of }) => of['connection'] ?? of['candidacy'] ?? [])),
]

/** Returns "server 1", "servers 1 and 2" or "servers 1, 2 and 3". */
export const showServers = (servers: string): string =>
  servers.length === 1 ? `server ${servers}` : `servers ${[...servers.slice(0, -1)].join(', ')} and ${servers.at(-1)}`

const epochIn = (zxid: string): number => Number.parseInt(zxid)
const sorted = (quorum: string): string => [...quorum].sort().join('')
const leaderIn = (quorum: string): number => Number(quorum.charAt(0))
const followersIn = (quorum: string): readonly number[] => [...quorum.slice(1)].map(Number)
const candidacyOf = (leader: number, epoch: number): string => `${leader}@${epoch}*`
const connectionsOf = (quorum: string, epoch: number): readonly string[] =>
  [...quorum].map((server) => `${server}@${epoch}`)

// --- single steps. The runner fills in omitted arguments.

type Arguments = ScriptStep['of']

const step = (action: string, of: Arguments): Passage => ({ kind: 'Step', steps: [{ action, of }] })

/** Returns a step that either end takes on the connection. */
export const on = (connection: string, action: string, of: Arguments = {}): Passage =>
  step(action, { connection, ...of })

export const promise = (server: number, leader: number, epoch: number, of: Arguments = {}): Passage =>
  step('promise', { server: `${server}`, candidacy: candidacyOf(leader, epoch), ...of })

/** The prospective leader counts the promise of the server. */
export const count = (server: number, leader: number, epoch: number, of: Arguments = {}): Passage =>
  step('receiveAckEpoch', { server: `${server}`, candidacy: candidacyOf(leader, epoch), ...of })

export const startEpoch = (epoch: number, quorum: string): Passage =>
  step('startEpoch', { candidacy: candidacyOf(leaderIn(quorum), epoch), quorum: sorted(quorum) })

export const flush = (server: number, point: string): Passage => step('flush', { server: `${server}`, point })

export const establish = (epoch: number, quorum: string): Passage =>
  step('establish', { epoch: `${epoch}`, quorum: sorted(quorum) })

export const propose = (zxid: string, epoch = epochIn(zxid)): Passage => step('propose', { epoch: `${epoch}`, zxid })

export const commit = (zxid: string, quorum: string): Passage => step('commit', { zxid, quorum: sorted(quorum) })

/** The learner delivers `zxid` because it takes `point` to be committed. */
export const deliver = (connection: string, zxid: string, point = zxid): Passage =>
  on(connection, 'deliver', { zxid, point })

/** The server restarts with an empty state machine, and with its log up to `point`. */
export const crash = (server: number, point = EMPTY): Passage =>
  step('crash', { server: `${server}`, point, snapshot: EMPTY })

export const loseDisk = (server: number): Passage => step('loseDisk', { server: `${server}` })

// --- routine stretches

/** Tells several passages in one line. */
export const fold = (text: string, ...passages: Script): Stretch => ({
  kind: 'Stretch',
  text,
  steps: passages.flatMap(({ steps }) => steps),
})

const learner = (connection: string): string => `Server ${endsOf(connection).server}`
const withFollowers = (quorum: string): string =>
  quorum.length === 1 ? 'alone' : `with ${showServers(quorum.slice(1))}`
const withHistory = (zxid: string | undefined): string =>
  zxid === undefined ? 'an empty history' : `the history ${zxid}`

/** The prospective leader makes and counts its own promise. Its log is empty or ends with `zxid`. */
export const offer = (leader: number, epoch: number, zxid = EMPTY): Passage =>
  fold(
    `Server ${leader} sends LEADERINFO for epoch ${epoch}`,
    promise(leader, leader, epoch, { last: zxid }),
    count(leader, leader, epoch),
  )

export const promises = (epoch: number, quorum: string, zxid?: string): Passage =>
  fold(
    `Server ${quorum.charAt(0)} sends LEADERINFO for epoch ${epoch}, and ${showServers(quorum.slice(1))} promises it`,
    offer(leaderIn(quorum), epoch, zxid),
    ...followersIn(quorum).map((server) => promise(server, leaderIn(quorum), epoch)),
  )

/** The leader counts the promises of its followers, and starts the epoch. Its log is empty or holds only `zxid`. */
export const countAndStart = (epoch: number, quorum: string, zxid?: string): Stretch =>
  fold(
    `Server ${quorum.charAt(0)} starts epoch ${epoch} with ${withHistory(zxid)}, after ACKEPOCH from ${showServers(quorum.slice(1))}`,
    ...followersIn(quorum).map((server) => count(server, leaderIn(quorum), epoch)),
    startEpoch(epoch, quorum),
  )

/** Discovery. The leader's log is empty or holds only `zxid`. */
export const elect = (epoch: number, quorum: string, zxid?: string): Passage => {
  const start = countAndStart(epoch, quorum, zxid)
  return fold(start.text, promises(epoch, quorum, zxid), start)
}

export const store = (connection: string, zxid: string): Passage =>
  fold(
    `${learner(connection)} logs ${zxid} and syncs it to disk`,
    on(connection, 'append', { zxid }),
    flush(Number(endsOf(connection).server), zxid),
  )

/** The learner connects and applies the leader's answer, but does not read the proposals that follow. */
export const receive = (connection: string, mode: Mode): Passage =>
  fold(
    `${learner(connection)} applies the ${mode.toUpperCase()} with which the leader of epoch ${endsOf(connection).epoch} answers its ACKEPOCH`,
    on(connection, 'connect'),
    on(connection, `send${mode}`),
    on(connection, `apply${mode}`),
  )

/** Synchronization by a DIFF that is empty or holds only `zxid`. */
export const synchronize = (connection: string, zxid?: string): Passage =>
  fold(
    `${learner(connection)} receives ${zxid === undefined ? 'an empty DIFF' : `DIFF with ${zxid}`} and acknowledges NEWLEADER of epoch ${endsOf(connection).epoch}`,
    receive(connection, 'Diff'),
    ...(zxid === undefined ? [] : [store(connection, zxid)]),
    on(connection, 'adopt'),
  )

/** The leader's synchronization with itself. `missing` is an entry of its initial history that its log lacks. */
export const adoptOwn = (leader: number, epoch: number, missing?: string): Passage =>
  fold(`Server ${leader} sets its currentEpoch to ${epoch}`, synchronize(`${leader}@${epoch}`, missing))

/** The leader finishes its own synchronization. Its followers have acknowledged NEWLEADER. */
export const finish = (epoch: number, quorum: string, missing?: string): Passage =>
  fold(
    `Server ${quorum.charAt(0)} establishes epoch ${epoch} ${withFollowers(quorum)} and sends UPTODATE`,
    adoptOwn(leaderIn(quorum), epoch, missing),
    establish(epoch, quorum),
    ...connectionsOf(quorum, epoch).map((connection) => on(connection, 'sendUpToDate')),
  )

/** Discovery and synchronization. All logs are empty, except that the leader's may hold `zxid`. */
export const lead = (epoch: number, quorum: string, zxid?: string): Passage =>
  fold(
    `Server ${quorum.charAt(0)} becomes the established leader of epoch ${epoch}, ${withFollowers(quorum)}` +
      (epoch === 1 ? '' : `, from ${withHistory(zxid)}`),
    elect(epoch, quorum, zxid),
    ...connectionsOf(quorum.slice(1), epoch).map((connection) => synchronize(connection, zxid)),
    finish(epoch, quorum),
  )

/** A server with an empty log joins a leader that has committed nothing. */
export const join = (server: number, leader: number, epoch: number): Passage =>
  fold(
    `Server ${server} follows server ${leader} in epoch ${epoch}`,
    promise(server, leader, epoch),
    synchronize(`${server}@${epoch}`),
    on(`${server}@${epoch}`, 'sendUpToDate'),
  )

export const acknowledge = (connection: string, zxid: string): Passage =>
  fold(
    `${learner(connection)} logs ${zxid} and syncs it to disk, and the leader counts its ACK`,
    store(connection, zxid),
    on(connection, 'acknowledge', { zxid }),
    on(connection, 'receiveAck', { zxid }),
  )

/** The leader proposes `zxid`, and the quorum acknowledges it. The leader commits it. */
export const replicate = (zxid: string, quorum: string): Passage =>
  fold(
    `Server ${quorum.charAt(0)} proposes ${zxid} and commits it, with ACK from ${showServers(sorted(quorum))}`,
    propose(zxid),
    ...connectionsOf(quorum, epochIn(zxid)).map((connection) => acknowledge(connection, zxid)),
    commit(zxid, quorum),
  )

/** The leader commits and delivers `zxid`. */
export const write = (zxid: string, quorum: string): Script => [
  replicate(zxid, quorum),
  deliver(`${quorum.charAt(0)}@${epochIn(zxid)}`, zxid),
]

/** A quorum with empty logs establishes the epoch of `zxid`, whose leader then commits and delivers `zxid`. */
export const leadAndWrite = (zxid: string, quorum: string): Script => [
  lead(epochIn(zxid), quorum),
  ...write(zxid, quorum),
]

/** The epoch of `zxid` has started with an empty history. Its follower loses 1:1, and its leader delivers `zxid`. */
export const truncateAndWrite = (zxid: string, quorum: string): Script => {
  const connection = `${quorum.charAt(1)}@${epochIn(zxid)}`
  return [
    fold(
      `${learner(connection)} receives TRUNC to 0:0, loses 1:1 and acknowledges NEWLEADER of epoch ${epochIn(zxid)}`,
      receive(connection, 'Trunc'),
      on(connection, 'adopt'),
    ),
    finish(epochIn(zxid), quorum),
    ...write(zxid, quorum),
  ]
}

// --- fragments that several attacks share

/** Server 1 leads epoch 1 with server 2. Only server 1 has logged the proposal 1:1. */
export const onlyLeaderLogs: Script = [
  lead(1, '12'),
  fold('Server 1 proposes 1:1 and syncs it to its own disk', propose('1:1'), acknowledge('1@1', '1:1')),
]

/** Server 1 leads epoch 1 with server 2. No server has logged the proposal 1:1. */
export const noServerLogs: Script = [lead(1, '12'), fold('Server 1 proposes 1:1, but does not log it', propose('1:1'))]

/** Server 2 reconnects to server 1 and truncates the outstanding proposal 1:1. */
export const rejoinAndTruncate: Script = [on("2@1'", 'connect'), on("2@1'", 'sendTrunc'), on("2@1'", 'applyTrunc')]

/** Server 2 truncates 1:1 while its ACK is still in flight. */
export const ackInFlight: Script = [
  ...onlyLeaderLogs,
  store('2@1', '1:1'),
  on('2@1', 'acknowledge', { zxid: '1:1' }),
  ...rejoinAndTruncate,
]

/** Server 1 commits and delivers 1:1, but servers 2 and 3 continue without it. */
export const commitIsLost: Script = [commit('1:1', '12'), deliver('1@1', '1:1'), ...leadAndWrite('2:1', '23')]

/** Server 2 has 1:1 on disk from epoch 3, which it has not adopted. Server 3 has adopted epoch 2 without 1:1. */
export const epochsAlternate: Script = [
  join(3, 1, 1),
  elect(2, '32'),
  adoptOwn(3, 2),
  elect(3, '12', '1:1'),
  fold('Server 2 receives DIFF with 1:1 and syncs it to disk', receive('2@3', 'Diff'), store('2@3', '1:1')),
]
