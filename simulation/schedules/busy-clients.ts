/** Fills the waits of a schedule with requests that collide, so that the workload's faults meet clients at work. */
import * as fc from 'fast-check'
import type { ClientAction, Command } from '../world/command.js'
import { objects } from './combinators.js'
import type { Steps } from './episodes.js'
import { repeat, using, wait } from './episodes.js'

const PARENT = '/a'
const PATH = '/a/c'

/** Every busy schedule can create, change and delete the node. */
const WRITES: readonly ClientAction[] = [
  { op: 'create', path: PATH, value: 1 },
  { op: 'setData', path: PATH, value: 2 },
  { op: 'delete', path: PATH },
]

/** A schedule adds only some of these, because one can hide a bug. For example, the multi's child blocks deletion. */
const OPTIONAL: readonly ClientAction[] = [
  ...(['exists', 'getData', 'getChildren'] as const).map((op) => ({ op, path: PATH, watch: true }) as const),
  { op: 'addWatch', path: PATH },
  { op: 'removeWatch', path: PATH },
  { op: 'multi', path: PATH, value: 1 },
  { op: 'sync' },
]

const REQUESTS_PER_BURST = 3

/** The second burst comes soon, so that it can meet the election or reconnection that a fault has caused. */
const MAX_PAUSE_MS = 300

/** Sends one burst of requests at the start of each wait, and another during it. Other commands keep their times. */
export const withBusyClients = (clients: number, commands: readonly Command[]): fc.Arbitrary<readonly Command[]> =>
  using(fc.subarray([...OPTIONAL], { minLength: 2 }), (chosen) => {
    const action = fc.constantFrom<ClientAction>({ op: 'create', path: PARENT, value: 0 }, ...WRITES, ...chosen)
    const burst = repeat(REQUESTS_PER_BURST, objects({ kind: 'request' }, { client: fc.nat(clients - 1), action }))
    const busyWait = (ms: number): Steps =>
      using(fc.nat(Math.min(ms, MAX_PAUSE_MS)), (pauseMs) => [burst, wait(pauseMs), burst, wait(ms - pauseMs)])
    return commands.map((command) => (command.kind === 'advance' ? busyWait(command.ms) : command))
  })
