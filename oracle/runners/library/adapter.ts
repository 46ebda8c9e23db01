/** The interface between the kit and the adapter of a JavaScript library (docs/node.md#a-javascript-library). */

/**
 * Starts the library on one server. It is called again after each crash, so it must create all of the library's state.
 * If it throws or rejects, the server has failed.
 */
export type Adapter = (server: SimulatedServer) => unknown

/**
 * One server, from its start to its crash.
 *
 * Messages and stored values are copied. Besides JSON, they can contain `undefined`, any number, `bigint`, `Buffer`,
 * `ArrayBuffer` and its views, boxed primitives, `Date`, `Map`, `Set`, `RegExp`, `URL` and errors. An instance of the
 * library's own class becomes its `toJSON()`, or else a plain object without methods. Any other built-in type, such as a
 * `Promise`, ends the search without a verdict.
 */
export interface SimulatedServer {
  /** The id of this server, from 1. */
  readonly id: number
  /** The ids of all servers, including this one. */
  readonly servers: readonly number[]
  /** The disk, for a library whose storage returns promises or takes callbacks. */
  readonly disk: Disk
  /** The same disk, for a library whose storage is synchronous. */
  readonly blockingDisk: BlockingDisk
  /**
   * Declares what the library's real network can do to a single message, so that the search does it too. This also affects
   * requests and responses: a duplicated request runs its handler twice. Throws after the first request.
   */
  readonly declare: (...faults: readonly ('reordering' | 'duplication' | 'loss')[]) => void
  /** Sends a message. Without `declare`, those to one server arrive in order, but a reset can lose the last ones. */
  readonly send: (to: number, message: unknown) => void
  /**
   * Sends a message, and resolves to the result of the receiver's `onMessage` handler. Rejects if that handler fails, if
   * the connection is reset, or after `timeoutMs`, which defaults to 2,000.
   */
  readonly request: (to: number, message: unknown, timeoutMs?: number) => Promise<unknown>
  /** Sets the handler of messages and requests, which may be asynchronous. Until then, they wait. */
  readonly onMessage: (handler: (message: unknown, from: number) => unknown) => void
  /** Sets the handler that is called when a new connection replaces the one to a peer. Most libraries need none. */
  readonly onReset: (handler: (peer: number) => void) => void
  /**
   * Sets the handler that proposes a value to the library. Until then, values are ignored. If the handler throws or
   * rejects, the outcome is unknown, and the error is only logged.
   */
  readonly onSubmit: (handler: (value: string) => unknown) => void
  /** Reports that the library has told its client that the value is committed. */
  readonly acknowledge: (value: string) => void
  /** Reports that the library has promised its client never to apply the value. A timeout is no such promise. */
  readonly refuse: (value: string) => void
  /**
   * Sets the handler that performs a linearizable read, and returns the number of applied values. It may throw, reject or
   * return `undefined` if this server cannot answer. The search then also pauses this server, while its clocks continue.
   */
  readonly onRead: (handler: () => number | undefined | PromiseLike<number | undefined>) => void
  /** Reports that this server has won the election of a term. */
  readonly lead: (term: number) => void
  /** Reports that the library has applied a value. The list of applied values is empty at each start. */
  readonly deliver: (value: string) => void
  /** Reports that a snapshot has replaced the list of applied values. */
  readonly restore: (values: readonly string[]) => void
  /** Reports that this server proposes a value as the primary of an epoch. Only the checks of primary order need this. */
  readonly broadcast: (value: string, epoch: number) => void
}

/**
 * A key-value store that survives crashes. Operations take effect in the order of their calls, and each resolves once all
 * writes up to it are durable. A crash keeps the durable writes, and any prefix of the others.
 */
export interface Disk {
  /** Resolves to the key's value, or to `undefined` if it has none. */
  readonly get: (key: string) => Promise<unknown>
  /** Resolves to all keys, sorted as strings. */
  readonly keys: () => Promise<readonly string[]>
  /** Writes one key. The value `undefined` deletes it. */
  readonly set: (key: string, value: unknown) => Promise<void>
  /** Writes several keys atomically. Use it only where the library's real storage is atomic too. */
  readonly setAll: (values: Readonly<Record<string, unknown>>) => Promise<void>
}

/** A {@link Disk} whose calls return at once. The server's later messages and reports wait until a write is durable. */
export interface BlockingDisk {
  /** Returns the key's value, or `undefined` if it has none. */
  readonly get: (key: string) => unknown
  /** Returns all keys, sorted as strings. */
  readonly keys: () => readonly string[]
  /** Writes one key. The value `undefined` deletes it. */
  readonly set: (key: string, value: unknown) => void
  /** Writes several keys atomically. */
  readonly setAll: (values: Readonly<Record<string, unknown>>) => void
}
