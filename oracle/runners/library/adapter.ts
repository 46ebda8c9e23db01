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
 * `Uint8Array`, `Date`, `Map`, `Set` and `Error`. Any other object becomes its `toJSON()`, or else a plain object.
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
  /** Sends a message. Messages to one server arrive in order, but a reset of the connection can lose the last ones. */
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
   * Sets the handler that proposes a value to the library. Until then, values are ignored. The handler may refuse a value
   * by throwing or rejecting, which is only logged.
   */
  readonly onSubmit: (handler: (value: string) => unknown) => void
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
