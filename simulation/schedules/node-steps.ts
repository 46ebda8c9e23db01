/** The steps from which the schedules of `zab fuzz --node` are built, and the parts that the servers play in them. */
import * as fc from 'fast-check'
import { countTo } from '../world/options.js'
import { between, objects, weighted } from './combinators.js'
import type { Steps } from './episodes.js'
import { crash, either, heal, isolate, maybe, repeat, request, reset, restart } from './episodes.js'
import { sequence, slowDisk, using, wait } from './episodes.js'
import type { Stage } from './stages.js'
import { STAGE } from './stages.js'
import type { Command, Milestone } from '../world/command.js'
import type { ServerId } from '../../src/core/configuration.js'

/** The server that leads in the stages before `election`. */
export const FIXED_LEADER: ServerId = 1

/** The kinds of harm to a single message that a program may declare. */
export const messageFaults = ['reordering', 'duplication', 'loss'] as const
export type MessageFault = (typeof messageFaults)[number]

/** What a program must declare before a schedule may use it. `reads` includes pauses. */
export const nodeFeatures = [...messageFaults, 'reads'] as const
export type NodeFeature = (typeof nodeFeatures)[number]

/** Two minorities, and the servers that make a majority with either. Safety rests on what these pivots remember. */
export interface Groups {
  readonly servers: readonly ServerId[]
  readonly left: readonly ServerId[]
  readonly right: readonly ServerId[]
  readonly pivots: readonly ServerId[]
}

/** Splits the voters. The pivot is often the first or the last server, which loses the ties of many elections. */
export const groupsOf = (voters: number, stage: Stage): fc.Arbitrary<Groups> => {
  const servers = countTo(voters)
  const size = (servers.length - 1) >> 1
  const shuffled = fc.shuffledSubarray([...servers], { minLength: servers.length })
  const pivot =
    stage < STAGE.election ? fc.constant(FIXED_LEADER) : fc.constantFrom(1, 1, 1, 1, servers.length, ...servers)
  return fc.tuple(shuffled, pivot).map(([order, first]) => {
    const others = order.filter((each) => each !== first)
    const [left, right] = [others.slice(0, size), others.slice(size, 2 * size)]
    return { servers, left, right, pivots: [first, ...others.slice(2 * size)] }
  })
}

export const oneOf = (...choices: readonly (readonly [weight: number, steps: Steps])[]): Steps =>
  weighted(...choices.map(([weight, steps]) => [weight, sequence(steps)] as const))

/** Includes the steps a quarter of the time. */
export const rarely = (...steps: readonly Steps[]): Steps => oneOf([3, []], [1, steps])

/** Submits a value. This request is the simplest, so shrinking leaves it alone. */
export const submit = request(0, { op: 'create', path: '/a', value: 0 })
/** Clients read from every server, now and for the rest of the run. Any other request is a submission. */
export const startReads = request(0, { op: 'getData', path: '/a' })
export const disorder = (...percents: readonly number[]): Steps =>
  objects({ kind: 'disorder' }, { percent: fc.constantFrom(...percents) })
export const briefly = wait(1, 15)
/** The time for a request, an fsync and the response. */
export const roundTrip = wait(20)
export const load = repeat(between(1, 3), submit, maybe(briefly))
export const propose = [load, roundTrip]

/** Waits for up to `max` events. Unlike a timed wait, that can stop in each phase of a protocol, however short. */
export const events = (max: number): Steps => objects({ kind: 'next' }, { count: between(1, max) })
export const until = (of: Milestone, max = 1, min = 1): Steps =>
  objects({ kind: 'next', of }, { count: between(min, max) })
export const commit = until('commit')
/** Counts only the disk steps of the group's first server. */
export const diskStepsOf = ([server = 1]: readonly ServerId[], min: number, max = min): Steps =>
  objects({ kind: 'next', of: 'diskStep', server }, { count: between(min, max) })

export const stallDisk = (server: ServerId): Steps => slowDisk(server, 1000)
export const resumeDisk = (server: ServerId): Steps => slowDisk(server, 1)
/** Completes only the fsync in progress, so that its callbacks see later state that is not durable. */
export const syncOnce = (server: ServerId): Steps => [resumeDisk(server), stallDisk(server)]
/** Delays the messages until `heal`. */
export const hold = (senders: readonly ServerId[], receivers: readonly ServerId[]): Steps =>
  senders.flatMap((from) => receivers.map((to): Command => ({ kind: 'cut', from, to })))
export const connectAllBut = (absent: readonly ServerId[]): Steps => [heal, absent.map(isolate)]

export const anyCrash = (server: ServerId): Steps => either(crash(server), crash(server, 'all'), crash(server, 'none'))
/** Loses all unsynced writes, and ends any slowness of the disk. */
export const powerCut = (server: ServerId): Steps => [crash(server, 'all'), resumeDisk(server)]
export const crashWithinStep = (server: ServerId): Steps =>
  objects({ kind: 'crash', server }, { effect: between(0, 2) })
export const breakConnection = (first: ServerId, second: ServerId): Steps =>
  either(reset(first, second), { kind: 'reset', first, second, partial: true }, { kind: 'halfOpen', first, second })
export const reboot = (server: ServerId): Steps => [anyCrash(server), restart(server)]
export const repair = ({ servers }: Groups): Steps => [heal, servers.map(restart)]

/** Breaks the connections, so that the messages in flight are lost, and keeps the servers apart for a moment. */
export const dropMessages = ({ servers }: Groups): Steps => [
  servers.flatMap((one) => servers.filter((other) => other > one).map((other) => reset(one, other))),
  servers.map(isolate),
  wait(10),
]

/** Makes one disk or link of these servers much slower than the others. A link stays slow until `heal`. */
export const unevenly = (servers: readonly ServerId[], steps: Steps): Steps =>
  using(
    fc.tuple(fc.constantFrom(...servers), fc.constantFrom(...servers), fc.constantFrom(10, 30, 100, 1000)),
    ([from, to, factor]) =>
      from === to ? [slowDisk(from, factor), steps, resumeDisk(from)] : [{ kind: 'slowLink', from, to, factor }, steps],
  )
