/** Compares the stats of a scenario. Zxids and times are symbols, so only their relations are compared. */
import { watchedParentOf } from '../../src/service/path.js'
import type { Finding, Findings } from './finding.js'
import { showField, showMismatch, STAT } from './finding.js'
import type { Fields, ScenarioStep } from './scenario.js'
import { operationsOf, pairsOf, resultsIn } from './scenario.js'

/** A stat in the reply at `step`, and the recorded stat in the same place. */
export interface StatPair {
  readonly step: number
  readonly path: string
  readonly expected: Fields
  readonly actual: Fields
}

/** The rule for each field. A symbol gets its value from the earliest field in this list, which is the simplest. */
const RULES = {
  czxid: 'czxid is the zxid of the transaction that created the node.',
  mzxid: 'mzxid is the zxid of the last setData, or else of the create.',
  pzxid: 'pzxid is the zxid of the last creation or deletion of a child, or else of the create.',
  ctime: 'ctime is the time of the create, in milliseconds since 1970.',
  mtime: 'mtime is the time of the last setData, or else of the create, in milliseconds since 1970.',
  version: 'version starts at 0 and counts the setData operations on the node.',
  cversion: 'cversion starts at 0 and counts the creations and deletions of children.',
  aversion: 'aversion starts at 0 and counts the setACL operations on the node.',
  ephemeralOwner: 'ephemeralOwner is the session that created an ephemeral node, and 0 for other nodes.',
  dataLength: 'dataLength is the length of the data in bytes.',
  numChildren: 'numChildren is the number of direct children.',
}

/** A smaller time is not in milliseconds, because it would be before 1974. */
const MIN_TIME_MS = 1e11
/** A larger time is not in milliseconds, because it would be after the year 5000. */
const MAX_TIME_MS = 1e14

type Mismatch = Pick<Finding, 'what' | 'symptom'> | undefined

export const compareStats = (steps: readonly ScenarioStep[], pairs: readonly StatPair[]): Findings => {
  const symbols = new Map<string, bigint>()
  return Object.entries(RULES).flatMap(([field, rule]) =>
    pairs.flatMap(({ step, path, expected, actual }): Findings => {
      const [wanted, found] = [expected[field], actual[field]]
      if (wanted === undefined || (typeof found !== 'string' && typeof found !== 'number')) return []
      const isSymbol = typeof wanted === 'string' && /^[tz]\d+$/.test(wanted)
      // Two times may be equal, unless the scenario has waited between them.
      const hasWaited = (): boolean => steps.slice(0, step).some(({ kind }) => kind === 'wait')
      if (field === 'mtime' && wanted !== expected['ctime'] && found === actual['ctime'] && hasWaited())
        return [{ topic: STAT + field, symptom: 'low', step, rule, what: 'mtime: a later write left it unchanged' }]
      const mismatch = isSymbol ? bind(symbols, field, wanted, BigInt(found)) : compareValues(field, wanted, found)
      if (mismatch === undefined) return []
      return [{ topic: STAT + field, tags: changesOf(steps, step, path), step, rule, ...mismatch }]
    }),
  )
}

const compareValues = (field: string, expected: Fields[string], actual: string | number): Mismatch => {
  if (expected === actual) return undefined
  const isCounter = typeof actual === 'number' && typeof expected === 'number'
  const direction = isCounter && { symptom: actual > expected ? 'high' : 'low' }
  return { what: showMismatch(field, expected, actual), ...direction }
}

/** Gives a symbol its value, unless that contradicts the other symbols. Zxids increase with the symbol's number. */
const bind = (symbols: Map<string, bigint>, field: string, symbol: string, actual: bigint): Mismatch => {
  const show = (value: bigint): string => showField(field, String(value))
  const mismatch = (expected: string, isHigh: boolean): Mismatch => ({
    what: `${field}: expected ${expected}, got ${show(actual)}`,
    symptom: isHigh ? 'high' : 'low',
  })
  const known = symbols.get(symbol)
  if (known !== undefined) return known === actual ? undefined : mismatch(show(known), actual > known)
  if (symbol.startsWith('t')) {
    // Clocks may stand still or go back, so times have no order.
    if (actual < MIN_TIME_MS || actual > MAX_TIME_MS) return mismatch('a time in milliseconds', actual > MAX_TIME_MS)
  } else {
    for (const [other, value] of [['z0', 0n] as const, ...symbols].toReversed()) {
      const order = other.startsWith('z') ? Number(symbol.slice(1)) - Number(other.slice(1)) : 0
      if (order > 0 && actual <= value) return mismatch(`a zxid after ${show(value)}`, false)
      if (order < 0 && actual >= value) return mismatch(`a zxid before ${show(value)}`, true)
    }
  }
  symbols.set(symbol, actual)
  return undefined
}

const CHANGES: Readonly<Record<string, string>> = { setData: 'write', setACL: 'acl-change', delete: 'delete' }

/** Names the kinds of changes to a node and its children up to a step, such as `child-delete`. */
const changesOf = (steps: readonly ScenarioStep[], last: number, path: string): readonly string[] =>
  [...pairsOf(steps)].flatMap(([replyStep, sendStep]) => {
    const [send, response] = [steps[sendStep], steps[replyStep]]
    if (replyStep > last || send?.kind !== 'send' || response?.kind !== 'reply') return []
    if (response.reply['err'] !== 'OK' || resultsIn(response.reply).some(({ op }) => op === 'error')) return []
    if (send.request.op === 'closeSession') return ['child-delete']
    return operationsOf(send.request).flatMap((operation) => {
      const change = 'flags' in operation ? 'create' : CHANGES[operation.op]
      if (change === undefined || !('path' in operation) || operation.path === null) return []
      if (operation.path === path) return change === 'create' ? [] : [change]
      return watchedParentOf(operation.path) === path ? [`child-${change}`] : []
    })
  })
