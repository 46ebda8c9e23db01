/** Servers that only respond to the words of a survey, and a clock that skips every wait. */
import { Socket } from 'node:net'
import { onTestFinished, vi } from 'vitest'
import { type Report, REPORT_WORD } from '../../src/admin/report.js'
import type { SurveyHost } from '../../src/operator/survey/access.js'
import { nodeHost } from '../../src/shell/node/host.js'

/** Returns a network in which server N is at hN while it has a report. A server closes a request for a session. */
export const networkOf = (reports: () => readonly Report[]): SurveyHost => ({
  randomBytes: nodeHost.randomBytes,
  lookup: () => Promise.reject(new Error('ENOTFOUND')),
  reset: (socket) => void socket.destroy(),
  dial: ({ host }) => {
    const report = reports().find(({ id }) => host === `h${id}`)
    const socket = new Socket()
    socket.write = (word: unknown): boolean => {
      const summary = `Zookeeper version: ${report?.version}\nMode: ${report?.role}\n`
      if (typeof word !== 'string') socket.destroy()
      else socket.emit('data', Buffer.from(word === REPORT_WORD ? JSON.stringify(report) : summary))
      return socket.emit('end')
    }
    setTimeout(() => (report ? socket.emit('connect') : socket.destroy(new Error('ECONNREFUSED'))))
    return socket
  },
})

/** Returns the result of a command, and the whole seconds that it has waited. */
export const timed = async <A>(run: () => Promise<A>): Promise<readonly [A, number]> => {
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout', 'setImmediate', 'performance'] })
  onTestFinished(() => void vi.useRealTimers())
  const ended = run().then((result) => [result, Math.floor(performance.now() / 1000)] as const)
  await vi.advanceTimersByTimeAsync(600_000)
  return Promise.race([ended, Promise.reject(new Error('the command still waits'))])
}
