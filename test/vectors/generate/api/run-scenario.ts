/** Runs a scenario against a server and records every message. Throws on the first unexpected response. */
import { compare, ZERO, zxid } from '../../../../src/core/zxid.js'
import type { Zxid } from '../../../../src/core/zxid.js'
import { errorCode } from '../../../../src/service/error.js'
import type { ErrorName } from '../../../../src/service/error.js'
import type { ClientRequest, ConnectRequest, Request } from '../../../../src/service/request.js'
import type { ClientMessage, ConnectResponse, Reply } from '../../../../src/service/response.js'
import { decodeConnectResponse, decodeReply } from '../../../../src/wire/client.js'
import { within } from '../../../support/wait.js'
import { statsOf } from './rename.js'
import { AFTER, BEFORE, ROOT } from './scenario.js'
import type { Claim, Step, Scenario, WatchesToRestore } from './scenario.js'
import { bytesOf, connectRequest, RawConnection } from '../../../support/raw.js'
import { value } from '../../../wire/support.js'

export type Line =
  | { readonly on: number; readonly sent: ConnectRequest | ClientRequest }
  /** `received` is undefined if the server closed the connection. */
  | { readonly on: number; readonly received: ClientMessage | undefined }

const LIMIT_MS = 10_000

/** The messages of the setup, the scenario itself and the teardown. */
export interface Transcript {
  readonly before: readonly Line[]
  readonly scenario: readonly Line[]
  readonly after: readonly Line[]
}

export const runScenario = async (port: number, { name, steps }: Scenario): Promise<Transcript> => {
  const runner = new ScenarioRunner(port)
  try {
    return {
      before: await runner.perform(BEFORE),
      scenario: await runner.perform(steps),
      after: await runner.perform(AFTER),
    }
  } catch (cause) {
    throw new Error(`scenario failed: ${name}`, { cause })
  } finally {
    runner.clear()
  }
}

interface Connection {
  readonly raw: RawConnection
  /** The operations of the outstanding requests, oldest first. */
  readonly pendingOps: Request['op'][]
  session: ConnectResponse | undefined
}

class ScenarioRunner {
  private readonly lines: Line[] = []
  private readonly connections = new Map<number, Connection>()

  constructor(private readonly port: number) {}

  async perform(steps: readonly Step[]): Promise<readonly Line[]> {
    const start = this.lines.length
    for (const step of steps) await within(describe(step), this.take(step), LIMIT_MS)
    return this.lines.slice(start)
  }

  clear(): void {
    for (const { raw } of this.connections.values()) raw.close()
  }

  private async take(step: Step): Promise<void> {
    if (step.kind === 'connect') {
      this.connections.set(step.on, { raw: await RawConnection.open(this.port), pendingOps: [], session: undefined })
      this.send(step.on, this.connectRequest(step.claim, step.isAhead))
    } else if (step.kind === 'request') this.send(step.on, this.numbered(step))
    else await this.receive(step)
  }

  private at(on: number): Connection {
    const connection = this.connections.get(on)
    if (connection === undefined) throw new Error(`connection ${on} is not open`)
    return connection
  }

  // --- sending

  private send(on: number, sent: ConnectRequest | ClientRequest): void {
    this.lines.push({ on, sent })
    this.at(on).raw.write([sent])
  }

  private connectRequest(claim: Claim, isAhead: boolean): ConnectRequest {
    const session = typeof claim === 'object' ? this.at(claim.of).session : undefined
    return connectRequest({
      lastZxidSeen: isAhead ? AHEAD : ZERO,
      sessionId: session?.sessionId ?? (claim === 'unknown' ? UNKNOWN_SESSION : 0n),
      password: session?.password ?? new Uint8Array(16),
    })
  }

  private numbered({ on, request: requested, xid }: Extract<Step, { readonly kind: 'request' }>): ClientRequest {
    const connection = this.at(on)
    const request = requested.op === 'restoreWatches' ? this.setWatches(requested) : requested
    connection.pendingOps.push(request.op)
    return xid === undefined ? connection.raw.numbered(request) : { xid, request }
  }

  private setWatches({ since, data = [], exist = [], child = [] }: WatchesToRestore): Request {
    const relativeZxid = this.receivedZxids().toSorted(compare).at(since)
    if (relativeZxid === undefined) throw new Error('the `since` index is out of range for the zxids received so far')
    const below = (paths: readonly string[]): readonly string[] => paths.map((path) => ROOT + path)
    return {
      op: 'setWatches',
      relativeZxid,
      dataWatches: below(data),
      existWatches: below(exist),
      childWatches: below(child),
    }
  }

  /** Returns the distinct zxids in all stats received so far. */
  private receivedZxids(): readonly Zxid[] {
    const stats = this.lines.flatMap((line) => ('received' in line ? statsOf(line.received) : []))
    const all = stats.flatMap(({ czxid, mzxid, pzxid }) => [czxid, mzxid, pzxid])
    return [...new Map(all.map((each) => [`${each.epoch} ${each.counter}`, each])).values()]
  }

  // --- receiving

  private async receive(step: Exclude<Step, { readonly kind: 'connect' | 'request' }>): Promise<void> {
    const connection = this.at(step.on)
    const frame = await connection.raw.nextFrame()
    const received = frame === undefined ? undefined : read(frame, step, connection.pendingOps[0])
    if (!isExpected(step, received))
      throw new Error(`expected ${JSON.stringify(step)}, but received ${describe(received)}`)
    if (received?.kind === 'ConnectResponse') connection.session = received
    if (received?.kind === 'Reply') connection.pendingOps.shift()
    this.lines.push({ on: step.on, received })
  }
}

const AHEAD = zxid(0x7fffffff, 0)
const UNKNOWN_SESSION = 0x0123456789n

/** Decodes a frame and verifies that it re-encodes to the same bytes. */
const read = (frame: Uint8Array, { kind }: Step, requested: Request['op'] = 'ping'): ClientMessage => {
  const message = kind === 'session' ? value(decodeConnectResponse(frame)) : value(decodeReply(frame, requested))
  if (Buffer.compare(bytesOf([message]).subarray(4), frame) !== 0)
    throw new Error('the response does not re-encode to the received bytes')
  return message
}

const isExpected = (step: Step, received: ClientMessage | undefined): boolean => {
  switch (step.kind) {
    case 'session':
      return received?.kind === 'ConnectResponse' && (received.sessionId === 0n) === step.isRefused
    case 'reply':
      return (
        received?.kind === 'Reply' &&
        received.error === errorCode[step.error] &&
        hasExpectedMultiErrors(step.results, received)
      )
    case 'event':
      return received?.kind === 'WatchNotification' && received.type === step.type && received.path === step.path
    case 'end':
      return received === undefined
    case 'connect':
    case 'request':
      return false
  }
}

/** A failed multi must have the expected error code for each operation. A successful multi must have none. */
const hasExpectedMultiErrors = (results: readonly ErrorName[] | undefined, { body }: Reply): boolean => {
  const errors = body?.op === 'multi' ? body.results.flatMap((each) => (each.op === 'error' ? [each.error] : [])) : []
  const wanted = (results ?? []).map((name) => errorCode[name])
  return errors.length === wanted.length && errors.every((error, index) => error === wanted[index])
}

const describe = (received: Step | ClientMessage | undefined): string =>
  JSON.stringify(received ?? 'end of stream', (_, value: unknown) =>
    typeof value === 'bigint' ? String(value) : value,
  )
