/**
 * Maps the servers, quorums, epochs and zxids of a run to their indices in a specification's model. The model calls
 * each of these values an *element*, and calls a server a *node*. Epochs, transactions and the quorums of later
 * configurations (RECFG-3) are added on first use.
 *
 * A `Structure` holds the model's state. `onGrowth` receives each added element and its initial facts, so that the
 * invariant can be checked for them.
 */
import type { ServerId } from '../../src/core/configuration.js'
import type { QuorumSystem } from '../../src/core/quorum.js'
import type { Epoch, Zxid } from '../../src/core/zxid.js'
import * as Zxids from '../../src/core/zxid.js'
import { compileSystem } from '../../spec/logic/perform.js'
import {
  assign,
  forEachTuple,
  grow,
  holds,
  applyChange,
  makeStructure,
  offsetOf,
  setRelation,
  sizeOf,
} from '../../spec/logic/structure.js'
import type { Change, Structure } from '../../spec/logic/structure.js'
import type { RelationSymbol } from '../../spec/logic/formula.js'
import type { System } from '../../spec/logic/system.js'
import { epochOn, learnerOf } from '../../spec/protocol/symbols.js'
import * as Symbols from '../../spec/symbols.js'
import { zab } from '../../spec/zab.js'
import type { QuorumElement, QuorumsOf } from './quorums.js'
import { initialQuorums, makeQuorumsOf } from './quorums.js'

export interface Universe {
  readonly structure: Structure
  /** The quorum system of the initial voters, and its quorums. */
  readonly quorumSystem: QuorumSystem
  readonly quorums: readonly QuorumElement[]
  /** Looks up quorums, and adds any quorum or member that the model does not have yet. */
  readonly quorumsOf: QuorumsOf
  /** Returns the server's node, or undefined if the server is unknown. */
  readonly nodeOf: (server: ServerId) => number | undefined
  /** Adds a node for an unknown server. The node is in the initial state and in no quorum. */
  readonly admit: (server: ServerId) => void
  /** Returns the epoch's index, or undefined if it is out of range. Adds the epoch and all lower ones if needed. */
  readonly epochOf: (epoch: Epoch) => number | undefined
  /** Converts an index back to an epoch number. Index 0 stands for all epochs before the run, and gives 0. */
  readonly numberOf: (epoch: number) => Epoch
  /** Returns the zxid's index, or undefined if the zxid was never proposed. */
  readonly transactionOf: (zxid: Zxid) => number | undefined
  /** Adds a zxid to the model and returns its index. */
  readonly propose: (zxid: Zxid) => number
  readonly zxidOf: (transaction: number) => Zxid
  /** Returns an unused connection from a node to the leader of an epoch. Only spec/protocol has connections. */
  readonly connect: (node: number, epoch: number) => number
  /** Returns the elements added since the last call, and their initial facts, so that the monitor can check them. */
  readonly takeGrowth: () => readonly Change[]
}

/** No correct run needs this many epochs, so a higher epoch indicates a bug. */
const MAX_EPOCHS = 10_000

/** Creates the universe for a run of `specification`. `origin` is the last zxid before the run starts. */
export const makeUniverse = (
  servers: readonly ServerId[],
  system: QuorumSystem,
  maximumEpoch: Epoch = MAX_EPOCHS,
  origin: Zxid = Zxids.ZERO,
  specification: System = zab,
): Universe => {
  const quorums = initialQuorums(system).map((members, id): QuorumElement => ({ id, members }))
  const structure = makeStructure(specification, {
    node: servers.map(String),
    quorum: quorums.map(({ members }) => members.join('+')),
    epoch: ['0'],
    transaction: [Zxids.show(origin)],
  })
  const growth: Change[] = []
  const onGrowth = (change: Change): void => {
    growth.push(change)
  }
  // Epoch 0 and transaction 0 stand for everything before the run.
  assign(structure, Symbols.genesis.symbol, [], 0)
  assign(structure, Symbols.origin.symbol, [], 0)
  const nodes = new NodeTable(structure, servers, quorums, onGrowth)
  const history = new HistoryTable(structure, maximumEpoch, origin, onGrowth)
  return {
    structure,
    quorumSystem: system,
    quorums,
    quorumsOf: makeQuorumsOf(quorums, (members) => nodes.addQuorum(members)),
    nodeOf: (server) => nodes.nodeOf(server),
    admit: (server) => void nodes.admit(server),
    epochOf: (epoch) => history.epochOf(epoch),
    numberOf: (epoch) => history.numberOf(epoch),
    transactionOf: (zxid) => history.transactionOf(zxid),
    propose: (zxid) => history.propose(zxid),
    zxidOf: (transaction) => history.zxidOf(transaction),
    connect: (node, epoch) => addConnection(structure, node, epoch, onGrowth),
    takeGrowth: () => growth.splice(0),
  }
}

type OnGrowth = (change: Change) => void

/** Maps servers to nodes. */
class NodeTable {
  private readonly nodes: Map<ServerId, number>

  /** Gives each server the node at its index in `servers`, and records the members of each quorum in `structure`. */
  constructor(
    private readonly structure: Structure,
    servers: readonly ServerId[],
    quorums: readonly QuorumElement[],
    private readonly onGrowth: OnGrowth,
  ) {
    this.nodes = new Map(servers.map((server, id) => [server, id]))
    for (const { id, members } of quorums) this.setMembers(id, this.admitAll(members))
  }

  nodeOf(server: ServerId): number | undefined {
    return this.nodes.get(server)
  }

  /** Returns the server's node, and adds it on first use. */
  admit(server: ServerId): number {
    const known = this.nodes.get(server)
    if (known !== undefined) return known
    const id = addNode(this.structure, String(server), this.onGrowth)
    this.nodes.set(server, id)
    return id
  }

  /** Adds a quorum of a later configuration to the model, announces the new element, and returns its id. */
  addQuorum(members: readonly ServerId[]): number {
    const nodes = this.admitAll(members)
    const id = grow(this.structure, 'quorum', members.join('+'))
    this.setMembers(id, nodes)
    this.onGrowth({ kind: 'Element', sort: 'quorum', id })
    return id
  }

  private admitAll(servers: readonly ServerId[]): readonly number[] {
    return servers.map((server) => this.admit(server))
  }

  private setMembers(quorum: number, nodes: readonly number[]): void {
    for (const node of nodes) setRelation(this.structure, Symbols.member.symbol, [node, quorum], true)
  }
}

/** Adds a node in the initial state and returns its id. */
const addNode = (structure: Structure, name: string, onGrowth: OnGrowth): number => {
  const id = grow(structure, 'node', name)
  onGrowth({ kind: 'Element', sort: 'node', id })
  for (const { symbol, ids } of initialNodeFacts) {
    const change: Change = { kind: 'Relation', symbol, ids: [id, ...ids], value: 1 }
    applyChange(structure, change)
    onGrowth(change)
  }
  return id
}

/** Adds a connection on which no message has been sent, and returns its id. */
const addConnection = (structure: Structure, node: number, epoch: number, onGrowth: OnGrowth): number => {
  const id = grow(structure, 'connection', `c${sizeOf(structure, 'connection') + 1}`)
  assign(structure, learnerOf.symbol, [id], node)
  assign(structure, epochOn.symbol, [id], epoch)
  onGrowth({ kind: 'Element', sort: 'connection', id })
  return id
}

/** Maps epochs and zxids to their indices in the model. Index 0 stands for everything before the run. */
class HistoryTable {
  private readonly transactions = new Map<string, number>()
  private readonly zxids: Zxid[] = []
  private epochCount = 1

  /** Starts with only epoch 0 and transaction 0. Both zxid 0:0 and `origin` map to that transaction. */
  constructor(
    private readonly structure: Structure,
    private readonly maximumEpoch: Epoch,
    private readonly origin: Zxid,
    private readonly onGrowth: OnGrowth,
  ) {
    // The order of epochs is reflexive: 0 ≤ 0.
    setRelation(structure, Symbols.epochAtMost.symbol, [0, 0], true)
    this.transactions.set(Zxids.show(Zxids.ZERO), 0)
    this.register(0, origin)
  }

  /** Returns the epoch's index, or undefined if it is out of range. Adds the epoch and all lower ones if needed. */
  epochOf(epoch: Epoch): number | undefined {
    const index = this.indexOf(epoch)
    if (epoch < 0 || index > this.maximumEpoch) return undefined
    this.addEpochsUpTo(index)
    return index
  }

  numberOf(index: number): Epoch {
    return index === 0 ? 0 : index + this.origin.epoch
  }

  transactionOf(zxid: Zxid): number | undefined {
    return this.transactions.get(Zxids.show(zxid))
  }

  zxidOf(transaction: number): Zxid {
    return this.zxids[transaction] ?? this.origin
  }

  /** Adds a zxid and its epoch to the model, and returns the zxid's index. */
  propose(zxid: Zxid): number {
    this.addEpochsUpTo(Math.min(this.indexOf(zxid.epoch), this.maximumEpoch))
    const id = grow(this.structure, 'transaction', Zxids.show(zxid))
    this.register(id, zxid)
    this.onGrowth({ kind: 'Element', sort: 'transaction', id })
    this.omit(id)
    return id
  }

  /** Records that every epoch that has started so far did so without the new transaction. */
  private omit(transaction: number): void {
    const { structure } = this
    const epochs = Array.from({ length: this.epochCount }, (_, id) => id)
    const lastStarted = epochs.findLast((epoch) => holds(structure, Symbols.started.symbol, [epoch])) ?? 0
    for (const epoch of epochs.slice(0, lastStarted)) {
      const change: Change = { kind: 'Relation', symbol: Symbols.omitted.symbol, ids: [epoch, transaction], value: 1 }
      applyChange(structure, change)
      this.onGrowth(change)
    }
  }

  private indexOf(epoch: Epoch): number {
    return Math.max(0, epoch - this.origin.epoch)
  }

  /** Records a transaction's zxid, its epoch, and its order (`atMost`) relative to every transaction and itself. */
  private register(transaction: number, zxid: Zxid): void {
    this.transactions.set(Zxids.show(zxid), transaction)
    this.zxids.push(zxid)
    assign(this.structure, Symbols.epochOf.symbol, [transaction], this.indexOf(zxid.epoch))
    this.zxids.forEach((other, id) => {
      const ascending = Zxids.isAfter(other, zxid) ? [transaction, id] : [id, transaction]
      setRelation(this.structure, Symbols.atMost.symbol, ascending, true)
    })
  }

  /** Adds all missing epochs up to an index, and records their order (`epochAtMost`). */
  private addEpochsUpTo(index: number): void {
    const { structure } = this
    for (; this.epochCount <= index; this.epochCount += 1) {
      const id = grow(structure, 'epoch', String(this.epochCount))
      for (let lower = 0; lower <= id; lower += 1) setRelation(structure, Symbols.epochAtMost.symbol, [lower, id], true)
      this.onGrowth({ kind: 'Element', sort: 'epoch', id })
    }
  }
}

/** The facts that hold for a new node, such as `log(node, 0:0)`. `ids` lists the arguments after the node. */
const initialNodeFacts = ((): readonly { readonly symbol: RelationSymbol; readonly ids: readonly number[] }[] => {
  const alone = makeStructure(zab, { node: ['alone'], epoch: ['0'], transaction: [Zxids.show(Zxids.ZERO)] })
  compileSystem(zab).initialize(alone)
  const facts: { readonly symbol: RelationSymbol; readonly ids: readonly number[] }[] = []
  for (const table of alone.relations)
    if (table.symbol.sorts[0] === 'node')
      forEachTuple(alone, table.sorts, ([, ...ids]) => {
        if (table.values[offsetOf(table, [0, ...ids])] === 1) facts.push({ symbol: table.symbol, ids })
      })
  return facts
})()
