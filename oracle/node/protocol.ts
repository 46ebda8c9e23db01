/** The node protocol (docs/node.md). A *node* is a program that responds to each event with a list of actions. */
import type { Either } from 'fp-ts/lib/Either.js'
import { filterOrElse, mapLeft } from 'fp-ts/lib/Either.js'
import { pipe } from 'fp-ts/lib/function.js'
import * as t from 'io-ts'
import type { NodeFeature } from '../../simulation/schedules/node-steps.js'
import { nodeFeatures } from '../../simulation/schedules/node-steps.js'
import type { ServerId } from '../../src/core/configuration.js'
import { arrayOf, oneOf, readJson, taggedUnion, wholeNumber } from '../../src/text/json.js'
import { plainLines } from '../../src/text/plain-text.js'

/** The input of a node. Its line also has the simulated time in `now`. */
export type NodeEvent =
  | {
      readonly type: 'start'
      readonly id: ServerId
      readonly servers: readonly ServerId[]
      readonly seed: number
      readonly records: readonly unknown[]
    }
  | { readonly type: 'submit'; readonly value: string }
  | { readonly type: 'read'; readonly id: number }
  | { readonly type: 'receive'; readonly from: ServerId; readonly message: unknown }
  | { readonly type: 'reset'; readonly peer: ServerId }
  | { readonly type: 'durable'; readonly count: number }
  | { readonly type: 'timer'; readonly timer: unknown }

export type NodeAction =
  | { readonly type: 'send'; readonly to: ServerId; readonly message: unknown }
  | { readonly type: 'close'; readonly peer: ServerId }
  | { readonly type: 'write'; readonly record: unknown }
  | { readonly type: 'timer'; readonly after: number; readonly timer: unknown }
  | { readonly type: 'broadcast'; readonly value: string; readonly epoch: number }
  | { readonly type: 'deliver'; readonly value: string }
  | { readonly type: 'restore'; readonly values: readonly string[] }
  | { readonly type: 'declare'; readonly features: readonly NodeFeature[] }
  | { readonly type: 'acknowledge'; readonly value: string }
  | { readonly type: 'refuse'; readonly value: string }
  | { readonly type: 'result'; readonly id: number; readonly count: number }
  | { readonly type: 'lead'; readonly term: number }
  | { readonly type: 'inconclusive'; readonly reason: string }

/** Returns the values that an action adds to the application's state. */
export const deliveredBy = (action: NodeAction): readonly string[] => {
  if (action.type === 'restore') return action.values
  return action.type === 'deliver' ? [action.value] : []
}

/** Returns the records that the actions write. */
export const recordsIn = (actions: readonly NodeAction[]): readonly unknown[] =>
  actions.filter((action) => action.type === 'write').map(({ record }) => record)

/** The programs of the servers. */
export interface Nodes {
  /** Sends a line to a server's program. Resolves to its response, or to the reason why it has none. */
  readonly call: (server: ServerId, line: string) => Promise<Either<string, string>>
  /** Returns the end of the program's standard error. */
  readonly stderrOf: (server: ServerId) => string
  /** Ends the server's process, so that the next call starts a new one. A program without processes omits this. */
  readonly discard?: (server: ServerId) => void
}

/** The id of a violation of the node protocol, such as a crash of the program. */
export const NODE_FAILED = 'NODE-FAILED'

/** The reason for a missing response if the caller has stopped the programs. */
export const STOPPED = 'was stopped'

export const MAX_EPOCH = 2 ** 52
export const MAX_LINE_LENGTH = 1 << 22
export const MAX_TIMER_MS = 86_400_000
/** The maximum number of characters that a report quotes from a line. */
const MAX_QUOTED = 200

/** Shortens and sanitizes a node's text for a report. */
export const quote = (text: string): string =>
  plainLines(text.length > MAX_QUOTED ? `${text.slice(0, MAX_QUOTED)}…` : text)

/** Returns a function that parses a response in an ensemble of `size` servers. */
export const makeResponseReader = (size: number): ((line: string) => Either<string, readonly NodeAction[]>) => {
  const server = wholeNumber(1, size)
  const natural = wholeNumber(0, MAX_EPOCH)
  const opaque = t.refinement(t.unknown, (value): boolean => value !== undefined, 'a JSON value')
  const action = taggedUnion<NodeAction, 'type'>('an action', 'type', {
    send: { to: server, message: opaque },
    close: { peer: server },
    write: { record: opaque },
    timer: { after: wholeNumber(0, MAX_TIMER_MS), timer: opaque },
    broadcast: { value: t.string, epoch: natural },
    deliver: { value: t.string },
    restore: { values: arrayOf(t.string, 'a list of values') },
    declare: { features: arrayOf(oneOf(...nodeFeatures), 'a list of features') },
    acknowledge: { value: t.string },
    refuse: { value: t.string },
    result: { id: natural, count: natural },
    lead: { term: natural },
    inconclusive: { reason: t.string },
  })
  const actions = arrayOf(action, 'a list of actions')
  return (line) =>
    pipe(
      readJson(actions, line),
      mapLeft(
        (why) => `wrote an invalid response (${why}). Print only actions to standard output, and log to standard error`,
      ),
      filterOrElse(
        () => !hasUnsafeInteger(line),
        () => 'wrote an integer of more than 53 bits. Send it as a string',
      ),
      mapLeft((why) => `${why}\nresponse: ${quote(line)}`),
    )
}

/** True if the JSON has an integer of more than 53 bits. Parsing rounds it, which would change a message or record. */
const hasUnsafeInteger = (json: string): boolean => {
  let isFound = false
  if (/\d{16}/.test(json))
    JSON.parse(json, (_key, value: unknown) => {
      isFound ||= Number.isInteger(value) && !Number.isSafeInteger(value)
    })
  return isFound
}
