/**
 * The schedules for the programs of `zab fuzz --node`. They know neither which server leads nor what a message means.
 * They aim their faults with what the simulator can see instead: writes, fsyncs, broadcasts and deliveries.
 */
import * as fc from 'fast-check'
import { between, objects } from './combinators.js'
import { fault } from './commands.js'
import type { Steps } from './episodes.js'
import { crash, either, heal, isolate, maybe, repeat, reset, restart } from './episodes.js'
import { sequence, slowDisk, using, wait, waitOneOf } from './episodes.js'
import { nodeEpisode } from './node-episodes.js'
import type { Groups, NodeFeature } from './node-steps.js'
import { anyCrash, breakConnection, briefly, commit, connectAllBut, crashWithinStep } from './node-steps.js'
import { diskStepsOf, disorder, dropMessages, events, FIXED_LEADER, groupsOf, hold, load } from './node-steps.js'
import { oneOf, powerCut, propose, rarely, reboot, repair, resumeDisk, roundTrip } from './node-steps.js'
import { stallDisk, startReads, submit, syncOnce, unevenly, until } from './node-steps.js'
import type { Stage } from './stages.js'
import { isCheckpoint, STAGE } from './stages.js'
import type { Command } from '../world/command.js'
import type { FaultName } from '../world/faults.js'
import { faultOf, isAllowed } from '../world/faults.js'
import type { Schedule } from '../checks/schedule.js'
import type { ServerId } from '../../src/core/configuration.js'

/** The faults that ZAB itself must survive. The others concern ZooKeeper's ports, files, clocks and clients. */
export const nodeFaults: readonly FaultName[] = [
  ...(['cut', 'isolation', 'asymmetry', 'partition', 'reset', 'partialReset', 'halfOpen', 'slowLink'] as const),
  ...(['crash', 'crashAtEffect', 'crashAtSync', 'slowDisk', 'pause'] as const),
]

/** Returns whether an ensemble of nodes can execute the command. */
export const isNodeCommand = (command: Command): boolean =>
  faultOf(command) === undefined
    ? ['advance', 'next', 'request', 'restart', 'heal', 'repair'].includes(command.kind)
    : isAllowed(nodeFaults)(command)

/** Generates the schedules of a stage, with the enabled faults. Some of them use the features that the program has declared. */
export const nodeSchedules = (
  voters: number,
  faults: readonly FaultName[],
  stage: Stage,
  features: readonly NodeFeature[] = [],
): fc.Arbitrary<Schedule> => {
  const commands = using(groupsOf(voters, stage), (groups) => {
    if (isCheckpoint(stage)) return checkpoint(groups, stage)
    if (stage === STAGE.broadcast || stage === STAGE.catchUp) return fixedLeader(groups)
    if (!faults.includes('crash') && !faults.includes('isolation')) return randomFaults(groups, faults)
    const crashes = oneOf([4, rivalry(groups)], [1, randomFaults(groups, faults)])
    if (groups.left.length === 0) return crashes
    return oneOf(
      [9, crashes],
      [1, lostAcknowledgements(groups)],
      [5, livingRivalry(groups)],
      [7, comeback(groups)],
      [3, staleAcknowledgement(groups)],
      [2, randomStalls(groups)],
    )
  })
  const enabled = stage === STAGE.broadcast ? faults.filter((name) => /^(?:slow|isolation)/.test(name)) : faults
  return schedulesOf(voters, enabled, features, commands)
}

/** Generates short schedules that each aim at one situation, such as a split vote or a deposed leader. */
export const aimedSchedules = (
  voters: number,
  faults: readonly FaultName[],
  features: readonly NodeFeature[],
): fc.Arbitrary<Schedule> => {
  const commands = using(groupsOf(voters, STAGE.everything), (groups) => nodeEpisode(groups, features))
  return schedulesOf(voters, faults, features, commands)
}

/** Builds schedules. Only some begin with reads or disorder, which change the timing that the commands aim at. */
const schedulesOf = (
  voters: number,
  faults: readonly FaultName[],
  features: readonly NodeFeature[],
  commands: fc.Arbitrary<readonly Command[]>,
): fc.Arbitrary<Schedule> => {
  const options = objects({ voters, observers: 0, clients: 1 }, { seed: fc.nat(0xffff_ffff) })
  const opening = sequence([
    features.includes('reads') ? maybe(startReads) : [],
    features.some((name) => name !== 'reads') ? rarely(disorder(3, 10, 30)) : [],
  ])
  return objects({}, { options, commands, opening }).map((drawn) => ({
    options: drawn.options,
    commands: [...drawn.opening, ...drawn.commands].filter(isAllowed(faults)),
  }))
}

/** How the turn of a majority ends. */
const endingsFor = (groups: Groups) => {
  const { servers, pivots, left } = groups
  const diskSteps = 4 * (left.length + pivots.length)
  /** The other servers get ahead of the pivots, which then lose their last writes. */
  const withLaggingPivots = (steps: Steps): Steps => [
    pivots.map((each) => slowDisk(each, 30)),
    steps,
    pivots.map(powerCut),
  ]
  return {
    /** The new leader's recovery stops just after a write, an fsync or a message that follows them. */
    interruption: oneOf(
      [1, [until('diskStep', diskSteps), servers.map(crashWithinStep), events(4)]],
      [5, withLaggingPivots([until('diskStep', diskSteps, 3), wait(25)])],
      [2, [until('diskStep', diskSteps), maybe(events(2)), maybe(dropMessages(groups))]],
    ),
    /** A power cut separates the writes of one step. */
    tornStep: [either(until('writes'), until('writes', 2)), servers.map((each) => crash(each))],
    /** Only the leader has its last values. */
    tail: [until('broadcast'), repeat(fc.constantFrom(0, 4, 4, 4, 10), submit), dropMessages(groups)],
    /** Only one server knows of the last commit. */
    delivery: either([until('delivery'), dropMessages(groups)], withLaggingPivots(until('delivery'))),
    commit: [commit, maybe(load)],
  }
}

/** Gives a majority its turn. The other servers crash or are isolated, and the pivots usually restart. */
const turnOf =
  ({ servers, pivots }: Groups, majority: readonly ServerId[]) =>
  (ending: Steps): Steps => [
    heal,
    servers.filter((each) => !majority.includes(each)).map((each) => oneOf([1, anyCrash(each)], [2, isolate(each)])),
    pivots.map((each) => oneOf([6, anyCrash(each)], [1, []])),
    // A head start lets the other servers win most elections that depend on timeouts.
    majority.filter((each) => !pivots.includes(each)).map(restart),
    waitOneOf(1, 100, 200, 200, 200),
    majority.map(restart),
    oneOf([5, ending], [1, unevenly(majority, ending)]),
  ]

/** The two minorities take turns in forming a majority with the pivots. Each turn ends at a critical moment. */
const rivalry = (groups: Groups): Steps => {
  const { servers, left, right, pivots } = groups
  const endings = endingsFor(groups)
  const { interruption, tornStep, tail, delivery } = endings
  const anyEnding = either(...Object.values(endings))
  const [first, second] = [turnOf(groups, [...left, ...pivots]), turnOf(groups, [...right, ...pivots])]
  const third = turnOf(groups, left.length === 0 ? pivots : [...left, ...right, ...pivots.slice(1)])
  const [stopLeft, stopRight] = [left.map(anyCrash), right.map(anyCrash)]
  const whileLeftWaits = [connectAllBut(left), right.map(restart), commit]
  // A request must arrive before its sender gives up, and a response after that.
  const lateRequest = [first([until('diskStep'), hold(left, pivots), wait(25)]), whileLeftWaits]
  const lateResponse = [first([until('diskStep', 4), hold(pivots, left), wait(25)]), whileLeftWaits, events(80)]
  const earlyTail = [stopRight, first(tail), stopLeft]
  // If all servers have the same history before a tail, the other minority can still win an election.
  const sameHistory = [stopRight, first(commit), repair(groups), commit, roundTrip]
  const lateTail = [sameHistory, tail, stopRight, stopLeft]
  const longTail = [sameHistory, repeat(16, submit), dropMessages(groups), servers.map(anyCrash)]
  const rivalEpoch = [second([diskStepsOf(pivots, 2), hold(right, pivots), roundTrip]), stopRight]
  const partialCopy = [first(diskStepsOf(pivots, 8, 14)), dropMessages(groups)]
  const failedCatchUp = second(either(tornStep, tornStep, interruption))
  return either(
    // Two leaders compete for one epoch.
    [stopRight, first(interruption), second(either(tail, delivery)), first([])],
    // The messages of one candidate's election arrive after another server has led.
    [stopRight, either(lateRequest, lateResponse), heal, stopRight],
    // A leader adopts an epoch that the pivots have only promised, and another leader then needs an epoch.
    [either(earlyTail, lateTail), first(interruption), stopLeft, second(oneOf([3, tail], [1, delivery])), first([])],
    // A value of an old epoch reaches a majority, although a rival has a later epoch.
    [lateTail, second(interruption), first(delivery), second([])],
    // A leader copies a part of its old tail to the pivots. A rival overwrites it, and the same process leads again.
    [longTail, rivalEpoch, partialCopy, second(until('epoch')), heal, wait(150), first([])],
    // A server fails while it catches up, and then takes part in the next election.
    [stopRight, first(either(delivery, commit)), failedCatchUp, oneOf([1, second([])], [3, third([])])],
    repeat(between(3, 7), either(first(anyEnding), second(anyEnding), third(anyEnding))),
  )
}

/**
 * The minorities take turns as in `rivalry`, but stay alive. Each therefore returns with the state of its last attempt,
 * its pending callbacks and its messages in flight.
 */
const livingRivalry = (groups: Groups): Steps => {
  const { left, right } = groups
  return [maybe(commit), repeat(3, livingTurn(groups, left, right), livingTurn(groups, right, left))]
}

const livingTurn = (groups: Groups, rivals: readonly ServerId[], absent: readonly ServerId[]): Steps => {
  const { servers, pivots } = groups
  const [outbound, inbound] = [hold(rivals, pivots), hold(pivots, rivals)]
  const restartPivots = [pivots.map((each) => crash(each, 'all')), wait(200), pivots.map(restart)]
  const delayPivots = [inbound, wait(150), connectAllBut(absent)]
  const opening = [connectAllBut(absent), oneOf([2, []], [2, restartPivots], [1, delayPivots])]
  // The fsyncs of the last turn end after this one has begun.
  const lateFsyncs = [either(diskStepsOf(pivots, 1), diskStepsOf(rivals, 1)), servers.map(syncOnce), roundTrip]
  const stall = either(outbound, inbound, pivots.map(stallDisk), rivals.map(stallDisk))
  const stalledRecovery = [either(diskStepsOf(pivots, 1, 2), diskStepsOf(pivots, 1, 4)), stall, roundTrip, propose]
  const stalledBroadcast = [until('epoch'), either(outbound, stall), propose]
  const ending = oneOf([4, stalledRecovery], [2, stalledBroadcast], [2, until('delivery')])
  const endingAtAnySpeed = oneOf([3, ending], [1, unevenly([...rivals, ...pivots], ending)])
  return [opening, maybe(lateFsyncs), servers.map(resumeDisk), endingAtAnySpeed, rarely(dropMessages(groups))]
}

/** A link stalls in some phase of a leader. Its messages arrive after another server has led. */
const comeback = ({ servers, left, right, pivots }: Groups): Steps => {
  const [outbound, inbound] = [hold(left, pivots), hold(pivots, left)]
  const connect = connectAllBut(right)
  const phase = oneOf([1, diskStepsOf(left, 1)], [3, diskStepsOf(pivots, 1, 2)], [2, diskStepsOf(pivots, 3, 6)])
  const interruption = [connect, phase, either(outbound, inbound), waitOneOf(20, 120), load]
  const tail = [until('epoch'), left.map(isolate), load]
  const absence = [connectAllBut(left), either(until('delivery'), commit)]
  // A server may ignore stale messages until it has elected their sender again, so they must not all arrive at once.
  const gradually = either([inbound, wait(150), connect], repeat(4, events(6), outbound, inbound, wait(110), connect))
  // All servers take part in the next recovery, but one has a stalled disk, and another joins late.
  const lateJoin = [oneOf([3, inbound], [1, right.map(isolate)]), waitOneOf(10, 350, 350, 350), heal]
  const together = [heal, either(left.map(stallDisk), right.map(stallDisk)), lateJoin, until('epoch'), propose]
  // The leader's own disk stalls between two phases of its next recovery.
  const stallBetweenPhases = [diskStepsOf(pivots, 1, 2), inbound, roundTrip, left.map(stallDisk), connect, roundTrip]
  const episode = oneOf(
    [3, [interruption, absence, connect, gradually]],
    [4, [either(interruption, tail), absence, together]],
    [1, [tail, absence, connect, stallBetweenPhases, propose]],
  )
  // Only a restart shows whether the records describe the replaced histories correctly.
  return [episode, rarely(servers.map(resumeDisk), commit, servers.map(reboot))]
}

/** A minority acknowledges values. That is no longer true, or concerns other values, when the leader counts it. */
const staleAcknowledgement = (groups: Groups): Steps => {
  const stallMajority = [...groups.right, ...groups.pivots].map(stallDisk)
  return [commit, roundTrip, stallMajority, either(revokedAcknowledgement(groups), lateAcknowledgement(groups))]
}

/** The minority reconnects after its acknowledgement, and crashes while it catches up. */
const revokedAcknowledgement = ({ servers, left, right, pivots }: Groups): Steps => {
  const resets = left.map((one) => [...right, ...pivots].map((other) => reset(one, other)))
  const failedCatchUp = [oneOf([2, until('writes')], [1, diskStepsOf(left, 1, 4)]), left.map((each) => crash(each))]
  const rightAcknowledges = [right.map(resumeDisk), roundTrip]
  const restartWithoutRight = [servers.map(powerCut), [...left, ...pivots].map(restart)]
  return [propose, either(left.map(reboot), resets), failedCatchUp, rightAcknowledges, restartWithoutRight]
}

/** The acknowledgement waits for a disk or a link, while the others lose the values and begin an epoch. */
const lateAcknowledgement = ({ left, right, pivots }: Groups): Steps => {
  const others = [...right, ...pivots]
  const delay = either(left.map(stallDisk), hold(left, others))
  const nextEpoch = [others.map(powerCut), others.map(restart), until('epoch')]
  const preventCommits = either(right.map(stallDisk), pivots.map(stallDisk))
  const arrival = [maybe(wait(150)), heal, left.map(syncOnce), roundTrip]
  return [delay, load, propose, nextEpoch, preventCommits, arrival, propose]
}

/**
 * A minority receives values and their commits, but its responses are lost. The leader stays in office, and repeats
 * what the minority has delivered and perhaps compacted. There are two rounds, as the minority may lead in the first.
 */
const lostAcknowledgements = ({ left, right, pivots }: Groups): Steps => {
  const others = [...right, ...pivots]
  const resets = left.flatMap((one) => others.map((other) => reset(one, other)))
  return repeat(2, commit, hold(left, others), propose, propose, waitOneOf(120, 500, 1000), resets, heal)
}

const anyStall = (from: ServerId, to: ServerId): Steps =>
  oneOf(
    [4, [hold([from], [to]), maybe(hold([to], [from]))]],
    [4, isolate(from)],
    [2, objects({ kind: 'isolate', server: from }, { direction: fc.constantFrom('in', 'out') })],
    [4, either(stallDisk(from), slowDisk(from, 30))],
    [2, { kind: 'slowLink', from, to, factor: 60 }],
  )

/** One link, server or disk stalls in each round, for up to three rounds. */
const randomStalls = ({ servers }: Groups): Steps => {
  const pair = fc.shuffledSubarray([...servers], { minLength: 2, maxLength: 2 })
  const stall = using(pair, ([from = 1, to = 1]) => anyStall(from, to))
  const incident = using(pair, ([from = 1, to = 1]) =>
    oneOf([1, breakConnection(from, to)], [1, reboot(from)], [3, []]),
  )
  const timedPause = [maybe(load), waitOneOf(10, 120, 250, 500)]
  const pause = oneOf([1, until('diskStep', 8)], [1, until('delivery')], [3, timedPause])
  return using(fc.array(fc.tuple(stall, between(1, 3)), { minLength: 12, maxLength: 12 }), (stalls) =>
    stalls.map((_, round) => {
      const active = stalls.flatMap(([each, rounds], start) => (start <= round && round < start + rounds ? each : []))
      const isSlow = (id: ServerId): boolean => active.some((each) => each.kind === 'slowDisk' && each.server === id)
      return [heal, servers.filter((id) => !isSlow(id)).map(resumeDisk), active, incident, pause]
    }),
  )
}

/** Any fault strikes during a broadcast or a recovery of all servers. */
const randomFaults = (groups: Groups, faults: readonly FaultName[]): Steps => {
  const { servers } = groups
  // Only a program that serves reads expects a pause.
  const mix = faults.filter((name) => name !== 'pause').map((name) => [name, 1] as const)
  const anyFault = mix.length === 0 ? [] : fault({ servers: servers.length, clients: 1 }, mix)
  const anyServer = fc.constantFrom(...servers)
  const partOfRecovery = either(events(15 * servers.length), until('diskStep', 5 * servers.length))
  const loadAndDisconnect = using(fc.tuple(anyServer, anyServer), ([one, other]) => [
    load,
    one === other ? reboot(one) : breakConnection(one, other),
  ])
  const steadyLoad = repeat(8, either(until('diskStep'), events(4)), submit)
  const interruptions = repeat(between(1, 3), partOfRecovery, either(anyFault, using(anyServer, reboot)))
  const episode = either(
    [load, anyFault, maybe(load), either(briefly, partOfRecovery, commit)],
    // A connection breaks between two broadcasts.
    [commit, loadAndDisconnect, briefly, load],
    // Values arrive throughout a recovery.
    [load, servers.map((each) => maybe(reboot(each))), unevenly(servers, steadyLoad)],
    // Faults interrupt a recovery that some servers survive.
    [servers.map(reboot), unevenly(servers, interruptions)],
  )
  return repeat(between(1, 4), episode, oneOf([3, repair(groups)], [1, []]))
}

const anyMinority = ({ servers, left }: Groups): fc.Arbitrary<ServerId[]> =>
  fc.subarray([...servers], { minLength: left.length, maxLength: left.length })

/** Each checkpoint of stage 4 adds one situation. It avoids those that need the rules of a later checkpoint. */
const checkpoint = (groups: Groups, stage: Stage): Steps =>
  using(anyMinority(groups), (minority) => {
    const [crashes, restarts] = [minority.map(anyCrash), minority.map(restart)]
    // After this pause, all running servers have the same leader and the same history.
    const settle = wait(1000)
    // If the minority includes the leader, its history becomes longer than that of the next leader.
    const tail = [minority.map(isolate), repeat(8, submit), roundTrip]
    if (stage === STAGE.election) return [crashes, maybe(settle), commit, load]
    if (stage === STAGE.newEpoch) return [commit, settle, crashes, commit, load]
    if (stage === STAGE.longestHistory) return [commit, settle, crashes, commit, restarts, maybe(settle)]
    if (stage === STAGE.latestHistory) return [commit, settle, tail, crashes, commit, heal, restarts, settle]
    return repeat(between(1, 4), calmChange(groups))
  })

/** A minority fails while all servers work. It may include the leader, and the others have time to replace it. */
const calmChange = (groups: Groups): Steps =>
  using(anyMinority(groups), (minority) => [
    [repair(groups), commit, maybe(load)],
    minority.map((each) => either(anyCrash(each), isolate(each))),
    [maybe(load), commit],
  ])

/** Followers fail and return, while the first server keeps running. */
const fixedLeader = (groups: Groups): Steps => {
  const failure = (server: ServerId): Steps =>
    either(isolate(server), anyCrash(server), reset(FIXED_LEADER, server), [])
  const episode = [load, [...groups.left, ...groups.right].map(failure), load, either(briefly, commit)]
  return repeat(between(1, 4), repair(groups), maybe(commit), either(episode, unevenly(groups.servers, episode)))
}
