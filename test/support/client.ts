/**
 * A typed, promise-based wrapper for the third-party node-zookeeper-client. The library has no `sync`, so `settle`
 * emulates it.
 *
 * The tests of real servers use this client on purpose. It shares no code with this project, so it detects a mistake
 * that the server and `zab/client` have in common, such as a wrong record layout.
 */
import { createRequire } from 'node:module'
import { onTestFinished } from 'vitest'
import { within } from './wait.js'

/** A node's metadata, with zxids and session ids in hexadecimal. */
export interface Stat {
  readonly czxid: string
  readonly mzxid: string
  readonly pzxid: string
  readonly ctime: string
  readonly mtime: string
  readonly version: number
  readonly cversion: number
  readonly aversion: number
  readonly ephemeralOwner: string
  readonly dataLength: number
  readonly numChildren: number
}

export interface Node {
  /** Undefined means null data, which differs from empty data. */
  readonly data: Buffer | undefined
  readonly stat: Stat
}

export interface WatchEvent {
  readonly name: string
  readonly path: string
}

// Types for the parts of the library that this file uses.

type Raw = { readonly [Field in keyof Stat]: Buffer | number }
type Watcher = (event: WatchEvent) => void
type Failure = (Error & { readonly name: string }) | null | undefined

interface LibraryClient {
  readonly connectionManager: { readonly socket: { readonly destroy: () => void } | undefined }
  connect(): void
  close(): void
  once(event: 'connected' | 'disconnected' | 'expired', listener: () => void): void
  create(path: string, data: Buffer | undefined, mode: number, done: (error: Failure, path: string) => void): void
  setData(path: string, data: Buffer, version: number, done: (error: Failure, stat: Raw) => void): void
  remove(path: string, version: number, done: (error: Failure) => void): void
  getData(path: string, watcher: Watcher | undefined, done: (error: Failure, data: Buffer, stat: Raw) => void): void
  exists(path: string, watcher: Watcher | undefined, done: (error: Failure, stat: Raw | undefined) => void): void
  getChildren(path: string, watcher: Watcher | undefined, done: (error: Failure, names: string[]) => void): void
}

interface Library {
  createClient(connectString: string, options: Readonly<Record<string, unknown>>): LibraryClient
  readonly CreateMode: { readonly [name in Mode]: number }
}

type Mode = 'PERSISTENT' | 'PERSISTENT_SEQUENTIAL' | 'EPHEMERAL' | 'EPHEMERAL_SEQUENTIAL'

const library: Library = createRequire(import.meta.url)('node-zookeeper-client')

export interface ClientOptions {
  readonly sessionTimeoutMs?: number
}

/** Connects to one of the servers. The client disconnects when the test ends. */
export const connect = async (connectString: string, options: ClientOptions = {}): Promise<Client> => {
  const client = await dial(connectString, options)
  onTestFinished(() => client.disconnect())
  return client
}

/** Connects without registering a cleanup, for use outside a test. */
export const dial = async (connectString: string, options: ClientOptions = {}): Promise<Client> => {
  const client = library.createClient(connectString, {
    sessionTimeout: options.sessionTimeoutMs ?? 10_000,
    spinDelay: 100,
  })
  const result = new Client(client)
  const connected = new Promise<void>((resolve) => client.once('connected', resolve))
  client.connect()
  await within(`a session at ${connectString}`, connected)
  return result
}

export class Client {
  constructor(private readonly client: LibraryClient) {}

  create(path: string, data?: string, mode: Mode = 'PERSISTENT'): Promise<string> {
    return promise((done) =>
      this.client.create(path, data === undefined ? undefined : Buffer.from(data), library.CreateMode[mode], done),
    )
  }

  async setData(path: string, data: string, version = -1): Promise<Stat> {
    return statOf(await promise<Raw>((done) => this.client.setData(path, Buffer.from(data), version, done)))
  }

  async remove(path: string, version = -1): Promise<void> {
    await promise<unknown>((done) => this.client.remove(path, version, (error) => done(error, undefined)))
  }

  async get(path: string, watcher?: Watcher): Promise<Node> {
    // The library returns undefined for null data.
    const [data, raw] = await promise<readonly [Buffer | undefined, Raw]>((done) =>
      this.client.getData(path, watcher, (error, ...result) => done(error, result)),
    )
    return { data, stat: statOf(raw) }
  }

  async text(path: string): Promise<string> {
    return (await this.get(path)).data?.toString() ?? ''
  }

  async exists(path: string, watcher?: Watcher): Promise<boolean> {
    return (await promise<unknown>((done) => this.client.exists(path, watcher, done))) !== null
  }

  children(path: string, watcher?: Watcher): Promise<readonly string[]> {
    return promise<string[]>((done) => this.client.getChildren(path, watcher, done))
  }

  /**
   * Waits until the connected server has caught up. It has then applied every write that any client saw acknowledged
   * before this call.
   */
  async settle(): Promise<void> {
    // A failing delete is ordered like any other write, so its response follows all earlier writes.
    await this.remove('/there-is-no-such-node').catch((error: unknown) => {
      if (nameOf(error) !== 'NO_NODE') throw error
    })
  }

  /** Closes the session. */
  close(): Promise<void> {
    const disconnected = new Promise<void>((resolve) => this.client.once('disconnected', resolve))
    this.client.close()
    return within('the session to close', disconnected)
  }

  /** Resolves when a server next reports that the session has expired. */
  nextExpiry(): Promise<void> {
    return new Promise((resolve) => this.client.once('expired', resolve))
  }

  /** Drops the connection and lets the session expire. */
  disconnect(): void {
    this.client.connectionManager.socket?.destroy()
    // This only prevents a reconnect. The socket is destroyed, so closeSession cannot reach the server.
    this.client.close()
  }
}

/** Returns the library's name for an error, such as NO_NODE. */
export const nameOf = (error: unknown): string => (error instanceof Error ? error.name : String(error))

const promise = <A>(run: (done: (error: Failure, value: A) => void) => void): Promise<A> =>
  new Promise((resolve, reject) =>
    run((error, value) => {
      if (error) reject(error)
      else resolve(value)
    }),
  )

const statOf = (raw: Raw): Stat => ({
  czxid: hex(raw.czxid),
  mzxid: hex(raw.mzxid),
  pzxid: hex(raw.pzxid),
  ctime: hex(raw.ctime),
  mtime: hex(raw.mtime),
  version: Number(raw.version),
  cversion: Number(raw.cversion),
  aversion: Number(raw.aversion),
  ephemeralOwner: hex(raw.ephemeralOwner),
  dataLength: Number(raw.dataLength),
  numChildren: Number(raw.numChildren),
})

const hex = (value: Buffer | number): string => (typeof value === 'number' ? value.toString(16) : value.toString('hex'))
