/**
 * Controls lock clients in one process per library. A command is `NAME COMMAND PATH HOSTS TIMEOUT_MS`, and an event is
 * `NAME EVENT NANOSECONDS`. Python and Java both read Linux's monotonic clock.
 */
import { spawn } from 'node:child_process'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { onTestFinished } from 'vitest'
import { PYTHON } from '../../support/kazoo.js'
import { until } from '../../support/wait.js'
import { curatorProgram } from '../clients/libraries.js'

type Kind = 'CONNECTED' | 'SUSPENDED' | 'LOST' | 'ACQUIRED' | 'RELEASING' | 'RELEASED'

interface Event {
  readonly name: string
  readonly kind: string
  readonly atNs: bigint
}

export interface Contender {
  readonly path: string
  readonly send: (command: 'acquire' | 'release' | 'close') => void
  readonly events: () => readonly Event[]
  /** Waits for the `count`th event of a kind. Rejects if the library has thrown an exception. */
  readonly waitFor: (kind: Kind, count?: number) => Promise<Event>
}

/** Connects a client for the lock at `path`. It asks for a session timeout of `timeoutMs`. */
type Connect = (path: string, hosts: readonly string[], timeoutMs: number) => Promise<Contender>

export type Libraries = readonly (readonly [name: string, connect: Connect])[]

/** After a silent leader, the lock of a session of 40 s needs about 55 s to pass on. */
const EVENT_LIMIT_MS = 120_000

/** Starts both libraries, and stops them when the test ends. */
export const startLibraries = (): Libraries => [
  ['kazoo', start([PYTHON, join(import.meta.dirname, 'contenders.py')])],
  ['curator', start(curatorProgram(join(import.meta.dirname, 'Contenders.java')))],
]

const start = ([program = '', ...args]: readonly string[]): Connect => {
  const child = spawn(program, args, { stdio: ['pipe', 'pipe', 'inherit'] })
  onTestFinished(() => void child.kill('SIGKILL'))
  const log: Event[] = []
  createInterface({ input: child.stdout }).on('line', (line) => {
    const [name = '', kind = '', atNs = ''] = line.split(' ')
    log.push({ name, kind, atNs: BigInt(atNs) })
  })
  let clients = 0
  return async (path, hosts, timeoutMs) => {
    clients += 1
    const name = `${path}#${clients}`
    const send = (command: string): void =>
      void child.stdin.write(`${name} ${command} ${path} ${hosts.join()} ${timeoutMs}\n`)
    const events = (): readonly Event[] => log.filter((event) => event.name === name)
    const eventOf = (kind: Kind, count: number): Event | undefined => {
      if (events().some((event) => event.kind === 'FAILED')) throw new Error(`the library failed for ${name}`)
      return events().filter((event) => event.kind === kind)[count - 1]
    }
    const waitFor = (kind: Kind, count = 1): Promise<Event> =>
      until(`${name} reports ${kind}`, () => eventOf(kind, count), EVENT_LIMIT_MS)
    send('connect')
    await waitFor('CONNECTED')
    return { path, send, events, waitFor }
  }
}
