/** The steps of a test program. They are plain data, so programs can be printed. */
import type { MultiOperation, MultiReadOperation, Request } from '../../../src/service/request.js'

/** Identifies a pair of connections, one to each server. */
export type ConnectionNumber = number

/** The session to connect with: a new one, an unknown one, or the program's latest one with some password. */
export type Claim = 'new' | 'unknown' | 'right password' | 'wrong password' | 'null password'

export interface Connect {
  readonly kind: 'connect'
  readonly on: ConnectionNumber
  readonly claim: Claim
  readonly timeoutMs: number
  readonly readOnly: boolean | undefined
  /** The offset of lastZxidSeen from the server's latest zxid. If undefined, lastZxidSeen is 0. */
  readonly ahead?: number
}

export type DifferentialStep =
  | Connect
  /** Sends the requests in one socket write, reconnecting first if necessary. */
  | { readonly kind: 'requests'; readonly on: ConnectionNumber; readonly requests: readonly Request[] }
  /** Sends setWatches. `back` is how far relativeZxid lies behind the server's latest zxid. */
  | {
      readonly kind: 'setWatches'
      readonly on: ConnectionNumber
      readonly back: number
      readonly paths: readonly [data: readonly string[], exist: readonly string[], child: readonly string[]]
    }
  /** Performs a complete SASL login. */
  | { readonly kind: 'login'; readonly on: ConnectionNumber; readonly user: string; readonly password: string }
  /** Reconfigures a one-member ensemble, whose addresses are written as OWN. `from` selects the expected version. */
  | {
      readonly kind: 'reconfigure'
      readonly on: ConnectionNumber
      readonly joining: string | null
      readonly leaving: string | null
      readonly newMembers: string | null
      readonly from: 'any' | 'last' | 'unknown'
    }
  /** Sends a request header and a raw `body`, given in hex. The body may be malformed. */
  | { readonly kind: 'frame'; readonly on: ConnectionNumber; readonly opcode: number; readonly body: string }
  /** Sends raw bytes, given in hex. If `first` is set, they replace the ConnectRequest. */
  | { readonly kind: 'bytes'; readonly on: ConnectionNumber; readonly hex: string; readonly first: boolean }
  /** Drops the connection without closing the session. */
  | { readonly kind: 'drop'; readonly on: ConnectionNumber }

/** Sessions outlast any run, because expiry times are not compared. */
export const MINIMUM_TIMEOUT_MS = 36_000_000
export const MAXIMUM_TIMEOUT_MS = 72_000_000

/** The ordinary handshake. */
export const CONNECT: Connect = { kind: 'connect', on: 0, claim: 'new', timeoutMs: MINIMUM_TIMEOUT_MS, readOnly: false }

/** The placeholder root of all paths. Each run replaces it with a unique root of the same length. */
export const ROOT = '/r0000'

/** The placeholder for the server's own addresses. */
export const OWN = 'OWN'

/** Returns the step with ROOT replaced by `root`. */
export const withRoot = (root: string, step: DifferentialStep): DifferentialStep => {
  const at = (path: string): string => path.replace(ROOT, root)
  const moved = <R extends MultiOperation | MultiReadOperation | Request>(request: R): R => {
    if ('path' in request && request.path !== null) return { ...request, path: at(request.path) }
    if ('prefix' in request && request.prefix !== null) return { ...request, prefix: at(request.prefix) }
    return request
  }
  switch (step.kind) {
    case 'requests':
      return {
        ...step,
        requests: step.requests.map((request) => {
          if (request.op === 'multi') return { ...request, operations: request.operations.map(moved) }
          if (request.op === 'multiRead') return { ...request, operations: request.operations.map(moved) }
          return moved(request)
        }),
      }
    case 'setWatches':
      return { ...step, paths: [step.paths[0].map(at), step.paths[1].map(at), step.paths[2].map(at)] }
    case 'frame':
      return { ...step, body: step.body.replaceAll(hexOf(ROOT), hexOf(root)) }
    default:
      return step
  }
}

export const hexOf = (value: string | Uint8Array): string => Buffer.from(value).toString('hex')

/** Formats a step as one line of JSON. */
export const showStep = (step: DifferentialStep): string =>
  JSON.stringify(step, (_, value: unknown) =>
    typeof value === 'bigint' ? `${value}n` : value instanceof Uint8Array ? `0x${hexOf(value)}` : value,
  )
