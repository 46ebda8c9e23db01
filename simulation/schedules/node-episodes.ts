/**
 * Short episodes for `zab fuzz --node`, each for one situation that chance rarely produces.
 *
 * The simulator cannot read a vote, but a candidate must store its term before it asks for votes. A stalled disk therefore
 * holds a candidate at the start of its election, and the episode decides when each election continues.
 */
import * as fc from 'fast-check'
import { between } from './combinators.js'
import type { Steps } from './episodes.js'
import { crash, either, heal, isolate, maybe, repeat, restart, slowDisk, using, wait, waitOneOf } from './episodes.js'
import type { Groups, NodeFeature } from './node-steps.js'
import { anyCrash, briefly, commit, connectAllBut, disorder, dropMessages, events } from './node-steps.js'
import { hold, load, oneOf, propose, rarely, reboot, resumeDisk, roundTrip, stallDisk } from './node-steps.js'
import { startReads, submit, until } from './node-steps.js'
import type { Command } from '../world/command.js'
import type { ServerId } from '../../src/core/configuration.js'

/** Picks one episode. Those that need a feature occur only if the program has declared it. */
export const nodeEpisode = (groups: Groups, features: readonly NodeFeature[]): Steps => {
  const hasReads = features.includes('reads')
  const withReads = [elect(groups), hasReads ? startReads : []]
  return oneOf(
    [7, splitVote(groups)],
    [2, lateVote(groups)],
    [2, turmoil(groups)],
    [hasReads ? 4 : 1, [withReads, deposedLeader(groups)]],
    [hasReads ? 2 : 1, [withReads, uninformedSuccessor(groups)]],
    [hasReads ? 3 : 0, [withReads, suddenRival(groups)]],
    [hasReads ? 1 : 0, [withReads, pausedLeader(groups)]],
    [features.some((name) => name !== 'reads') ? 3 : 0, [elect(groups), overtakenMessages(groups)]],
  )
}

/** The time in which a leader usually tells all followers of its last commit. */
const heartbeat = wait(150)
const separate = (some: readonly ServerId[], others: readonly ServerId[]): Steps => [
  hold(some, others),
  hold(others, some),
]

/** Waits until these servers have begun an election that cannot continue. The others restart, and so have not. */
const nominate = (candidates: readonly ServerId[], voters: readonly ServerId[]): Steps => [
  voters.map((each) => crash(each)),
  candidates.map(stallDisk),
  // A program may store its term and its vote separately.
  oneOf([3, until('diskStep', candidates.length, candidates.length)], [1, until('diskStep', 2 * candidates.length)]),
  voters.map(restart),
  wait(10),
]

/** Usually makes a server of the left minority the leader of all. */
const elect = ({ left, right, pivots }: Groups): Steps => [
  nominate(left, [...right, ...pivots]),
  left.map(resumeDisk),
  commit,
]

// --- elections

/** Leaves both minorities in the same term without a leader. The pivots may have missed the last values and terms. */
const evenStart = ({ left, right, pivots }: Groups): Steps => {
  const rivals = [...left, ...right]
  const lag = [pivots.map((each) => crash(each)), commit]
  return [oneOf([1, []], [4, [maybe(commit), oneOf([2, lag], [1, commit]), roundTrip, rivals.map(reboot)]])]
}

/** Both minorities ask for votes in one term. The second request arrives at some point of the first one's election. */
const splitVote = (groups: Groups): Steps => {
  const { left, right, pivots } = groups
  const apart = [heal, separate(left, right)]
  const forget = [pivots.map(reboot), wait(10)]
  const firstElection = oneOf(
    [2, [left.map(resumeDisk), events(8), rarely(forget)]],
    [4, [left.map(resumeDisk), wait(20, 60), rarely(propose), rarely(forget)]],
    // The first candidate does not know yet that it has won, so no log has changed.
    [3, [hold(pivots, left), left.map(resumeDisk), wait(25), maybe(forget)]],
    // The second request arrives while the pivots store their answer to the first.
    [2, [pivots.map((each) => slowDisk(each, 10)), left.map(resumeDisk), wait(1, 60), rarely(forget)]],
    // The winner loses its majority, and then gets the request itself.
    [1, [left.map(resumeDisk), wait(25), left.map(isolate), waitOneOf(300, 600), connectAllBut(pivots)]],
    // The requests of the candidates cross.
    [1, [maybe(left.map(resumeDisk), wait(25)), heal, left.map(resumeDisk)]],
  )
  return [
    [evenStart(groups), apart, nominate([...left, ...right], pivots), firstElection],
    [right.map(resumeDisk), wait(30), apart, wait(10), propose, propose],
  ]
}

/** The votes for one minority arrive during its next election, in which the pivots have voted for the other. */
const lateVote = (groups: Groups): Steps => {
  const { left, right, pivots } = groups
  const rivals = [...left, ...right]
  const election = (first: readonly ServerId[]): Steps => [first.map(resumeDisk), wait(30), rivals.map(resumeDisk)]
  return [
    [evenStart(groups), separate(left, right), nominate(rivals, pivots), hold(pivots, rivals), election(left)],
    [roundTrip, nominate(rivals, pivots), heal, separate(left, right), hold(pivots, left), wait(10), election(right)],
    [heal, separate(left, right), wait(30), propose, propose],
  ]
}

/** Messages take about as long as a timeout, so that elections overlap. This also splits votes that follow a pre-vote. */
const turmoil = ({ servers }: Groups): Steps => {
  const slowLinks = servers.flatMap((from) =>
    servers
      .filter((to) => to !== from)
      .map((to) => fc.constantFrom(1, 30, 100, 200).map((factor): Command => ({ kind: 'slowLink', from, to, factor }))),
  )
  const anyReboot = using(fc.constantFrom(...servers), reboot)
  return [
    maybe(commit, servers.map(reboot)),
    slowLinks,
    repeat(between(3, 8), wait(100, 500), submit, rarely(anyReboot)),
  ]
}

// --- clients

/** The leader has values and reads in progress when it is replaced. It then gets the old responses before the news. */
const deposedLeader = ({ left, right, pivots }: Groups): Steps => {
  const others = [...right, ...pivots]
  const lastWords = [hold(others, left), either(propose, heartbeat, [submit, roundTrip])]
  const comeback = either(heal, [heal, hold(left, others), events(4), hold(others, left), roundTrip, heal])
  return [maybe(heartbeat), oneOf([3, lastWords], [1, []]), left.map(isolate), maybe(load), commit, comeback, roundTrip]
}

/** A rival has timed out long ago, and asks for votes while the leader's lease may still run. */
const suddenRival = ({ left, right, pivots }: Groups): Steps => [
  [heartbeat, right.map(isolate), right.map(stallDisk), waitOneOf(600, 1000)],
  [heal, separate(left, [...right, ...pivots]), maybe(pivots.map(reboot))],
  [oneOf([2, wait(10)], [1, wait(100, 500)]), right.map(resumeDisk), commit],
]

/** The leader fails just after a commit that no follower knows of. The successor's only follower lacks that value. */
const uninformedSuccessor = (groups: Groups): Steps => {
  const { servers, left, right } = groups
  return [
    [right.map((each) => either(isolate(each), anyCrash(each))), maybe(commit), until('delivery')],
    [dropMessages(groups), left.map(anyCrash), heal, maybe(servers.map(reboot), left.map(isolate)), right.map(restart)],
    commit,
  ]
}

/** The leader's process stops until another leader has committed a value, while its clock continues. */
const pausedLeader = ({ left, right, pivots }: Groups): Steps => [
  maybe(submit, events(6)),
  left.map((server): Command => ({ kind: 'pause', server, ms: 60_000 })),
  commit,
  maybe(hold([...right, ...pivots], left)),
  left.map((server): Command => ({ kind: 'repair', server })),
  roundTrip,
]

// --- single messages

/** Old messages arrive after newer ones, at the only follower that has the values. The leader then fails. */
const overtakenMessages = ({ left, right }: Groups): Steps => [
  [oneOf([3, right.map(isolate)], [1, []]), disorder(30, 50), repeat(between(2, 6), submit, maybe(briefly))],
  [either(until('delivery'), roundTrip), disorder(0), either(left.map(anyCrash), left.map(isolate))],
  [waitOneOf(30, 300), connectAllBut(left), commit],
]
