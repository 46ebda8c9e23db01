/** Checks the traffic of a live ensemble, and lists its events in a file that the evidence of a violation cites. */
import { closeSync, openSync, writeSync } from 'node:fs'
import { join } from 'node:path'
import { getHeapStatistics } from 'node:v8'
import type { Commit } from '../../../model/consistency/history/history.js'
import type { Configuration } from '../../../src/core/configuration.js'
import { evidenceOf } from '../../protocol/describe.js'
import type { EventDetail } from '../../protocol/event.js'
import { membersIn } from '../../protocol/members.js'
import { TrafficChecker } from '../../traffic/checker.js'
import type { Destination, Feed } from '../../traffic/connection.js'
import type { Verdict } from '../../verdict.js'
import { all, inconclusive } from '../../verdict.js'
import { LogGaps } from '../apache-bugs.js'

/** The file with one line per event. */
export const TRAFFIC_FILE = 'traffic.log'

export interface RecorderOptions {
  readonly configuration: Configuration
  readonly except: readonly string[]
  /** An existing directory for {@link TRAFFIC_FILE}. */
  readonly directory: string
  /** Receives each protocol event. */
  readonly onEvent?: (event: EventDetail) => void
  /** Called once, at the first violation. */
  readonly onViolation: (verdict: Verdict) => void
}

export class Recorder {
  private readonly checker: TrafficChecker
  /** The open file. Undefined after a violation, a failure of the checker, or `end`. Later traffic is discarded. */
  private descriptor: number | undefined
  private readonly logGaps = new LogGaps()
  private stepCount = 0
  private readonly problems = new Set<string>()

  /** Creates the file. Construct the recorder before any server starts, because the checker needs all traffic. */
  constructor(private readonly options: RecorderOptions) {
    const { configuration, except, directory, onEvent } = options
    const file = join(directory, TRAFFIC_FILE)
    this.descriptor = openSync(file, 'w')
    this.checker = new TrafficChecker({
      ...membersIn(configuration),
      except,
      source: file,
      onEvent: (event) => {
        if (this.descriptor !== undefined) writeSync(this.descriptor, `${evidenceOf(event).text}\n`)
        if (!this.checker.hasViolation) this.logGaps.add(event.detail)
        onEvent?.(event.detail)
      },
    })
  }

  /** Starts recording a connection. */
  readonly open = (destination: Destination): Feed => {
    const feed = this.checker.open(destination)
    return (from, bytes) => this.check(() => feed(from, bytes))
  }

  /** Passes the checker an event that is not visible in the traffic, such as a restart. */
  recordEvent(event: EventDetail): void {
    this.check(() => this.checker.add(event))
  }

  /** Records a problem outside the traffic, such as a damaged disk. The verdict is then at best inconclusive. */
  recordProblem(why: string): void {
    this.problems.add(why)
  }

  /** Returns the committed transactions in order, or undefined if the traffic does not determine them. */
  commits(): readonly Commit[] | undefined {
    return this.checker.commits()
  }

  /** Closes the file and returns the verdict. */
  end(): Verdict {
    this.stop()
    const verdict = this.checker.verdict()
    if (verdict.kind === 'Violation') return { ...verdict, ...this.logGaps.match(verdict) }
    return all([verdict, ...[...this.problems].map(inconclusive)])
  }

  private stop(): void {
    if (this.descriptor !== undefined) closeSync(this.descriptor)
    this.descriptor = undefined
  }

  /**
   * Runs one step of the checker, and reports a violation. An exception becomes a gap, because the run must still stop
   * its servers and check their disks.
   */
  private check(step: () => void): void {
    if (this.descriptor === undefined) return
    this.stepCount += 1
    try {
      if (this.stepCount % STEPS_PER_MEMORY_CHECK === 0 && isNearlyFull()) throw new Error('out of memory')
      step()
    } catch (error) {
      this.stop()
      this.checker.addGap(`the checker failed: ${String(error)}`)
    }
    if (this.checker.hasViolation) this.options.onViolation(this.end())
  }
}

/** Returns whether memory is nearly exhausted. The checker retains every transaction, so it must stop at that point. */
const isNearlyFull = (): boolean => {
  const { heap_size_limit: limit, used_heap_size: used } = getHeapStatistics()
  return used > 0.75 * limit
}

const STEPS_PER_MEMORY_CHECK = 4096
