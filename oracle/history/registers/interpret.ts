/** Interprets the calls of a Jepsen history as operations on registers. A history does not name its model. */
import type { Either } from 'fp-ts/lib/Either.js'
import { isLeft, left, right } from 'fp-ts/lib/Either.js'
import { append } from '../../../model/consistency/lists.js'
import type { Edn } from './edn.js'
import { showEdn } from './edn.js'
import type { JepsenCall } from './jepsen.js'
import { NIL, REGISTER_FUNCTIONS } from './jepsen.js'
import type { RegisterCall, RegisterOperation } from './register.js'

/** With `independent` registers, each value is `[key value]`, as `jepsen.independent` writes it. */
export type Layout = 'single' | 'independent'

export interface CitedCall extends RegisterCall {
  readonly origin: JepsenCall
}

export interface Registers {
  readonly layout: Layout
  /** The calls that may have taken effect, by key. A single register has the empty key. */
  readonly calls: ReadonlyMap<string, readonly CitedCall[]>
}

/**
 * Groups the calls by register. Returns `line: reason` if they are not clearly register operations.
 * @param declared the layout, if the user has declared it
 */
export const registersOf = (history: readonly JepsenCall[], declared?: Layout): Either<string, Registers> => {
  const foreign = history.find(({ name }) => !REGISTER_FUNCTIONS.includes(name))
  if (foreign !== undefined)
    return left(`${foreign.invocation.line}: ${foreign.name} is not supported. Only :read, :write and :cas are.`)
  const layout = declared ?? (history.every(hasKey) ? 'independent' : 'single')
  const calls = new Map<string, CitedCall[]>()
  for (const origin of history) {
    const { process, invocation, outcome } = origin
    if (outcome.type === ':fail') continue
    const read = operationOf(origin, layout, declared !== undefined)
    if (isLeft(read)) return left(`${invocation.line}: ${read.left}`)
    const returned = outcome.type === ':ok' ? outcome.completion.index : undefined
    append(calls, read.right.key, {
      process,
      operation: read.right.operation,
      invoked: invocation.index,
      returned,
      origin,
    })
  }
  return right({ layout, calls })
}

const pairOf = (value: Edn | undefined): readonly [Edn, Edn] | undefined => {
  const [first, second, third] = value?.kind === 'List' ? value.items : []
  return first === undefined || second === undefined || third !== undefined ? undefined : [first, second]
}

/** Returns whether the argument looks like `[key value]`. A compare-and-set takes a pair even without a key. */
const hasKey = ({ name, invocation: { value } }: JepsenCall): boolean =>
  pairOf(name === ':cas' ? pairOf(value)?.[1] : value) !== undefined

/** Returns the key and the operation of a call, or the reason why it is not a register operation. */
const operationOf = (
  { name, key: named, invocation, outcome }: JepsenCall,
  layout: Layout,
  isDeclared: boolean,
): Either<string, { readonly key: string; readonly operation: RegisterOperation }> => {
  const completion = outcome.type === ':ok' ? outcome.completion.value : undefined
  // A read takes its value from the completion, and a write from the invocation.
  const value = name === ':read' ? (completion ?? invocation.value) : invocation.value
  const shown = `${name} ${showEdn(value)}`
  if (completion !== undefined && ![value, NIL].map(showEdn).includes(showEdn(completion)))
    return left(`${shown} completes with another value, ${showEdn(completion)}`)
  const [key, content] = layout === 'single' ? [named, value] : (pairOf(value) ?? [])
  const invokedKey = layout === 'single' ? key : (pairOf(invocation.value)?.[0] ?? key)
  if (content === undefined) return left(`${shown}: expected [key value]`)
  if (showEdn(invokedKey ?? NIL) !== showEdn(key ?? NIL)) return left(`${shown} was invoked with another key`)
  const values = name === ':cas' ? pairOf(content) : [content]
  if (values === undefined) return left(`${shown}: expected [old new]`)
  // A collection may be a key with its value, a version with its value, or the state of several registers.
  if (!isDeclared && values.some(({ kind }) => kind !== 'Atom'))
    return left(`${shown} is not supported, unless the collection is a plain value. If so, pass --registers.`)
  const [first = '', second = ''] = values.map(showEdn)
  const operation: RegisterOperation =
    name === ':cas'
      ? { kind: 'CompareAndSet', from: first, to: second }
      : name === ':write'
        ? { kind: 'Write', value: first }
        : { kind: 'Read', value: completion === undefined ? undefined : first }
  return right({ key: key === undefined ? '' : showEdn(key), operation })
}
