/**
 * Detects a library that uses real timers, files, sockets or threads. Simulated time does not wait for them, and a crash
 * does not undo them, so a verdict on such a library would mean nothing.
 */
import { AsyncResource, createHook, executionAsyncResource } from 'node:async_hooks'
import fs from 'node:fs'
import { replace } from '../../../simulation/host/system/time/replace.js'
import { currentTime } from '../../../simulation/host/system/time/time.js'
import { callerOf, IO } from '../../../simulation/testing/escapes.js'
import type { Process } from '../../../simulation/testing/process.js'
import { currentProcess } from '../../../simulation/testing/process.js'

type Report = (reason: string) => void

const REMEDIES = {
  'a real timer': 'Load the library with require inside the adapter, so that it finds the simulated timers.',
  'real I/O': "Give the library a storage and a transport that call the server's disk, send and request.",
  'a real thread': 'Replace that call with its synchronous form, or turn off the feature that needs it.',
} as const

const LISTENERS = /^(?:TCPSERVERWRAP|PIPESERVERWRAP|UDPWRAP)$/
/** These resources run within the current task. */
const MICROTASKS = new Set(['PROMISE', 'TickObject', 'Microtask'])
/** Synchronous calls create no resource. Reading is harmless, and `require` needs it. */
const WRITERS = ['writeFileSync', 'appendFileSync', 'mkdirSync', 'mkdtempSync', 'renameSync', 'copyFileSync']

const reports = new WeakMap<Process, Report>()
/** Resources that escape only if they call back. For example, zlib creates one for a synchronous call too. */
const suspects = new WeakMap<object, () => void>()
let isInstalled = false

/** Calls `report` with the place and the remedy whenever the process escapes. Other code is not affected. */
export const watchEscapes = (process: Process, report: Report): void => {
  reports.set(process, report)
  if (isInstalled) return
  isInstalled = true
  createHook({ init, before: () => suspects.get(executionAsyncResource())?.() }).enable()
  for (const name of WRITERS) replace(fs, name, refusing())
  replace(
    fs,
    'openSync',
    refusing(([, flags = 'r']) => flags !== 'r' && flags !== fs.constants.O_RDONLY),
  )
}

const currentReport = (): Report | undefined => {
  const process = currentProcess()
  return process && reports.get(process)
}

const explain = (what: keyof typeof REMEDIES, place = 'inside Node'): string =>
  `the library uses ${what} ${place}, which the simulator cannot control. ${REMEDIES[what]}`

const init = (_id: number, type: string, _trigger: number, resource: object): void => {
  const report = MICROTASKS.has(type) || resource instanceof AsyncResource ? undefined : currentReport()
  if (report === undefined || currentTime() === undefined) return
  if (type === 'Timeout' || type === 'Immediate') report(explain('a real timer', callerOf(init).place))
  else if (IO.test(type) || LISTENERS.test(type)) report(explain('real I/O', callerOf(init).place))
  else suspects.set(resource, () => report(explain('a real thread', `for ${type}`)))
}

/** Reports real I/O, and throws instead of performing it. */
const refuse = (place: string | undefined): never => {
  const reason = explain('real I/O', place)
  currentReport()?.(reason)
  throw new Error(reason)
}

/** Replaces `socket.connect` on simulated time, whose own frame is no place of the library. */
export const refuseConnection = (): never => refuse(callerOf(refuseConnection, 1).place)

const refusing = (isEscape = (_args: readonly unknown[]): boolean => true): ProxyHandler<CallableFunction> => {
  const apply = (original: CallableFunction, self: unknown, args: readonly unknown[]): unknown =>
    currentReport() !== undefined && isEscape(args)
      ? refuse(callerOf(apply).place)
      : Reflect.apply(original, self, args)
  return { apply }
}
