/**
 * Frames that wait to be decoded. An object per frame would take many times the memory of a small frame, so the queue
 * keeps the frames of one socket read together, as they have arrived.
 */
import { PREFIX_BYTES } from './frame.js'
import { intAt } from './jute.js'

/** The memory that a `Run` takes besides its bytes. */
const RUN_OVERHEAD_BYTES = 256

/** Consecutive frames with their length prefixes. Invariant: `start` < `end`. */
interface Run {
  readonly bytes: Uint8Array
  start: number
  end: number
}

const frameAt = ({ bytes }: Run, at: number): Uint8Array =>
  new Uint8Array(bytes.buffer, at + PREFIX_BYTES, intAt(bytes, at))

/** Returns whether to copy the rest of a run, so that a small frame does not keep a large buffer alive. */
const isWasteful = ({ bytes, start, end }: Run): boolean => bytes.length > 4 * (end - start) + SLACK_BYTES

/** The unused memory that is not worth a copy. */
const SLACK_BYTES = 16 * RUN_OVERHEAD_BYTES

export class FrameQueue {
  /** The number of frames. */
  length = 0
  private frameBytes = 0
  private readonly runs: Run[] = []

  /** The memory that the frames occupy. */
  get bytes(): number {
    return this.frameBytes + RUN_OVERHEAD_BYTES * this.runs.length
  }

  /** Returns the oldest frame, without removing it. */
  first(): Uint8Array | undefined {
    const [run] = this.runs
    return run && frameAt(run, run.start)
  }

  /** Adds the frames that one call of `FrameSplitter.split` has returned. */
  push(frames: readonly Uint8Array[]): void {
    const [first, last] = [frames[0], frames.at(-1)]
    if (first === undefined || last === undefined) return
    const [start, end] = [first.byteOffset - PREFIX_BYTES, last.byteOffset + last.length]
    this.runs.push({ bytes: new Uint8Array(first.buffer), start, end })
    this.length += frames.length
    this.frameBytes += end - start
  }

  /** Removes the oldest frame. */
  shift(): void {
    const [run] = this.runs
    if (run === undefined) return
    run.start += this.forget(run, run.start)
    if (run.start === run.end) this.runs.shift()
    else if (isWasteful(run))
      this.runs[0] = { bytes: run.bytes.slice(run.start, run.end), start: 0, end: run.end - run.start }
  }

  /** Removes and returns the first matching frame among those that were added last. */
  takeFromNewest(isMatch: (frame: Uint8Array) => boolean): Uint8Array | undefined {
    const run = this.runs.at(-1)
    if (run === undefined) return undefined
    for (let at = run.start; at < run.end; at += PREFIX_BYTES + intAt(run.bytes, at)) {
      const frame = frameAt(run, at)
      if (!isMatch(frame)) continue
      const around = [
        { ...run, end: at },
        { ...run, start: at + this.forget(run, at) },
      ]
      this.runs.pop()
      for (const part of around) if (part.start < part.end) this.runs.push(part)
      return frame
    }
    return undefined
  }

  /** Subtracts a frame from the totals, and returns its size with its prefix. */
  private forget({ bytes }: Run, at: number): number {
    const size = PREFIX_BYTES + intAt(bytes, at)
    this.length -= 1
    this.frameBytes -= size
    return size
  }
}
