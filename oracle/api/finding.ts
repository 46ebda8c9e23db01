/** The differences that single comparisons find, before they are grouped by cause. */
import { fromBigInt, show } from '../../src/core/zxid.js'
import type { Value } from './scenario.js'
import { isList } from './scenario.js'
import { pluralize } from '../../src/text/quantities.js'

/** The start of the topics for the fields of a stat. */
export const STAT = 'stat.'

/** A comparison that failed. */
export interface Finding {
  /** What was compared, such as `stat.cversion`. It is the first part of the id of a difference. */
  readonly topic: string
  /** The circumstances, such as the operation. A tag contains no white space. */
  readonly tags?: readonly string[]
  /** The index of the step at which it failed. */
  readonly step: number
  readonly what: string
  /** How the value differs, such as `high` or the name of an error. It is the second part of the id. */
  readonly symptom?: string
  /** The operation, if the topic does not name it. */
  readonly subject?: string
  /** The default is the name of the scenario. */
  readonly rule?: string
  readonly clauses?: readonly string[]
  /** Whether the server's state now differs from the scenario's, so that later differences would only be effects. */
  readonly isFinal?: boolean
}

/** The findings of a scenario or step. The list is empty if all comparisons held. */
export type Findings = readonly Finding[]

/** Returns the id of the difference that a finding belongs to. */
export const idOf = ({ topic, symptom }: Finding): string => (symptom === undefined ? topic : `${topic}/${symptom}`)

/** Apache ZooKeeper 3.9.6 checks a write against the old ACL while a setACL is in flight. */
export const PIPELINED_BEHIND_SET_ACL = 'write-after-setACL/pipelined'

const MAX_VALUE_LENGTH = 200

/** Formats a value in one short line. Names and symbols need no quotes. */
export const showValue = (value: Value | undefined): string => {
  if (value === undefined) return 'nothing'
  const text = typeof value === 'string' && /^[\w$/:-]+$/.test(value) ? value : JSON.stringify(value)
  return text.length > MAX_VALUE_LENGTH ? `${text.slice(0, MAX_VALUE_LENGTH)}…` : text
}

/** The names of the numeric codes in requests. */
const CODES: Readonly<Record<string, readonly (string | undefined)[]>> = {
  flags: ['persistent', 'ephemeral', 'sequential', 'ephemeral-sequential', 'container', 'TTL', 'TTL-sequential'],
  mode: ['persistent', 'recursive'],
  watcherType: [undefined, 'children', 'data', 'any', 'persistent', 'recursive'],
}

/** Formats the value of a named field: a code as its name, and a zxid as `epoch:counter`. */
export const showField = (name: string, value: Value): string => {
  if (typeof value === 'number') return CODES[name]?.[value] ?? String(value)
  const isZxid = name.endsWith('zxid') && typeof value === 'string' && /^\d+$/.test(value)
  return isZxid ? show(fromBigInt(BigInt(value))) : showValue(value)
}

/** Formats two values that differ. Long lists would look alike once truncated, so it shows their lengths. */
export const showMismatch = (name: string, expected: Value | undefined, actual: Value | undefined): string => {
  if (!isList(expected) || !isList(actual) || JSON.stringify(expected).length <= MAX_VALUE_LENGTH)
    return `${name}: expected ${showValue(expected)}, got ${showValue(actual)}`
  const missing = expected.find((each) => !actual.includes(each))
  const example = missing === undefined ? '' : `, without ${showValue(missing)}`
  return `${name}: expected ${pluralize(expected.length, 'entry', 'entries')}, got ${actual.length}${example}`
}
