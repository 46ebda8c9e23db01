/**
 * The building blocks of scripted runs. Scripts control disks and links explicitly, so that they do not depend on the
 * random latencies of one seed. Client 0 writes, and client 1 reads.
 */
import type { Command } from '../../../../simulation/world/command.js'
import type { ServerId } from '../../../../src/core/configuration.js'
import type { Note } from './preset.js'

export type Script = readonly Command[]

export const wait = (ms: number): Command => ({ kind: 'advance', ms })
export const restart = (server: ServerId): Command => ({ kind: 'restart', server })
export const isolate = (server: ServerId): Command => ({ kind: 'isolate', server })
export const heal: Command = { kind: 'heal' }

/** Closes the connections between two servers, and drops the messages in flight. */
export const reset = (first: ServerId, second: ServerId): Command => ({ kind: 'reset', first, second })

/** Ends a pause or a disk stall. */
export const repair = (server: ServerId): Command => ({ kind: 'repair', server })

/** Crashes the process. The operating system still completes its disk writes. */
export const crash = (server: ServerId): Command => ({ kind: 'crash', server, loss: 'none' })

/** Crashes the machine, which loses every write that is not yet durable. */
export const powerOff = (server: ServerId): Command => ({ kind: 'crash', server, loss: 'all' })

/** Makes every fsync take longer than any script. `flush` completes one fsync. */
export const stallDisk = (server: ServerId): Command => ({ kind: 'slowDisk', server, factor: 10_000 })

/** Completes the fsync in progress, and waits for the resulting messages. */
export const flush = (server: ServerId): Script => [{ kind: 'flush', server }, wait(40)]

/** Waits until a quorum has elected a leader, or until a returning server has joined one. */
export const election: Command = wait(500)

/** Sends a create, without waiting for the response. */
export const create = (client: number, path: string): Command => ({
  kind: 'request',
  client,
  action: { op: 'create', path, value: 0 },
})

/** Creates a node, and waits for the response. */
export const write = (path: string): Script => [create(0, path), wait(50)]

/** Tries to acquire a lock by creating an ephemeral node. */
export const lock = (client: number, path: string): Script => [
  { kind: 'request', client, action: { op: 'createEphemeral', path, value: client } },
  wait(50),
]

/** Moves a client to a server, and waits until it is connected. */
export const connect = (client: number, server: ServerId): Script => [{ kind: 'move', client, server }, wait(150)]

/** Reads a node on a server. The sync entitles the client to see every acknowledged write. */
export const read = (server: ServerId, path: string): Script => [
  ...connect(1, server),
  { kind: 'request', client: 1, action: { op: 'sync' } },
  { kind: 'request', client: 1, action: { op: 'getData', path } },
  wait(50),
]

/** Elects the first leader, which is the voter with the highest id, and connects client 0 to a server. */
export const boot = (server: ServerId): Script => [election, ...connect(0, server)]

/** Crashes one of three servers, drops the messages that it has in flight, and heals the network. */
export const crashUnheard = (server: ServerId): Script => [
  crash(server),
  ...[1, 2, 3].filter((other) => other !== server).map((other) => reset(other, server)),
  heal,
  wait(20),
]

/** Lets the leader of three servers log a write of its own client, and crash before any follower receives it. */
export const logAlone = (leader: ServerId, path: string): Script => [
  isolate(leader),
  ...write(path),
  ...crashUnheard(leader),
]

/** Returns the simulated time that a script takes. */
export const durationOf = (script: Script): number =>
  script.reduce((sum, command) => sum + (command.kind === 'advance' ? command.ms : 0), 0)

export interface Chapter extends Omit<Note, 'atMs'> {
  readonly script: Script
}

/** Joins the chapters after the setup. Returns the commands, the start time and one note per chapter. */
export const joinChapters = (
  setup: Script,
  chapters: readonly Chapter[],
): { readonly commands: Script; readonly fromMs: number; readonly notes: readonly Note[] } => {
  const before = (index: number): Script => [...setup, ...chapters.slice(0, index).flatMap(({ script }) => script)]
  return {
    commands: before(chapters.length),
    fromMs: durationOf(setup),
    notes: chapters.map(({ title, text }, index) => ({ atMs: durationOf(before(index)), title, text })),
  }
}
