// Sockets without a network, and a clock that only the test advances.
import { Duplex } from 'node:stream'
import { onTestFinished, vi } from 'vitest'
import { plaintextOver } from '../../src/host/transport.js'

/** Replaces the timers and the monotonic clock until the test ends. The turns of the event loop stay real. */
export const useFakeClock = (): void => {
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout', 'setInterval', 'clearInterval', 'performance'] })
  onTestFinished(() => void vi.useRealTimers())
}

/** Lets a port handle its pending input, and flush the resulting output. */
export const endTurns = async (): Promise<void> => {
  await new Promise(setImmediate)
  await new Promise(setImmediate)
}

/** A socket whose other end is the test. */
export class FakeSocket extends Duplex {
  readonly writes: Buffer[] = []
  /** While it is true, a write keeps its reference to the bytes until `drain`. */
  isStuck = false
  bytesRead = 0
  readonly setKeepAlive = vi.fn()
  private complete: (() => void) | undefined

  constructor(
    readonly remoteAddress = '10.0.0.9',
    readonly remotePort = 50_000,
  ) {
    // The default buffer size depends on Node's version.
    super({ allowHalfOpen: false, highWaterMark: 16_384 })
  }

  get output(): Buffer {
    return Buffer.concat(this.writes)
  }

  get text(): string {
    return this.output.toString()
  }

  get bytesWritten(): number {
    return this.output.length + this.writableLength
  }

  /** Completes an outgoing connection, after the lookup of its host. */
  async connect(): Promise<void> {
    await endTurns()
    this.emit('connect')
    await endTurns()
  }

  /** Delivers the parts in one read. */
  receive(...parts: readonly (Uint8Array | string)[]): Promise<void> {
    const bytes = Buffer.concat(parts.map((part) => Buffer.from(part)))
    this.bytesRead += bytes.length
    this.push(bytes)
    return endTurns()
  }

  /** Ends the input, or breaks the connection with an error. */
  disconnect(error?: string): Promise<void> {
    if (error === undefined) this.push(null)
    else this.destroy(new Error(error))
    return endTurns()
  }

  drain(): void {
    this.isStuck = false
    this.complete?.()
  }

  /** Completes one write. The next one is stuck again. */
  drainOnce(): void {
    this.complete?.()
  }

  override _write(bytes: Buffer, _: unknown, done: () => void): void {
    this.complete = () => {
      this.complete = undefined
      this.writes.push(Buffer.from(bytes))
      done()
    }
    if (!this.isStuck) this.complete()
  }

  override _writev(chunks: readonly { readonly chunk: Buffer }[], done: () => void): void {
    this._write(Buffer.concat(chunks.map(({ chunk }) => chunk)), undefined, done)
  }

  override _read(): void {}
}

/** Returns a transport whose outgoing connections stay pending until the test completes or breaks them. */
export const fakeTransport = () => {
  const dialled: FakeSocket[] = []
  const transport = plaintextOver(({ host, port }, ready) => {
    const socket = new FakeSocket(host, port).once('connect', () => ready?.())
    dialled.push(socket)
    return socket
  })
  const lastDialled = (): FakeSocket => {
    const socket = dialled.at(-1)
    if (socket === undefined) throw new Error('no connection was dialled')
    return socket
  }
  return { dialled, lastDialled, transport }
}
