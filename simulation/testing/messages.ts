/** Names each request and watch event of a run, so that a fault can wait for one, whatever other requests precede it. */
import * as t from 'io-ts'
import type { Request } from '../../src/service/request.js'
import { optional, record, textUpTo, wholeNumber } from '../../src/text/json.js'
import { MAX_NUMBER } from '../world/scenario/command-codec.js'

/** Names a request or a watch event. The report of a run prints these names. */
export interface MessageName {
  /** The client's number. The client need not exist yet. */
  readonly client: number
  /** The operation as the report shows it, such as `getData`, or the type of a watch event, such as `NodeDeleted`. */
  readonly op: string
  /**
   * The whole path, including any chroot. A multi has that of its last operation. Sequence numbers and session ids vary,
   * so `*` replaces each run of ten or more hexadecimal digits.
   */
  readonly path?: string | undefined
  /** Counts the client's messages with this operation and path, from the creation of the ensemble. Defaults to 1. */
  readonly nth?: number | undefined
}

const MAX_TEXT = 1000

const patternOf = (path: string): string => path.replaceAll(/[\da-f]{10,}/g, '*').slice(0, MAX_TEXT)

export const messageName = record<MessageName>('the name of a request, as a report prints it', {
  client: wholeNumber(0, MAX_NUMBER),
  op: textUpTo(MAX_TEXT),
  path: optional(
    t.refinement(t.string, (path) => path === patternOf(path), 'a path with * for each sequence number and session id'),
  ),
  nth: optional(wholeNumber(1, MAX_NUMBER)),
})

const keyOf = ({ client, op, path = '' }: MessageName): string => `${client} ${op} ${path}`

export const isSameMessage = (one: MessageName, other: MessageName | undefined): boolean =>
  other !== undefined && (one.nth ?? 1) === (other.nth ?? 1) && keyOf(one) === keyOf(other)

/** Returns the path by which a request is named. */
export const namedPathOf = (request: Request): string | undefined => {
  const last = 'operations' in request ? request.operations.at(-1) : request
  return last !== undefined && 'path' in last ? (last.path ?? undefined) : undefined
}

export class MessageCounter {
  private readonly counts = new Map<string, number>()

  /** Counts a message, and returns its name. A client on a socket has no number before it has a session. */
  add(client: number | undefined, op: string, path: string | undefined): MessageName | undefined {
    if (client === undefined) return undefined
    const name = { client, op, ...(path !== undefined && { path: patternOf(path) }) }
    const key = keyOf(name)
    const nth = (this.counts.get(key) ?? 0) + 1
    this.counts.set(key, nth)
    return { ...name, nth }
  }
}
