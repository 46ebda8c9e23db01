/**
 * Reads the histories of Jepsen tests, whose operations look like `{:process 0, :type :invoke, :f :write, :value 3}`.
 * It pairs each invocation with its completion. The checker (checker.ts) interprets the values.
 */
import type { Either } from 'fp-ts/lib/Either.js'
import { left, right } from 'fp-ts/lib/Either.js'
import type { Edn } from './edn.js'
import { EdnReader, field, showEdn } from './edn.js'

/** An invocation or a completion. */
export interface JepsenEvent {
  readonly value: Edn
  readonly line: number
  /** The position in the history, which serves as the timestamp. Several events may share a line. */
  readonly index: number
}

export interface JepsenCall {
  readonly process: string
  /** The value of `:f`. */
  readonly name: string
  /** The value of `:key`. Some tests name the register in this field. */
  readonly key: Edn | undefined
  readonly invocation: JepsenEvent
  /** `:ok` took effect, `:fail` did not, and `:info` has an unknown outcome. */
  readonly outcome: { readonly type: ':ok'; readonly completion: JepsenEvent } | { readonly type: ':fail' | ':info' }
}

export const NIL: Edn = { kind: 'Atom', text: 'nil' }

export const REGISTER_FUNCTIONS: readonly string[] = [':read', ':write', ':cas']

/** Returns whether the first line of a file starts EDN. A line of the JSON format starts with `{"`. */
export const isJepsen = (line: string): boolean => /^\s*(?:[[(;#]|\{\s*(?::|$))/.test(line)

/** Collects the calls of a history from its lines. */
export class JepsenReader {
  private readonly edn = new EdnReader((value, line) => this.add(value, line))
  private readonly calls: JepsenCall[] = []
  /** The outstanding invocation of each process. */
  private readonly open = new Map<string, JepsenCall>()
  private count = 0

  read(line: number, text: string): Either<string, undefined> {
    const problem = this.edn.read(line, text)
    return problem === undefined ? right(undefined) : left(problem)
  }

  /** Returns all calls. Outstanding invocations have an unknown outcome. */
  end(): Either<string, readonly JepsenCall[]> {
    const problem = this.edn.end()
    return problem === undefined ? right([...this.calls, ...this.open.values()]) : left(problem)
  }

  /** Adds one operation. Returns an error message if it is invalid. */
  private add(operation: Edn, line: number): string | undefined {
    const [process, type, name] = [':process', ':type', ':f'].map((keyword) => {
      const value = field(operation, keyword)
      return value === undefined ? undefined : showEdn(value)
    })
    if (process === undefined || type === undefined || name === undefined)
      return 'expected a Jepsen operation with :process, :type and :f, or one JSON event per line'
    // Skip the operations of fault injectors. A process with a non-numeric name may still be a client.
    if (process === ':nemesis' || (!/^\d+$/.test(process) && !REGISTER_FUNCTIONS.includes(name))) return undefined
    this.count += 1
    const event = { value: field(operation, ':value') ?? NIL, line, index: this.count }
    const call = this.open.get(process)
    if (type === ':invoke') {
      if (call !== undefined)
        return `process ${process} still has an outstanding invocation from line ${call.invocation.line}`
      const key = field(operation, ':key')
      this.open.set(process, { process, name, key, invocation: event, outcome: { type: ':info' } })
      return undefined
    }
    if (type !== ':ok' && type !== ':fail' && type !== ':info')
      return `${type} is not a valid :type (expected :invoke, :ok, :fail or :info)`
    if (call === undefined) return `process ${process} has no outstanding invocation`
    if (name !== call.name) return `${name} does not match the invocation in line ${call.invocation.line}`
    this.open.delete(process)
    this.calls.push({ ...call, outcome: type === ':ok' ? { type, completion: event } : { type } })
    return undefined
  }
}
