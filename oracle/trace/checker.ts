/**
 * Checks the six delivery properties on the traces of all servers in one ensemble.
 * The properties do not depend on the order of events across servers, so the traces are read one after another.
 */
import type { ServerId } from '../../src/core/configuration.js'
import type { Zxid } from '../../src/core/zxid.js'
import * as Zxids from '../../src/core/zxid.js'
import { createDeliveryChecker } from '../delivery/checker.js'
import type { Place, Verdict } from '../verdict.js'
import { all, inconclusive } from '../verdict.js'
import type { TraceEvent, TraceHeader, TraceLine } from './line.js'
import { readZxid } from './line.js'
import { FuzzySnapshots } from './fuzzy-snapshots.js'

/** The lines of one trace file. The iteration throws at a line that cannot be read. */
export type Trace = AsyncIterable<{ readonly place: Place; readonly line: TraceLine }>

/**
 * Returns the verdict on the traces. Without a violation, it is inconclusive if a trace or an event is missing.
 * Rejects if a trace is unreadable, unless its earlier lines and the other traces show a violation.
 */
export const checkTraces = async (traces: readonly Trace[]): Promise<Verdict> => {
  const check = new TraceCheck()
  const errors: unknown[] = []
  for (const trace of traces) await check.read(trace).catch((error: unknown) => errors.push(error))
  const verdict = check.end(errors.length === 0 ? 'complete' : 'interrupted')
  if (errors.length > 0 && verdict.kind !== 'Violation') throw errors[0]
  return verdict
}

/** Passes trace events to the delivery checker, and tracks the evidence that is missing. */
class TraceCheck {
  private readonly deliveries = new FuzzySnapshots(createDeliveryChecker())
  private readonly counts = new Map<string, number>()
  /** The voters that the headers list. Keyed by content, so that lists of the same voters count once. */
  private readonly voterLists = new Map<string, readonly ServerId[]>()
  /** The file of each server's latest event. */
  private readonly sources = new Map<ServerId, string>()
  private readonly serversWithGaps = new Set<ServerId>()
  /** Defects of the files that rule out a consistent verdict. */
  private readonly defects = new Set<string>()
  /** The lowest zxid in a `broadcast` event. */
  private firstBroadcast: Zxid | undefined

  /** Adds all lines of one file. Sequence numbers restart after each header, and any other jump is a gap. */
  async read(trace: Trace): Promise<void> {
    let lastSeq: number | undefined
    for await (const { place, line } of trace) {
      if (line.event === 'trace') {
        this.addHeader(line)
        lastSeq = 0
        continue
      }
      if (lastSeq === undefined) this.defects.add(`${place.source} must start with a header that lists the voters`)
      if (line.seq !== (lastSeq ?? 0) + 1) this.addGap(place, line.server)
      lastSeq = line.seq
      this.trackSource(place, line.server)
      this.addEvent(place, line)
    }
  }

  /** Returns the verdict on the lines that were read. */
  end(reading: 'complete' | 'interrupted'): Verdict {
    if (this.counts.size === 0) return inconclusive('the traces contain no events, so there is nothing to check')
    const voters = [...this.voterLists.values()].flat()
    const absent = voters.filter((server) => !this.sources.has(server))
    const missing = [...absent.map(describeAbsence), ...[...this.serversWithGaps].map(describeGap)]
    // Only complete traces can show that a transaction was never broadcast.
    const isComplete = reading === 'complete' && voters.length > 0 && missing.length === 0
    return all([
      { kind: 'Consistent', coverage: { grain: [], counts: this.counts } },
      ...[...this.defects, ...missing].map(inconclusive),
      this.deliveries.end(isComplete ? this.firstBroadcast : undefined),
    ])
  }

  private addHeader({ voters }: TraceHeader): void {
    if (voters.length === 0) this.defects.add('a trace header lists no voters. List the ids of all voters.')
    this.voterLists.set(voters.toSorted((one, other) => one - other).join(), voters)
    if (this.voterLists.size > 1) this.defects.add('the trace headers list different voters')
  }

  /** Detects a server with several files. They have no reliable order, so its state is unknown in the next file. */
  private trackSource(place: Place, server: ServerId): void {
    const previous = this.sources.get(server) ?? place.source
    this.sources.set(server, place.source)
    if (previous === place.source) return
    this.defects.add(`server ${server} has several trace files. Concatenate them, oldest first.`)
    this.deliveries.add({ kind: 'Unknown', place, server })
  }

  private addEvent(place: Place, event: TraceEvent): void {
    const { deliveries, counts } = this
    const { server } = event
    counts.set(event.event, (counts.get(event.event) ?? 0) + 1)
    switch (event.event) {
      case 'start':
        if (event.lastZxid === '0:0') return deliveries.add({ kind: 'Installed', place, server, zxid: Zxids.ZERO })
        return deliveries.add({ kind: 'Unknown', place, server })
      case 'install':
        return deliveries.add({ kind: 'Installed', place, server, zxid: readZxid(event.zxid) }, event.fuzzy)
      case 'apply':
        return deliveries.add({ kind: 'Applied', place, server, zxid: readZxid(event.zxid), content: event.content })
      case 'broadcast': {
        const zxid = readZxid(event.zxid)
        if (this.firstBroadcast === undefined || Zxids.isBefore(zxid, this.firstBroadcast)) this.firstBroadcast = zxid
        return deliveries.add({ kind: 'Broadcast', place, server, zxid, content: event.content })
      }
      case 'gap':
        return this.addGap(place, server)
      case 'stop':
        return
    }
  }

  private addGap(place: Place, server: ServerId): void {
    this.serversWithGaps.add(server)
    this.deliveries.add({ kind: 'Unknown', place, server })
  }
}

const describeAbsence = (server: ServerId): string => `server ${server} was not observed. Add its trace.`

const describeGap = (server: ServerId): string =>
  `events of server ${server} are missing, so some applied transactions may be unchecked`
