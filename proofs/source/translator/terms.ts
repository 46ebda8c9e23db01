/**
 * Lean terms and their types, which are called *sorts* here to distinguish them from TypeScript's types.
 *
 * Numbers, booleans, strings, collections and functions have Lean's own types. Every other value has the type `V` of
 * Source/Js.lean, so narrowing, spreads, generics and structural subtyping need no translation.
 */
import { refuse } from './refusal.js'

export const V = 'V'
export const INT = 'Int'
export const BOOL = 'Bool'
export const STRING = 'String'
export const LIST = 'List V'
export const ORD = 'Js.Ord'

export interface FunctionSort {
  readonly from: readonly Sort[]
  readonly to: Sort
}

export type Sort = typeof V | typeof INT | typeof BOOL | typeof STRING | typeof LIST | typeof ORD | FunctionSort

/** Lean source text and its sort. The text is atomic or in parentheses, so it can be an argument. */
export interface Term {
  readonly code: string
  readonly sort: Sort
}

/** Returns the sort of a function. */
export const arrow = (from: readonly Sort[], to: Sort): FunctionSort => ({ from, to })

/** Returns whether the sort is that of a function. */
export const isFunction = (sort: Sort): sort is FunctionSort => typeof sort !== 'string'

/** Formats a sort as a Lean type. */
export const showSort = (sort: Sort): string =>
  isFunction(sort) ? `(${[...sort.from, sort.to].map(showSort).join(' → ')})` : sort

/** Pairs Lean source text with its sort. */
export const term = (code: string, sort: Sort): Term => ({ code, sort })

export const UNDEFINED = term('V.undefined', V)

/** Returns a function of Source/Js.lean. */
export const js = (name: string, from: readonly Sort[], to: Sort): Term => term(`Js.${name}`, arrow(from, to))

/** Returns a Lean string literal. Lean lacks JSON's `\b` and `\f`, so a text with either fails to compile. */
export const quote = (text: string): string => JSON.stringify(text)

/** Returns the code of a function. A function without parameters is its result, because the core is pure. */
export const lambda = (parameters: readonly Term[], body: string): string => {
  const binders = parameters.map(({ code, sort }) => `(${code} : ${showSort(sort)})`)
  return binders.length === 0 ? body : `(fun ${binders.join(' ')} =>\n${body})`
}

/** Returns the code of a conditional. */
export const branch = (test: string, yes: string, no: string): string => `(if ${test} then\n${yes}\nelse ${no})`

/** Returns the key, unless every object inherits it. Objects in Lean have no prototype. */
export const ownKey = (key: string): string =>
  key in Object.prototype ? refuse(`the inherited key ${key}`, 'Use another name.') : key

/** Returns a field of an object. */
export const field = (object: string, key: string): Term => term(`(${object}.get ${quote(ownKey(key))})`, V)

/** For each sort that `V` can hold: the constructor of `V`, and its inverse. */
const BOXES = new Map<Sort, { readonly box: string; readonly unbox: string }>([
  [INT, { box: 'number', unbox: 'int' }],
  [BOOL, { box: 'boolean', unbox: 'bool' }],
  [STRING, { box: 'string', unbox: 'str' }],
  [LIST, { box: 'array', unbox: 'list' }],
])

/** Returns the code of a term at another sort. Callers unbox a `V` only if TypeScript has narrowed its type. */
export const coerce = ({ code, sort }: Term, want: Sort): string => {
  if (showSort(sort) === showSort(want)) return code
  const [source, target] = [BOXES.get(sort), BOXES.get(want)]
  if (want === V && source !== undefined) return `(V.${source.box} ${code})`
  if (sort === V && target !== undefined) return `${code}.${target.unbox}`
  if (isFunction(sort) && isFunction(want)) return coerceFunction(code, sort, want)
  return refuse(
    `a value of sort ${showSort(sort)} in place of ${showSort(want)}`,
    'Pass functions as required arguments, and keep them out of objects and arrays.',
  )
}

/** Wraps a function in one that converts its arguments and its result. As in JavaScript, it ignores extra arguments. */
const coerceFunction = (code: string, sort: FunctionSort, want: FunctionSort): string => {
  const prefix = absentFrom(code, "y'")
  const parameters = want.from.map((each, index) => term(`${prefix}${index}`, each))
  const values = sort.from.map((each, index) => coerce(parameters[index] ?? refuseExtraParameter(), each))
  return lambda(parameters, coerce(term(`(${[code, ...values].join(' ')})`, sort.to), want.to))
}

const absentFrom = (code: string, name: string): string => (code.includes(name) ? absentFrom(code, `${name}'`) : name)

/** JavaScript passes an index to the callback of `map`, for example, and Source/Js.lean does not. */
export const refuseExtraParameter = (): never =>
  refuse('a callback with an extra parameter, such as an index', 'Use only the parameters of Source/Js.lean.')
