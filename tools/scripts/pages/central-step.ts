/**
 * Builds the picture for docs/why-zab-is-safe.md. Each panel shows a reachable state, obtained by running the abstract
 * system until a new epoch has its initial history.
 *
 * A *structure* is a state of that system. Its servers, epochs and zxids have names and numeric ids.
 */
import type { Script } from '../../../proofs/induction/script.js'
import {
  elect,
  follow,
  lead,
  play,
  promise,
  propose,
  replicate,
  synchronizeQuorum,
  store,
} from '../../../proofs/induction/script.js'
import { ORIGIN, structureOf, threeServers } from '../../../proofs/induction/finite-instances.js'
import { compileSystem } from '../../../spec/logic/perform.js'
import type { Structure } from '../../../spec/logic/structure.js'
import { holds, idOf, nameOf, valueOf } from '../../../spec/logic/structure.js'
import {
  adopted,
  commitQuorum,
  committed,
  discoveryQuorum,
  leaderOf,
  log,
  promised,
  reported,
} from '../../../spec/symbols.js'
import { zab } from '../../../spec/zab.js'
import type { Panel, Picture, Row } from './logs-svg.js'

interface Case {
  readonly heading: string
  readonly script: Script
  /** The epoch that starts last. */
  readonly epoch: string
}

const ZXID = '1:1'

export const cases: readonly [Case, Case] = [
  {
    heading: 'Case 1: C has adopted epoch 1, in which 1:1 was committed',
    epoch: 'e2',
    script: [
      ...lead('e1', 'A', 'AB'),
      promise('C', 'A', 'e1'),
      ...follow('C', 'e1'),
      ...replicate(ZXID, 'AB'),
      // When the leader A crashes, only C has logged 1:2.
      propose('1:2'),
      ...store('C', '1:2'),
      ...elect('e2', 'C', 'BC'),
    ],
  },
  {
    heading: 'Case 2: C has adopted a later epoch, which started with 1:1',
    epoch: 'e3',
    script: [
      ...lead('e1', 'A', 'AB'),
      ...replicate(ZXID, 'AB'),
      // Only B has logged 1:2. While B is down, A starts a new epoch with C.
      propose('1:2'),
      ...store('B', '1:2'),
      ...elect('e2', 'A', 'AC'),
      ...synchronizeQuorum('e2', 'AC', ZXID),
      ...elect('e3', 'C', 'BC'),
    ],
  },
]

/** Returns the picture of both cases. Throws if the abstract system rejects a scripted step. */
export const centralStep = (): Picture => ({
  title: 'Why the new leader has every committed transaction',
  description:
    'The logs of three servers in two cases. A and B acknowledge 1:1, then B and C promise a new epoch to C. ' +
    'B is highlighted because it is in both quorums. In case 1, B and C are in epoch 1, and the log of C is longer. ' +
    'In case 2, B is in epoch 1 and has the longer log. C is in epoch 2, which started with 1:1.',
  panels: cases.map(panelOf),
})

/**
 * Runs a case and returns its panel. Frames mark the quorum that acknowledged `ZXID` and the quorum that promised the
 * new epoch. The server in both is highlighted.
 */
const panelOf = ({ heading, script, epoch }: Case): Panel => {
  const compiled = compileSystem(zab)
  const structure = structureOf(compiled, threeServers)
  const { refused } = play(compiled, structure, script)
  if (refused !== undefined) throw new Error(`${refused.step.action}: ${refused.guards.map(({ name }) => name).join()}`)
  const ids = { epoch: idIn(structure, 'epoch', epoch), zxid: idIn(structure, 'transaction', ZXID) }
  const leader = nameOf(structure, 'node', valueOf(structure, leaderOf.symbol, [ids.epoch]))
  // A quorum's name lists its servers, such as `AB`.
  const ackQuorum = nameOf(structure, 'quorum', valueOf(structure, commitQuorum.symbol, [ids.zxid]))
  const promiseQuorum = nameOf(structure, 'quorum', valueOf(structure, discoveryQuorum.symbol, [ids.epoch]))
  // Epochs have names such as `e2`.
  const epochNumber = epoch.slice(1)
  return {
    heading,
    rows: threeServers.nodes.map((name) =>
      ackQuorum.includes(name) && promiseQuorum.includes(name)
        ? { ...rowOf(structure, name, ids.epoch, 'is in both quorums'), isHighlighted: true }
        : rowOf(structure, name, ids.epoch, name === leader ? `leads epoch ${epochNumber}` : ''),
    ),
    frames: [
      { ...rowRangeOf(ackQuorum), label: `a quorum has acknowledged ${ZXID}`, side: 'above' },
      {
        ...rowRangeOf(promiseQuorum),
        label: `a quorum has promised epoch ${epochNumber} to ${leader}`,
        side: 'below',
      },
    ],
  }
}

/** Returns the first and last row of a quorum. A quorum's name lists its servers in row order, such as `AB`. */
const rowRangeOf = (quorum: string): { readonly first: number; readonly last: number } => ({
  first: threeServers.nodes.indexOf(quorum.charAt(0)),
  last: threeServers.nodes.indexOf(quorum.charAt(quorum.length - 1)),
})

/**
 * Returns a server's row: its log, and the epoch and last zxid that it reported when it promised `epoch`. A server that
 * did not promise is shown as down.
 */
const rowOf = (structure: Structure, name: string, epoch: number, role: string): Row => {
  const node = idIn(structure, 'node', name)
  // `ORIGIN` stands for the empty history and is not a real transaction.
  const transactions = threeServers.transactions.flatMap((zxid, id) => (zxid === ORIGIN ? [] : [{ zxid, id }]))
  const last = transactions.findLast(({ id }) => holds(structure, reported.symbol, [node, epoch, id]))
  // The server's currentEpoch at the time of the promise: the last earlier epoch that it adopted.
  const current = threeServers.epochs.findLastIndex(
    (_, id) => id < epoch && holds(structure, adopted.symbol, [node, id]),
  )
  const hasPromised = holds(structure, promised.symbol, [node, epoch])
  return {
    name,
    role: hasPromised ? role : 'is down',
    cells: transactions
      .filter(({ id }) => holds(structure, log.symbol, [node, id]))
      .map(({ zxid, id }) => ({ text: zxid, shade: holds(structure, committed.symbol, [id]) ? 'committed' : 'open' })),
    ...(hasPromised ? { note: `epoch ${current}, last ${last?.zxid ?? 'none'}` } : {}),
  }
}

const idIn = (structure: Structure, sort: string, name: string): number => {
  const id = idOf(structure, sort, name)
  if (id === undefined) throw new Error(`unknown ${sort} ${name}`)
  return id
}
