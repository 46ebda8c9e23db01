/**
 * Keeps the abstract state small by merging equivalent transactions.
 * Two adjacent transactions of one epoch are equivalent if the same facts hold for both. The earlier transaction can
 * then be evicted, which frees its element for a new transaction. If an event refers to an evicted transaction, its
 * facts are copied back from the next transaction still in the window.
 * Quantified formulas keep their values, because each group of equivalent transactions keeps a representative.
 * An element is the integer that represents a transaction in the tables of the abstract state.
 */
import type { Zxid } from '../../src/core/zxid.js'
import * as Zxids from '../../src/core/zxid.js'
import type { FunctionTable, RelationTable, Structure } from '../../spec/logic/structure.js'
import { assign, grow, lookUpIndex, setRelation } from '../../spec/logic/structure.js'
import * as Symbols from '../../spec/symbols.js'
import type { Universe } from '../../simulation/refinement/universe.js'
import type { Histories } from './histories.js'
import { checkedSymbols } from './system.js'

export interface Window extends Universe {
  /** Starts a new event and unpins all elements. */
  readonly begin: () => void
}

/** The size at which elements start to be reused. A small ensemble needs fewer distinct transactions. */
const CAPACITY = 40

/** The element that represents the origin, the last zxid before the first checked event. */
export const ORIGIN_ELEMENT = 0

/**
 * Creates a window over a universe that contains only the zxid of the origin. Add each proposal to the window before
 * adding it to `histories`.
 */
export const makeWindow = (universe: Universe, histories: Histories, origin: Zxid): Window => {
  const pool = new ElementPool(universe, origin)
  return {
    ...universe,
    transactionOf: (zxid) => {
      if (!Zxids.isAfter(zxid, origin)) return ORIGIN_ELEMENT
      return pool.find(zxid) ?? (histories.has(zxid) ? pool.restore(zxid) : undefined)
    },
    propose: (zxid) => pool.insert(zxid),
    begin: () => pool.unpinAll(),
    zxidOf: (transaction) => pool.zxidOf(transaction),
  }
}

/** Assigns elements to zxids. Each element that it returns is pinned, so that it is not reused until `unpinAll`. */
class ElementPool {
  /** Elements in zxid order. The first is the origin, which is never evicted. */
  private readonly order = [ORIGIN_ELEMENT]
  private readonly zxids: Zxid[] = []
  private readonly elements = new Map<string, number>()
  private readonly pinned = new Set<number>()
  private readonly rows: TransactionRows
  private capacity = CAPACITY

  constructor(
    private readonly universe: Universe,
    private readonly origin: Zxid,
  ) {
    this.rows = new TransactionRows(universe.structure)
    this.zxids[ORIGIN_ELEMENT] = origin
  }

  zxidOf(id: number): Zxid {
    return this.zxids[id] ?? this.origin
  }

  unpinAll(): void {
    if (this.pinned.size > 0) this.pinned.clear()
  }

  /** Returns the zxid's element, or undefined if the zxid is not in the window. */
  find(zxid: Zxid): number | undefined {
    const id = this.elements.get(Zxids.show(zxid))
    if (id !== undefined) this.pinned.add(id)
    return id
  }

  /** Restores an evicted transaction from its successor in the window, which has the same facts. */
  restore(zxid: Zxid): number | undefined {
    const successor = this.order.find((id) => Zxids.isAfter(this.zxidOf(id), zxid))
    return successor === undefined ? undefined : this.insert(zxid, successor)
  }

  /** Assigns a reused or new element to the zxid. The element gets the facts of element `template`, or no facts. */
  insert(zxid: Zxid, template?: number): number {
    const { structure, epochOf } = this.universe
    const id = this.evict(template) ?? grow(structure, 'transaction', '')
    this.bind(id, zxid)
    if (template === undefined) this.rows.clear(id)
    else this.rows.copy(template, id)
    assign(structure, Symbols.epochOf.symbol, [id], epochOf(zxid.epoch) ?? 0)
    this.insertInOrder(id, zxid)
    this.pinned.add(id)
    return id
  }

  /** Makes the element stand for the zxid, and names it after the zxid. */
  private bind(id: number, zxid: Zxid): void {
    const { names, vocabulary } = this.universe.structure
    this.zxids[id] = zxid
    this.elements.set(Zxids.show(zxid), id)
    const transactionNames = names[lookUpIndex(vocabulary.sorts, 'transaction')]
    if (transactionNames !== undefined) transactionNames[id] = Zxids.show(zxid)
  }

  /** Inserts the element into `order`, and updates the zxid order `atMost` between it and every element. */
  private insertInOrder(id: number, zxid: Zxid): void {
    const { structure } = this.universe
    const position = this.order.findLastIndex((other) => Zxids.isBefore(this.zxidOf(other), zxid)) + 1
    this.order.splice(position, 0, id)
    this.order.forEach((other, index) => {
      setRelation(structure, Symbols.atMost.symbol, [other, id], index <= position)
      setRelation(structure, Symbols.atMost.symbol, [id, other], index >= position)
    })
  }

  /** Frees and returns an element other than `spared`. Returns undefined below capacity, or if none can be freed. */
  private evict(spared: number | undefined): number | undefined {
    const { order } = this
    if (order.length < this.capacity) return undefined
    // Skip the origin, and the last element, which has no successor.
    for (let position = 1; position + 1 < order.length; position += 1) {
      const [id = 0, successor = 0] = [order[position], order[position + 1]]
      if (id === spared || this.pinned.has(id) || !this.areEquivalent(id, successor)) continue
      order.splice(position, 1)
      this.elements.delete(Zxids.show(this.zxidOf(id)))
      return id
    }
    // Increase the capacity by 50% to avoid repeating a failed search for every transaction.
    this.capacity = Math.ceil(this.capacity * 1.5)
    return undefined
  }

  private areEquivalent(one: number, other: number): boolean {
    return this.zxidOf(one).epoch === this.zxidOf(other).epoch && this.rows.haveSameFacts(one, other)
  }
}

type Table = RelationTable | FunctionTable

/** Visits one row of a table, in which element `id` has the cell `values[offset + id * stride]`. False stops. */
type RowVisitor = (values: Table['values'], offset: number, stride: number) => boolean

/** Accesses one transaction's facts in every table that the checker reads, except the zxid order. */
class TransactionRows {
  private readonly sort: number
  private readonly tables: readonly Table[]

  constructor(private readonly structure: Structure) {
    this.sort = lookUpIndex(structure.vocabulary.sorts, 'transaction')
    const isRead = ({ symbol, sorts }: Table): boolean =>
      symbol.name !== Symbols.atMost.symbol.name && checkedSymbols.has(symbol.name) && sorts.includes(this.sort)
    this.tables = [...structure.relations, ...structure.functions].filter(isRead)
  }

  haveSameFacts(one: number, other: number): boolean {
    return this.everyRow((values, offset, stride) => values[offset + one * stride] === values[offset + other * stride])
  }

  /** Gives element `to` the facts of element `from`. */
  copy(from: number, to: number): void {
    this.everyRow((values, offset, stride) => {
      values[offset + to * stride] = values[offset + from * stride] ?? 0
      return true
    })
  }

  /** Removes all facts about an element. */
  clear(id: number): void {
    this.everyRow((values, offset, stride) => {
      values[offset + id * stride] = 0
      return true
    })
  }

  private everyRow(visit: RowVisitor): boolean {
    return this.tables.every((table) => this.everyRowOf(table, visit))
  }

  /**
   * Calls `visit` for each row of the table, and returns false as soon as `visit` does. A row fixes every argument
   * except the transaction: `log(node, transaction)` has one row per node. The value for transaction t is at `offset +
   * t * stride` in the flat array `values`.
   */
  private everyRowOf({ sorts, values, stride0, stride1, stride2 }: Table, visit: RowVisitor): boolean {
    const strides = [stride0, stride1, stride2]
    const axes = sorts.map((sort, index) => ({ size: this.structure.sizes[sort] ?? 0, stride: strides[index] ?? 0 }))
    const [transactions = NO_AXIS] = axes.splice(sorts.indexOf(this.sort), 1)
    // At most two other arguments remain. `NO_AXIS` has size 1 and stands for a missing one.
    const [outer = NO_AXIS, inner = NO_AXIS] = axes
    for (let a = 0; a < outer.size; a += 1)
      for (let b = 0; b < inner.size; b += 1)
        if (!visit(values, a * outer.stride + b * inner.stride, transactions.stride)) return false
    return true
  }
}

/** Stands for an argument that a table does not have. A loop over it runs once. */
const NO_AXIS = { size: 1, stride: 0 }
