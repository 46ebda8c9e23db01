/**
 * The abstract system, without the state variables that only the proof uses. Updating those variables would slow down
 * every action.
 */
import type { Formula } from '../../spec/logic/formula.js'
import { and, choose, equal } from '../../spec/logic/formula.js'
import { occurrencesIn } from '../../spec/logic/occurrences.js'
import { compileSystem } from '../../spec/logic/perform.js'
import type { Definition, System } from '../../spec/logic/system.js'
import { defineFunction } from '../../spec/logic/system.js'
import { messagePredicates } from '../../spec/messages.js'
import { quorum, zxid } from '../../spec/protocol/action.js'
import { atMost, commitQuorum, epochHistory, epochOf, t } from '../../spec/symbols.js'
import { zab } from '../../spec/zab.js'

/** Returns the names of all symbols that the formulas depend on, directly or through updates. */
export const symbolsRead = (system: System, formulas: readonly Formula[]): ReadonlySet<string> => {
  const updates = system.actions.flatMap((action) => action.updates)
  const read = new Set<string>()
  // Iterate to a fixed point: the updates of a symbol that is read add the symbols that they read.
  let discovered = formulas.flatMap(namesIn)
  while (discovered.length > 0) {
    for (const name of discovered) read.add(name)
    discovered = updates
      .filter(({ symbol }) => read.has(symbol.name))
      .flatMap((update) => namesIn(valueOf(update)))
      .filter((name) => !read.has(name))
  }
  return read
}

const namesIn = (formula: Formula): readonly string[] => occurrencesIn(formula).map(({ symbol }) => symbol.name)

/** Returns an update's value as a formula, so that its symbols can be collected. */
const valueOf = (update: Definition): Formula =>
  update.kind === 'Relation' ? update.value : { kind: 'Equal', left: update.value, right: update.value }

const isUpToZxid = and(equal(epochOf(t), epochOf(zxid)), epochHistory(epochOf(zxid), t), atMost(t, zxid))

/**
 * Replaces the update of `commitQuorum` with one that keeps the last quorum instead of the first. Committed transactions
 * then have the same facts, so that the window can merge them.
 */
const withLastQuorum = (update: Definition): Definition =>
  update.symbol === commitQuorum.symbol
    ? defineFunction(commitQuorum, t)(choose(isUpToZxid, quorum, commitQuorum(t)))
    : update

const actions = zab.actions.map((action) => ({
  ...action,
  updates: action.updates.map(withLastQuorum),
}))

/** The symbols that guards and message predicates depend on. */
export const checkedSymbols = symbolsRead(zab, [
  ...actions.flatMap(({ guards }) => guards.map(({ formula }) => formula)),
  ...Object.values(messagePredicates),
])

export const checkedSystem = compileSystem({
  ...zab,
  actions: actions.map((action) => ({
    ...action,
    updates: action.updates.filter(({ symbol }) => checkedSymbols.has(symbol.name)),
  })),
})
