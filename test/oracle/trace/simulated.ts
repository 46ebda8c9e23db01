/**
 * Records simulated runs with the tracer that deployed servers use. The events of all servers are in execution order.
 */
import { drawCommands } from '../../../model/schedules/workloads/workloads.js'
import type { Command } from '../../../model/simulator/command.js'
import type { Program } from '../../../model/simulator/machines/node.js'
import type { Observe } from '../../../model/simulator/observer.js'
import { combineCheckers } from '../../../model/simulator/observer.js'
import type { WorldOptions } from '../../../model/simulator/options.js'
import { ensembleOf, isReconfigurable, serversOf, votersOf } from '../../../model/simulator/options.js'
import type { Run } from '../../../model/simulator/schedule.js'
import { runSchedule } from '../../../model/simulator/schedule.js'
import { quorumsOf } from '../../../model/simulator/quorums.js'
import type { Variation } from '../../../proofs/museum/bug.js'
import { worldOf } from '../../../proofs/museum/variation-world.js'
import type { ServerId } from '../../../src/core/configuration.js'
import type { ServerEffect } from '../../../src/server/effect.js'
import * as realServer from '../../../src/server/server.js'
import type { Transaction } from '../../../src/service/transaction.js'
import type { TraceEvent, TraceHeader, TraceEventBody } from '../../../src/wire/trace/line.js'
import { traceHeader } from '../../../src/wire/trace/render.js'
import { isTraceable } from '../protocol/runs.js'
import type { Tracer } from '../../../src/wire/trace/tracer.js'
import { makeTracer } from '../../../src/wire/trace/tracer.js'

interface SimulatedTrace {
  readonly header: TraceHeader
  readonly events: readonly TraceEvent[]
  /** The simulator's own result. */
  readonly run: Run
}

/** Runs the commands and records a trace. Pass a mutant as `program` to inject a bug. */
const simulateTrace = (
  options: WorldOptions,
  commands: readonly Command[],
  program: Program = realServer,
): SimulatedTrace => {
  const { observe, ...others } = options
  const recorder = makeRecorder(program)
  const run = runSchedule(
    { ...others, observe: combineCheckers([recorder.observe, ...(observe === undefined ? [] : [observe])]) },
    commands,
    recorder.program,
  )
  return { header: headerOf(options), events: recorder.events(), run }
}

const headerOf = (options: WorldOptions): TraceHeader => {
  const voters = votersOf(options)
  const members = isReconfigurable(options) ? ensembleOf(options).members.map(({ id }) => id) : serversOf(options)
  return traceHeader(
    quorumsOf(voters, options.groups),
    members.filter((id) => !voters.includes(id)),
  )
}

/** The tracing state of one server incarnation. */
interface Process {
  seq: number
  tracer: Tracer
}

interface Recorder {
  readonly program: Program
  readonly observe: Observe<Transaction>
  readonly events: () => readonly TraceEvent[]
}

const makeRecorder = ({ initial, step }: Program): Recorder => {
  const events: TraceEvent[] = []
  const processes = new Map<ServerId, Process>()
  /** The remaining effects of the last step. A crash may prevent them from running. */
  let pending: { readonly server: ServerId; readonly effects: ServerEffect[] } | undefined

  const note = (server: ServerId, detail: TraceEventBody): void => {
    const process = processes.get(server)
    if (process === undefined) return
    process.seq += 1
    events.push({ server, seq: process.seq, ...detail })
  }
  const start = (server: ServerId): Tracer => {
    const tracer = makeTracer({
      contentOf,
      connectionOf: () => undefined,
      write: (detail) => note(server, detail),
    })
    processes.set(server, { seq: 0, tracer })
    return tracer
  }
  /**
   * Adds the pending effects to the trace, and stops after the first effect that matches `isLast`. Without `isLast`,
   * adds all of them.
   */
  const settle = (isLast: (effect: ServerEffect) => boolean = () => false): void => {
    if (pending === undefined) return
    const { server, effects } = pending
    for (let effect = effects.shift(); effect !== undefined; effect = effects.shift()) {
      processes.get(server)?.tracer.onEffect(effect)
      if (isLast(effect)) return
    }
    pending = undefined
  }
  return {
    program: {
      initial,
      step: (config, before, event, now) => {
        settle()
        const { self } = config.core
        const tracer = event.kind === 'Started' ? start(self) : processes.get(self)?.tracer
        tracer?.onEvent(event)
        const result = step(config, before, event, now)
        tracer?.afterStep(result.server)
        pending = { server: self, effects: [...result.effects] }
        return result
      },
    },
    observe: () => ({
      started: () => undefined,
      stepped: () => undefined,
      sent: (_server, to, message) =>
        settle((effect) => effect.kind === 'Send' && effect.to === to && effect.packet === message),
      written: (_server, durable) => settle((effect) => effect.kind === 'Persist' && effect.durable === durable),
      synced: () => undefined,
      crashed: () => {
        pending = undefined
      },
    }),
    events: () => {
      settle()
      return events
    },
  }
}

/** Hashes the fields, because a simulated transaction may have no encoded bytes. */
const contentOf = ({ sessionId, cxid, timeMs, record }: Transaction): string =>
  hash(`${sessionId} ${cxid} ${timeMs} ${JSON.stringify(record, (_key, value: unknown) => textOf(value))}`)

const textOf = (value: unknown): unknown => (typeof value === 'bigint' ? String(value) : value)

const hash = (text: string): string => {
  let value = 0
  for (let index = 0; index < text.length; index += 1) value = (Math.imul(value, 31) + text.charCodeAt(index)) | 0
  return (value >>> 0).toString(16)
}

const COMMANDS_PER_RUN = 60

/** Returns each server's trace lines for one run. Skips faults that traces cannot represent. */
export const simulateFiles = (variation: Variation, seed: number): ReadonlyMap<number, readonly string[]> => {
  const options = { ...worldOf(variation, seed), isUnchecked: true }
  const commands = drawCommands(options, variation.schedule, COMMANDS_PER_RUN).filter(isTraceable)
  const { header, events } = simulateTrace(options, commands, variation.program)
  const files = new Map<number, string[]>()
  for (const event of events) {
    const lines = files.get(event.server) ?? []
    if (event.event === 'start') lines.push(JSON.stringify(header))
    lines.push(JSON.stringify(event))
    files.set(event.server, lines)
  }
  return files
}
