/**
 * Generates `spec/vectors/steps`. Each vector is one run of one server, with its events and the core's effects.
 *
 * The runs are selected so that each premise evaluates to true at least once and to false at least once. If no run
 * produces an outcome, a direct call of the premise covers it.
 */
import { writeFileSync } from 'node:fs'
import { isRight } from 'fp-ts/lib/Either.js'
import { sample } from '../../../model/schedules/combinators.js'
import { schedules } from '../../../model/schedules/schedules.js'
import { faultNames } from '../../../model/simulator/faults.js'
import { runSchedule } from '../../../model/simulator/schedule.js'
import { nodeProgram } from '../../../oracle/node/program.js'
import { makeReference } from '../../../oracle/node/reference.js'
import type { Random } from '../../../model/simulator/random.js'
import { makeRandom, pick } from '../../../model/simulator/random.js'
import type { QuorumSystem } from '../../../src/core/quorum.js'
import type { PremiseId, Rules } from '../../../src/core/rules.js'
import { rules } from '../../../src/core/rules.js'
import { UNTRUSTED } from '../../../src/core/zxid.js'

const SIMULATIONS = 400
const FILE = new URL('../../../spec/vectors/steps/steps.json', import.meta.url)

interface Line {
  readonly event: unknown
  readonly effects: unknown
}

interface ServerRun {
  readonly lines: Line[]
  /** Maps a premise outcome, such as `DISC-4.newer true`, to the number of lines needed to reach it. */
  readonly reached: Map<string, number>
}

const simulations = schedules({
  ...{ voters: 3, observers: 1, clients: 1, isPlain: true },
  faults: faultNames.filter((fault) => fault !== 'reconfigure'),
  workloads: ['random', 'frequentElections', 'uncommittedTails', 'crashesDuringSync', 'quickRestarts'],
})

/** Returns every server run, from start to crash, in several hundred simulations. */
const simulatedRuns = (): readonly ServerRun[] => {
  const runs: ServerRun[] = []
  for (let index = 0; index < SIMULATIONS; index += 1) {
    const { options, commands } = sample(simulations, index)
    const servers = new Map<number, { run: ServerRun; answer: ReturnType<typeof makeReference> }>()
    const ask: Parameters<typeof nodeProgram>[0] = (server, line) => {
      const event: unknown = JSON.parse(line)
      if (line.startsWith('{"kind":"Started"')) {
        const run: ServerRun = { lines: [], reached: new Map() }
        runs.push(run)
        servers.set(server, { run, answer: makeReference({ rules: instrumentedRules(run) }) })
      }
      const known = servers.get(server)
      if (known === undefined) throw new Error('a server received an event before Started')
      const answer = known.answer(line)
      if (isRight(answer)) known.run.lines.push({ event, effects: JSON.parse(answer.right) })
      return answer
    }
    runSchedule(
      { ...options, isUnchecked: true },
      commands,
      nodeProgram(ask, () => true),
    )
  }
  return runs
}

/** Extends prefixes of the given runs with random events, to cover input that correct servers never produce. */
const fuzzedRuns = (runs: readonly ServerRun[]): readonly ServerRun[] =>
  Array.from({ length: FUZZED_RUNS }, (_, seed) => {
    const random = makeRandom(seed)
    const former = runs[random.below(runs.length)]?.lines ?? []
    const run: ServerRun = { lines: [], reached: new Map() }
    const answer = makeReference({ rules: instrumentedRules(run) })
    const feed = (event: unknown): void => {
      const response = answer(JSON.stringify(event))
      if (isRight(response)) run.lines.push({ event, effects: JSON.parse(response.right) })
    }
    for (const { event } of former.slice(0, random.between(1, 30))) feed(event)
    for (let count = 0; count < FUZZED_EVENTS; count += 1) feed(randomEvent(random, former[0]?.event))
    return run
  })

// --- hand-written runs for cases that random runs rarely reach

const zxidOf = (epoch: number, counter: number) => ({ epoch, counter })
const entryOf = (epoch: number, counter: number) => ({
  zxid: zxidOf(epoch, counter),
  transaction: `${epoch}:${counter}`,
})
const voteFor = (leader: number) => ({ leader, zxid: zxidOf(9, 9), peerEpoch: 9 })

/** Runs server 1 of three from the given durable state. Every write becomes durable immediately. */
const directed = (durable: object, events: readonly object[], voters = [1, 2, 3]): ServerRun => {
  const run: ServerRun = { lines: [], reached: new Map() }
  const answer = makeReference({ rules: instrumentedRules(run) })
  const feed = (event: object): void => {
    const response = answer(JSON.stringify(event))
    if (!isRight(response)) return
    const effects: unknown = JSON.parse(response.right)
    run.lines.push({ event, effects })
    const tokens = Array.isArray(effects) ? effects.flatMap((effect: { token?: number }) => effect.token ?? []) : []
    const last = tokens.at(-1)
    if (last !== undefined) feed({ kind: 'Persisted', token: last })
  }
  const timing = {
    ...{ tickTimeMs: 500, initLimit: 10, syncLimit: 4, finalizeWaitMs: 200, minNotificationIntervalMs: 200 },
    ...{ maxNotificationIntervalMs: 3000, reconnectDelayMs: 100 },
  }
  feed({
    kind: 'Started',
    config: { self: 1, voters, observers: [], timing },
    durable: { acceptedEpoch: 2, currentEpoch: 2, base: zxidOf(0, 0), entries: [], trusted: true, ...durable },
  })
  for (const event of events) feed(event)
  return run
}

const votes = (from: number, vote: object, state = 'LOOKING'): object => ({
  ...{ kind: 'Notified', from },
  notification: { state, vote, round: 1 },
})
const messageFrom = (from: number, side: string, message: object): object => ({ kind: 'Received', from, side, message })
const registers = (from: number, acceptedEpoch: number): readonly object[] => [
  { kind: 'Connected', from, side: 'learner' },
  messageFrom(from, 'learner', { type: 'FOLLOWERINFO', role: 'participant', acceptedEpoch }),
]
const reports = (from: number, lastZxid: object): object =>
  messageFrom(from, 'learner', { type: 'ACKEPOCH', currentEpoch: 1, lastZxid })

/**
 * Returns a run in which server 1 is elected, and servers 2 and 3 join in that order. `log` is the last zxid that
 * server 3 reports.
 */
const leads = (
  durable: { readonly last: object; readonly acceptedEpoch?: number; readonly currentEpoch?: number },
  log: object,
  promised = 1,
): ServerRun => {
  const { last, ...disk } = durable
  const own = { leader: 1, zxid: last, peerEpoch: disk.currentEpoch ?? 2 }
  const start = [votes(2, own), votes(3, own), { kind: 'TimerFired', timer: 'election.finalize' }]
  return directed(disk, [
    ...start,
    ...registers(2, 1),
    reports(2, zxidOf(1, 1)),
    ...registers(3, promised),
    reports(3, log),
  ])
}

/** Returns a run in which server 1 follows server 3 and receives `messages` from it. */
const follows = (entries: readonly object[], ...messages: readonly object[]): ServerRun =>
  directed({ entries }, [
    ...[votes(2, voteFor(3)), votes(3, voteFor(3)), { kind: 'TimerFired', timer: 'election.finalize' }],
    { kind: 'Connected', from: 3, side: 'leader' },
    ...messages.map((message) => messageFrom(3, 'leader', message)),
  ])

const history = {
  last: zxidOf(2, 2),
  base: zxidOf(1, 4),
  entries: [entryOf(1, 5), entryOf(1, 6), entryOf(2, 1), entryOf(2, 2)],
}
const directedRuns = (): readonly ServerRun[] => [
  ...[zxidOf(1, 3), zxidOf(2, 0), zxidOf(1, 0), zxidOf(5, 0), zxidOf(1, 7)].map((log) => leads(history, log)),
  leads(history, zxidOf(1, 5), 7),
  leads(
    {
      ...{ last: zxidOf(3, 1), acceptedEpoch: 3, currentEpoch: 3 },
      ...{ base: zxidOf(1, 2), entries: [entryOf(1, 3), entryOf(3, 1)] },
    },
    zxidOf(2, 0),
  ),
  leads({ last: zxidOf(2, 2), acceptedEpoch: 2_147_483_646 }, zxidOf(0, 0)),
  // A voter proposes a server that is not a voter.
  directed({}, [votes(2, voteFor(4))]),
  // A server with an unknown loss: the other voters are complete, or one of them has also lost its data.
  directed({ trusted: false }, [votes(2, voteFor(3)), votes(3, voteFor(3))]),
  directed({ trusted: false }, [votes(2, voteFor(2)), votes(3, { leader: 3, zxid: UNTRUSTED, peerEpoch: 0 })]),
  directed({ trusted: false }, [votes(2, { leader: 2, zxid: zxidOf(1, 1), peerEpoch: 1 }), votes(3, voteFor(3))]),
  // With two voters, the only quorum contains the complete one.
  directed({ trusted: false }, [votes(2, { leader: 2, zxid: zxidOf(1, 1), peerEpoch: 1 })], [1, 2]),
  follows([], { type: 'LEADERINFO', epoch: 1 }),
  follows([entryOf(1, 1), entryOf(1, 3)], { type: 'LEADERINFO', epoch: 3 }, { type: 'TRUNC', zxid: zxidOf(1, 2) }),
]

const FUZZED_RUNS = 6000
const FUZZED_EVENTS = 6
const EPOCHS = [0, 1, 2, 3, 5000, 2_147_483_646] as const

const randomEvent = (random: Random, start: unknown): unknown => {
  const epoch = pick(random, EPOCHS)
  const zxid = { epoch: random.below(4), counter: random.below(6) }
  const entry = { zxid, transaction: `wild ${random.below(3)}` }
  const from = random.between(1, 4)
  const [toLeader, toLearner] = [
    [
      { type: 'FOLLOWERINFO', role: 'participant', acceptedEpoch: epoch },
      { type: 'ACKEPOCH', currentEpoch: Math.min(epoch, 5000), lastZxid: zxid },
      { type: 'ACK', zxid },
    ],
    [
      ...[{ type: 'LEADERINFO', epoch }, { type: 'NEWLEADER', epoch }, { type: 'UPTODATE' }],
      ...(['DIFF', 'TRUNC', 'SNAP', 'COMMIT'] as const).map((type) => ({ type, zxid })),
      ...(['PROPOSAL', 'INFORM'] as const).map((type) => ({ type, entry })),
    ],
  ] as const
  const vote = {
    leader: random.between(1, 3),
    zxid,
    peerEpoch: random.below(8) === 0 ? 2_147_483_647 : random.below(4),
  }
  const states = ['LOOKING', 'FOLLOWING', 'LEADING'] as const
  const epochs = { acceptedEpoch: random.below(3), currentEpoch: random.below(3) }
  switch (random.below(8)) {
    case 0:
      return { kind: 'Notified', from, notification: { state: pick(random, states), vote, round: random.below(5) } }
    case 1:
      return { kind: 'Persisted', token: random.between(1, 20) }
    case 2:
      return { kind: 'Submitted', transaction: entry.transaction }
    case 3:
      return { kind: 'Connected', from, side: random.below(2) === 0 ? 'leader' : 'learner' }
    case 4: {
      const durable = { ...epochs, base: { epoch: 0, counter: 0 }, entries: [], trusted: random.below(3) > 0 }
      return typeof start === 'object' ? { ...start, durable } : start
    }
    case 5:
      return { kind: 'Received', from, side: 'learner', message: pick<unknown>(random, toLeader) }
    default:
      return { kind: 'Received', from, side: 'leader', message: pick<unknown>(random, toLearner) }
  }
}

const isListed = (servers: unknown, server: number): boolean => Array.isArray(servers) && servers.includes(server)

/** Wraps the rules to record the outcome of each premise. */
const instrumentedRules = ({ lines, reached }: ServerRun): Rules => {
  const premises = Object.fromEntries(
    Object.entries(rules.premises).map(([name, premise]) => [
      name,
      (...args: readonly unknown[]) => {
        const verdict = Reflect.apply(premise, undefined, args) as boolean // Every premise returns a boolean.
        const key = `${name} ${verdict}`
        if (!reached.has(key)) reached.set(key, lines.length + 1)
        return verdict
      },
    ]),
  ) as unknown as Rules['premises'] // The wrappers keep the names and signatures.
  return { ...rules, premises }
}

const wanted = Object.keys(rules.premises).flatMap((name) => [`${name} true`, `${name} false`])

/** Greedily selects the shortest run for each premise outcome that is not yet covered. */
const selectRuns = (runs: readonly ServerRun[]) => {
  const missing = new Set(wanted)
  const chosen: { readonly run: ServerRun; readonly length: number }[] = []
  for (const key of wanted) {
    if (!missing.has(key)) continue
    const best = runs
      .flatMap((run) => {
        const length = run.reached.get(key)
        return length === undefined ? [] : [{ run, length }]
      })
      .reduce<(typeof chosen)[number] | undefined>(
        (shortest, each) => (shortest === undefined || each.length < shortest.length ? each : shortest),
        undefined,
      )
    if (best === undefined) continue
    chosen.push(best)
    for (const [other, length] of best.run.reached) if (length <= best.length) missing.delete(other)
  }
  return { chosen, missing: [...missing] }
}

// --- premise outcomes that no run reaches

const NEW_CONFIGURATION = zxidOf(2, 7)
const THREE: QuorumSystem = { kind: 'Majority', voters: [1, 2, 3] }
const FIVE: QuorumSystem = { kind: 'Majority', voters: [1, 2, 3, 4, 5] }
const DIFF_LIMIT = { share: 0.33, transactions: 1000 }

/** The arguments for direct premise calls. A set of servers is written as an array. */
const directCalls: readonly (readonly [PremiseId, ...(readonly unknown[])])[] = [
  ['ELEC-10.reaches', zxidOf(1, 3), zxidOf(1, 3)],
  ['ELEC-10.reaches', zxidOf(1, 2), zxidOf(1, 3)],
  ['DISC-8.newerConfiguration', NEW_CONFIGURATION, zxidOf(1, 3)],
  ['SYNC-4.joined', { isWhole: true, share: 0.1, transactions: 400 }, zxidOf(1, 3), zxidOf(1, 3)],
  ['SYNC-4.small', { share: 0.1, transactions: 400 }, DIFF_LIMIT],
  ['SYNC-4.small', { share: 0.1, transactions: 1001 }, DIFF_LIMIT],
  ['SYNC-4.small', { share: 0.5, transactions: 400 }, DIFF_LIMIT],
  ['BCAST-1.counterLeft', zxidOf(3, 0xffff_fffe)],
  ['RECFG-1.single', NEW_CONFIGURATION, NEW_CONFIGURATION],
  ['RECFG-1.single', zxidOf(1, 3), NEW_CONFIGURATION],
  ['RECFG-2.quorum', [THREE, FIVE], [1, 2, 4]],
  ['RECFG-2.quorum', [THREE, FIVE], [1, 4, 5]],
  ['RECFG-7.newer', NEW_CONFIGURATION, zxidOf(1, 3)],
  ['RECFG-7.newer', NEW_CONFIGURATION, NEW_CONFIGURATION],
]

const answers = directCalls.map(([premise, ...given]) => {
  const args = premise === 'RECFG-2.quorum' ? [given[0], (server: number) => isListed(given[1], server)] : given
  const holds = Reflect.apply(rules.premises[premise], undefined, args) as boolean // Every premise returns a boolean.
  return { premise, given, holds }
})

const simulated = simulatedRuns()
const { chosen, missing } = selectRuns([...simulated, ...fuzzedRuns(simulated), ...directedRuns()])
const vectors = chosen.map(({ run, length }, index) => ({
  name: `life ${index + 1}`,
  premises: [...run.reached].filter(([, at]) => at <= length).map(([key]) => key),
  lines: run.lines.slice(0, length),
}))
const uncovered = missing.filter((key) => !answers.some(({ premise, holds }) => `${premise} ${holds}` === key))
if (uncovered.length > 0) throw new Error(`no vector covers ${uncovered.join(', ')}; add a run or a direct call`)
writeFileSync(FILE, `${JSON.stringify({ version: 1, answers, vectors }).replaceAll('{"event":', '\n{"event":')}\n`)
process.stdout.write(
  `${vectors.length} runs, ${vectors.reduce((sum, { lines }) => sum + lines.length, 0)} steps; covered by direct calls: ${missing.join(', ')}\n`,
)
