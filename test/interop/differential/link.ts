/** A connection to one server that counts responses and remembers the requests. */
import type { ClientRequest, Request } from '../../../src/service/request.js'
import { intAt } from '../../../src/wire/jute.js'
import { RawConnection } from '../../support/raw.js'
import { WAIT_TIMEOUT_MS } from '../../support/wait.js'

/** Modifies received frames to inject a fault. */
export type Tamper = (frames: readonly Uint8Array[]) => readonly Uint8Array[]

export class Link extends RawConnection {
  /** The number of responses so far, excluding watch events and ping responses. */
  replies = 0
  pings = 0
  pongs = 0
  /** Whether the server has granted a session. */
  isOpen = false
  /** Whether the ConnectResponse has been consumed. */
  hasResponded = false
  /** True from a reconnect or a setWatches until the response to a request that shows the server's state (SESS-9). */
  mayRestore = false
  /** The sent requests, by xid. */
  readonly requests = new Map<number, Request>()
  tamper: Tamper | undefined

  override onFrames = (frames: readonly Uint8Array[]): void => {
    for (const frame of this.isOpen ? (this.tamper?.(frames) ?? frames) : frames) {
      const xid = intAt(frame, 0)
      if (!this.isOpen || (xid !== -1 && xid !== -2)) this.replies += 1
      else if (xid === -2) this.pongs += 1
      this.frames.push(frame)
    }
  }

  override numbered(request: Request): ClientRequest {
    const numbered = super.numbered(request)
    if (request.op === 'ping') this.pings += 1
    this.requests.set(numbered.xid, request)
    return numbered
  }

  override until(isEnough: () => boolean, limitMs = WAIT_TIMEOUT_MS): Promise<void> {
    return super.until(isEnough, limitMs)
  }

  /** Sends requests and waits for their responses, except those to pings. */
  call(requests: readonly Request[]): Promise<void> {
    this.send(requests)
    return this.awaitReplies(requests.filter(({ op }) => op !== 'ping').length)
  }

  /** Sends bytes and waits for one response. */
  callRaw(bytes: Uint8Array): Promise<void> {
    this.write([bytes])
    return this.awaitReplies(1)
  }

  private awaitReplies(count: number): Promise<void> {
    const wanted = this.replies + count
    return this.until(() => this.replies >= wanted)
  }
}
