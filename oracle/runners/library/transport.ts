/** One server's messages, requests and responses, on the simulator's connections. */
import type { SimulatedServer } from './adapter.js'
import type { Tagged, ToJson } from './json-value.js'
import { fromJson, isTagged } from './json-value.js'
import type { Outbox } from './outbox.js'
import type { Timers } from './timers.js'

/**
 * A part of a request's exchange. A one-way message travels without an envelope. The value is the first field, because a
 * brief report shows only the start of a message.
 */
interface Envelope extends Tagged {
  readonly $: 'request' | 'response' | 'error'
  readonly id: number
}

const isEnvelope = (json: unknown): json is Envelope => isTagged(json) && 'id' in json

/** The requests that await a response on one connection, by id. A reset replaces the connection. */
type Connection = Map<
  number,
  { readonly resolve: (result: unknown) => void; readonly reject: (error: unknown) => void }
>

type Handler = (message: unknown, from: number) => unknown

const REQUEST_TIMEOUT_MS = 2000

export class Transport {
  private readonly connections = new Map<number, Connection>()
  private requestCount = 0
  /** The ids of requests follow this number. */
  private firstId: number | undefined
  private handler: Handler | undefined
  private resetHandler: ((peer: number) => void) | undefined
  /** The messages and resets that have arrived before the handler was set. */
  private readonly inbox: ((handler: Handler) => void)[] = []

  /** @param log records an error that is no failure of this server */
  constructor(
    private readonly outbox: Outbox,
    private readonly timers: Timers,
    private readonly toJson: ToJson,
    private readonly log: (what: string, error: unknown) => void,
  ) {}

  readonly send: SimulatedServer['send'] = (to, message) =>
    this.outbox.add({ type: 'send', to, message: this.toJson(message) })

  readonly request: SimulatedServer['request'] = (to, message, timeoutMs = REQUEST_TIMEOUT_MS) => {
    const id = (this.firstId ?? 0) + ++this.requestCount
    const connection = this.connectionTo(to)
    this.post(to, { value: this.toJson(message), $: 'request', id })
    const cancel = this.timers.set(timeoutMs, () =>
      connection.get(id)?.reject(networkError('ETIMEDOUT', `server ${to} did not respond within ${timeoutMs} ms`)),
    )
    return new Promise((resolve, reject) => connection.set(id, { resolve, reject })).finally(() => {
      connection.delete(id)
      cancel()
    })
  }

  readonly onMessage: SimulatedServer['onMessage'] = (handler) => {
    this.handler = handler
    for (const task of this.inbox.splice(0)) this.dispatch(task)
  }

  readonly onReset: SimulatedServer['onReset'] = (handler) => {
    this.resetHandler = handler
  }

  /** A response may then outlive its connection and a crash, so each process needs ids that the earlier ones have not used. */
  expectStrays(seed: number): void {
    if (this.firstId === undefined && this.requestCount > 0)
      throw new Error('call server.declare before the first request')
    this.firstId = seed
  }

  receive(from: number, json: unknown): void {
    if (!isEnvelope(json)) return this.dispatch((handler) => handler(fromJson(json), from))
    const { id } = json
    const value = fromJson(json.value)
    const connection = this.connectionTo(from)
    if (json.$ === 'response') return connection.get(id)?.resolve(value)
    if (json.$ === 'error') return connection.get(id)?.reject(value)
    const respond = ($: Envelope['$'], result: unknown): void => {
      if ($ === 'error') this.log(`a request of server ${from} failed`, result)
      // After a reset, the peer may be a new process, whose requests have the same ids.
      if (connection === this.connectionTo(from)) this.post(from, { value: this.toJson(result), $, id })
    }
    this.dispatch((handler) => {
      Promise.try(handler, value, from).then(
        (result) => respond('response', result),
        (error: unknown) => respond('error', error),
      )
    })
  }

  reset(peer: number): void {
    for (const { reject } of this.connectionTo(peer).values())
      reject(networkError('ECONNRESET', `the connection to server ${peer} was reset`))
    this.connections.delete(peer)
    this.outbox.dropMessagesTo(peer)
    this.dispatch(() => this.resetHandler?.(peer))
  }

  private dispatch(task: (handler: Handler) => void): void {
    const { handler } = this
    if (handler === undefined) this.inbox.push(task)
    else this.timers.set(0, () => task(handler))
  }

  private post(to: number, message: Envelope): void {
    this.outbox.add({ type: 'send', to, message })
  }

  private connectionTo(peer: number): Connection {
    return this.connections.getOrInsertComputed(peer, () => new Map())
  }
}

const networkError = (code: string, message: string): Error => Object.assign(new Error(message), { code })
