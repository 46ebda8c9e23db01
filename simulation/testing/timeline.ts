/** The timeline of a run: the requests, events and faults at the clients' connections, in order. */
import type { RequestResult } from '../../src/service/apply.js'
import type { ErrorName } from '../../src/service/error.js'
import { errorCode, errorNameOf } from '../../src/service/error.js'
import type { Request } from '../../src/service/request.js'
import type { MultiResult, Reply, ResponseBody } from '../../src/service/response.js'
import { showRequest } from '../world/reports/show-request.js'

/** One line of the timeline. It holds text instead of messages, which can be large. */
export interface TimelineEntry {
  /** The position among all steps, including the discarded ones. */
  readonly index: number
  readonly atMs: number
  /** The number of the client, or undefined for a fault in the servers. */
  readonly client: number | undefined
  readonly text: string
  /** For a write that was sent to a server, the `requestKey` of its transaction. */
  readonly key: string | undefined
  state: StepState
}

export type StepState =
  | { readonly kind: 'fault' | 'event' | 'pending' }
  | { readonly kind: 'answered'; readonly error: ErrorName; readonly result: string; readonly afterMs: number }
  /** The request never reached a server. */
  | { readonly kind: 'dropped' }
  /** The connection ended before the response. */
  | { readonly kind: 'lost' }

/** A bounded timeline keeps at least this many of the latest steps. */
const LATEST_STEPS = 10_000
/** It also keeps this many of the first steps and of the older lost writes, which often explain a failure. */
const OLD_STEPS = 1000

export class Timeline {
  steps: TimelineEntry[] = []
  private count = 0

  /** @param isBounded whether to discard old steps, because the run may never end */
  constructor(
    private readonly nowMs: () => number,
    private readonly isBounded: boolean,
  ) {}

  /** Appends a step, and returns it so that a pending request can be completed. `key` is a write's `requestKey`. */
  add(
    kind: 'fault' | 'event' | 'pending' | 'dropped',
    client: number | undefined,
    text: string,
    key?: string,
  ): TimelineEntry {
    if (this.isBounded && this.steps.length >= 2 * LATEST_STEPS) this.discardOldSteps()
    const step = { index: this.count, atMs: this.nowMs(), client, text: shorten(text, MAX_LINE), key, state: { kind } }
    this.count += 1
    this.steps.push(step)
    return step
  }

  private discardOldSteps(): void {
    const { steps } = this
    const lost = steps
      .slice(OLD_STEPS, -LATEST_STEPS)
      .filter(({ state, key }) => state.kind === 'lost' && key !== undefined)
    this.steps = [...steps.slice(0, OLD_STEPS), ...lost.slice(-OLD_STEPS), ...steps.slice(-LATEST_STEPS)]
  }
}

/** Returns the committed result of a write that has no response. `results` holds them by `requestKey`. */
export const resultOf = (
  { state, key }: TimelineEntry,
  results: ReadonlyMap<string, RequestResult>,
): RequestResult | undefined => (state.kind === 'answered' || key === undefined ? undefined : results.get(key))

/** Returns the error of a response, or `OK`. A failed multi reports its error in the body. */
export const errorOf = ({ error, body }: Pick<Reply, 'error' | 'body'>): ErrorName => {
  const parts = body?.op === 'multi' ? body.results.flatMap((part) => (part.op === 'error' ? [part.error] : [])) : []
  return errorNameOf(parts.find((each) => each !== errorCode.OK) ?? error)
}

export const hasSucceeded = (result: RequestResult | undefined): boolean =>
  result !== undefined && errorOf(result) === 'OK'

const MAX_LINE = 200
const MAX_DATA = 40

const shorten = (text: string, length: number): string => (text.length > length ? `${text.slice(0, length)}…` : text)

/** Quotes the first characters of a node's data. */
export const showData = (data: Uint8Array | null): string =>
  JSON.stringify(shorten(new TextDecoder().decode(data?.subarray(0, 4 * (MAX_DATA + 1))), MAX_DATA))

/** Formats a request with the start of its data. Omits credentials, because reports end up in CI logs. */
export const showPublicRequest = (request: Request): string => {
  if (request.op === 'auth') return `auth ${request.scheme}`
  if (!('data' in request) || request.data === null || request.data.length === 0) return showRequest(request)
  return `${showRequest({ ...request, data: new Uint8Array() })} ${showData(request.data)}`
}

/** Formats the error of a response, or the part of its body that programs usually act on. */
export const showResult = ({ error, body }: Pick<Reply, 'error' | 'body'>): string =>
  error === errorCode.OK && body !== undefined ? shorten(showBody(body), MAX_LINE) : errorNameOf(error)

const showBody = (body: ResponseBody): string => {
  switch (body.op) {
    case 'create':
    case 'create2':
      return body.path
    case 'getData':
      return `${showData(body.data)}, version ${body.stat.version}`
    case 'setData':
    case 'exists':
      return `version ${body.stat.version}`
    case 'getChildren':
    case 'getChildren2':
      return `[${[...body.children].join(', ')}]`
    case 'multi':
      return `[${body.results.map(showPart).join(', ')}]`
    default:
      return 'OK'
  }
}

const showPart = (result: MultiResult): string => {
  if (result.op === 'error') return errorNameOf(result.error)
  return 'path' in result ? result.path : 'OK'
}
