/**
 * Shows why a rule is needed. An *attack* is a scripted run of the protocol (spec/protocol) without that
 * rule. This file turns the states and the narration of proofs/attacks into one view per step.
 */
import type { Attack } from '../../../proofs/attacks/attack.js'
import { describeVerdict } from '../../../proofs/attacks/narration.js'
import type { Counterexample, Line } from '../../../proofs/attacks/run.js'
import { runAttack } from '../../../proofs/attacks/run.js'
import { endsOf } from '../../../proofs/attacks/script.js'
import { elementsOf, holdsFor } from '../../../proofs/induction/finite-instances.js'
import type { Structure } from '../../../spec/logic/structure.js'
import { isOpen, sentLeaderInfo, sentUpToDate, wasOpened } from '../../../spec/protocol/symbols.js'
import { protocol } from '../../../spec/protocol/system.js'
import * as Symbols from '../../../spec/symbols.js'
import { STEP_MS, messagesInFlight } from './attack-messages.js'
import type { Finding } from './finding.js'
import type { Cell, EntryStage, Logs } from './logs.js'
import type { Standing } from './standing.js'
import { violationsIn } from './statements.js'
import type { ServerView, View } from './view.js'

export interface PlayedAttack {
  /** The initial state, the state after each step, and the last state again for the verdict. */
  readonly views: readonly View[]
  /** The lines of the counterexample, each with the position of its first step. */
  readonly lines: readonly { readonly position: number; readonly text: string; readonly isRefused: boolean }[]
}

const violatedStatementsIn = violationsIn(protocol)

/** Without a message, these actions only model how a leader keeps its own log, or repeat the ACKEPOCH of a promise. */
const BOOKKEEPING = ['connect', 'receiveAckEpoch', 'sendDiff', 'applyDiff', 'sendUpToDate', 'acknowledge', 'receiveAck']

const shownSteps = ({ steps }: Line): Line['steps'] =>
  steps.filter(({ action, messages }) => steps.length === 1 || messages.length > 0 || !BOOKKEEPING.includes(action))

/** Runs the attack on its mutant. */
export const playAttack = (attack: Attack): PlayedAttack => {
  const counterexample = runAttack(attack)
  const { initial, refusal } = counterexample
  const steps = counterexample.lines.flatMap(shownSteps)
  const stops = [
    { text: 'All servers start with empty logs', state: initial, messages: [], action: undefined },
    ...steps,
    { text: 'The deliveries are checked', state: steps.at(-1)?.state ?? initial, messages: [], action: undefined },
  ]
  const lines = counterexample.lines.map(({ text, steps: own }, at) => ({
    position: stops.findIndex((stop) => own.some((step) => step === stop)),
    text,
    isRefused: at === refusal?.at,
  }))
  const findings = findingsOf(counterexample, lines.find(({ isRefused }) => isRefused)?.position ?? 0, stops.length - 1)
  const messagesAt = messagesInFlight(stops)
  const views = stops.map(({ text: title, state, action }, position): View => {
    const atMs = position * STEP_MS
    const clauses = protocol.actions.find(({ name }) => name === action)?.clauses ?? []
    return {
      atMs,
      title,
      steps: [{ title, outcome: [], clauses, premises: [] }],
      servers: elementsOf(state, 'node').map((server) => serverOf(state, server)),
      logs: logsOf(state),
      messages: messagesAt(position),
      broken: violatedStatementsIn(state),
      isAbstractChecked: true,
      findings: findings.filter((finding) => finding.atMs <= atMs),
      // The system has no clients or partitions.
      ...{ abstract: [], clients: [], writes: [], cuts: [] },
    }
  })
  return { views, lines }
}

/** Returns the violated axiom, the refused step and the violated property, each with the time at which it appears. */
const findingsOf = (
  { axiom, refusal, violation }: Counterexample,
  refused: number,
  last: number,
): readonly Finding[] => {
  const at = (position: number, kind: Finding['kind'], clause: string, what: string): readonly Finding[] => [
    { kind, clause, what, atMs: position * STEP_MS },
  ]
  return [
    ...(axiom === undefined ? [] : at(0, 'axiom', axiom.statement.name, axiom.statement.why)),
    ...(refusal === undefined ? [] : at(refused, 'step', refusal.guards.join('; '), 'this guard does not hold')),
    ...(violation === undefined ? [] : at(last, 'property', violation.statement.name, describeVerdict(violation))),
  ]
}

const ROLES = { looking: 'looking', candidate: 'leading', leader: 'leading', 'stale-leader': 'leading' } as const

const serverOf = (state: Structure, server: string): ServerView => {
  const promised = lastEpochIn(state, Symbols.promised, server)
  const leader = elementsOf(state, 'node').find((node) => holdsFor(state, Symbols.promisedTo, server, promised, node))
  const standing = standingOf(state, server, promised, leader)
  return {
    id: Number(server),
    name: server,
    role: standing === 'joining' || standing === 'follower' ? 'following' : ROLES[standing],
    standing,
    phase: `epoch ${promised}`,
    leader,
    promised: Number(promised),
    adopted: Number(lastEpochIn(state, Symbols.adopted, server)),
    // The system has no pauses, timers or elections.
    ...{ isFrozen: false, timeout: undefined, vote: undefined, receivedVotes: [], round: '' },
  }
}

const lastEpochIn = (state: Structure, relation: typeof Symbols.promised, server: string): string =>
  elementsOf(state, 'epoch').findLast((epoch) => holdsFor(state, relation, server, epoch)) ?? '0'

/** The system has no roles. They follow from the last epoch that the server has promised, and from its connections. */
const standingOf = (
  state: Structure,
  server: string,
  epoch: string,
  leader: string | undefined,
): Exclude<Standing, 'down' | 'observer'> => {
  const connections = elementsOf(state, 'connection')
    .filter((each) => endsOf(each).server === server && endsOf(each).epoch === epoch)
    // A candidacy counts as opened, but it is never open.
    .filter((each) => holdsFor(state, wasOpened, each) && !holdsFor(state, sentLeaderInfo, each))
  const open = connections.find((each) => holdsFor(state, isOpen, each))
  const hasRestarted = connections.length > 0 && open === undefined
  if (leader === undefined || hasRestarted) return 'looking'
  if (leader !== server) return open !== undefined && holdsFor(state, sentUpToDate, open) ? 'follower' : 'joining'
  if (open === undefined || !holdsFor(state, Symbols.established, epoch)) return 'candidate'
  // The name of a quorum lists its servers.
  const hasQuorum = elementsOf(state, 'quorum').some((quorum) =>
    [...quorum].every((member) => Number(lastEpochIn(state, Symbols.promised, member)) <= Number(epoch)),
  )
  return hasQuorum ? 'leader' : 'stale-leader'
}

/** Builds the log table: one row per server, and one column per transaction that any log holds. */
const logsOf = (state: Structure): Logs => {
  // The first zxid, 0:0, stands for the empty history.
  const zxids = elementsOf(state, 'transaction').slice(1)
  const stageOf = (server: string, zxid: string): EntryStage => {
    if (holdsFor(state, Symbols.delivered, server, zxid)) return 'delivered'
    return holdsFor(state, Symbols.durable, server, zxid) ? 'durable' : 'written'
  }
  const cellsOf = (server: string): readonly Cell[] =>
    zxids
      .filter((zxid) => holdsFor(state, Symbols.log, server, zxid))
      .map((zxid) => ({
        zxid,
        stage: stageOf(server, zxid),
        isCommitted: holdsFor(state, Symbols.committed, zxid),
        what: '',
      }))
  const rows = new Map(
    elementsOf(state, 'node').map((server) => [
      Number(server),
      new Map(cellsOf(server).map((cell) => [cell.zxid, cell])),
    ]),
  )
  return { columns: zxids.filter((zxid) => [...rows.values()].some((row) => row.has(zxid))), hidden: 0, rows }
}
