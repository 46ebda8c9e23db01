/**
 * A phase of `zab conform HOST:PORT`. Concurrent clients run in short rounds, and each round's history is
 * checked on its own. A finding therefore ends nothing, and its counterexample is small.
 */
import { randomBytes } from 'node:crypto'
import type { Limitations } from '../../api/omissions.js'
import { withoutParts } from '../../api/omissions.js'
import type { Difference, NotChecked } from '../../api/result.js'
import type { Cause } from '../../api/round-diagnosis.js'
import { diagnose, explains } from '../../api/round-diagnosis.js'
import type { RoundPlan } from '../../api/round-plans.js'
import { plansFor } from '../../api/round-plans.js'
import { meaningOf } from '../../history/errors.js'
import type { HistoryEvent } from '../../history/event.js'
import type { Round, Target } from './round.js'
import { recordRound } from './round.js'
import { pluralize } from '../../../src/text/quantities.js'

export interface ClientsOptions extends Limitations {
  readonly seed: number
  /** No round starts after this time, provided that each kind of round has run. May be Infinity if `rounds` is given. */
  readonly durationMs: number
  /** The maximum number of rounds. */
  readonly rounds?: number | undefined
  /** The time for which a client waits for a reply or for a session. The default suits real servers. */
  readonly timeoutMs?: number
  readonly stop: AbortSignal
  /** The time allowed for the cleanup after an interrupt. The default is short, because a user is waiting. */
  readonly cleanupMs?: number
  /** Receives the history of every round. */
  readonly onHistory?: ((name: string, text: string) => void) | undefined
  readonly onProgress?: (counts: ReadonlyMap<string, number>) => void
}

export interface ClientsResult {
  /** One violation per cause. */
  readonly differences: readonly Difference[]
  readonly counts: ReadonlyMap<string, number>
  /** The histories that the differences and the reasons cite, by file name, in the format of `zab check history`. */
  readonly histories: ReadonlyMap<string, string>
  /** The reasons why the phase is inconclusive. It passes if this list and `differences` are empty. */
  readonly reasons: readonly string[]
  readonly notChecked: readonly NotChecked[]
  /** What the clients left behind, one sentence each. */
  readonly notes: readonly string[]
}

/** The default timeout. An ensemble may first have to detect the loss of its leader, and then elect another. */
const TIMEOUT_MS = 30_000
const CLEANUP_MS = 2000
/** A run with fewer checked responses is inconclusive, as is a run in which most requests have none. */
const MIN_RESPONSES = 100
/** A round that loses more connections is inconclusive. The failure of a server costs each client about one. */
const MAX_LOSSES = 15
/** A round on a slow server sends fewer requests, so that it takes at most this share of the duration, and a minute. */
const ROUND_SHARE = 1 / 4
const MAX_ROUND_MS = 60_000
/** The run ends once this many rounds are inconclusive or have left nodes behind. */
const MAX_PROBLEMS = 10

/** Runs concurrent clients against a server or an ensemble, and checks their histories. */
export const runClients = async (target: Target, options: ClientsOptions): Promise<ClientsResult> => {
  const { seed, durationMs, rounds = Infinity, timeoutMs = TIMEOUT_MS, cleanupMs = CLEANUP_MS, stop } = options
  const plans = plansFor(options)
  const findings = new Findings(options.onHistory)
  const prefix = `/zab-conform-${randomBytes(4).toString('hex')}`
  const endMs = performance.now() + durationMs
  const required = Math.min(plans.length, rounds)
  let done = 0
  for (const plan of cycle(plans)) {
    const isLate = performance.now() >= endMs && (done >= required || findings.hasStalled())
    if (done >= rounds || isLate || stop.aborted || findings.isBlocked()) break
    done += 1
    const root = `${prefix}-${done}`
    const limits = { timeoutMs, cleanupMs, maxDurationMs: Math.min(durationMs * ROUND_SHARE, MAX_ROUND_MS) }
    const round = await recordRound({ ...target, ...limits, plan, root, seed: seed * 1000 + done, stop })
    findings.add(`history-${done}.ndjson`, root, plan, round)
    options.onProgress?.(findings.counts)
  }
  const incomplete =
    done < required ? [`the clients completed only ${done} of ${pluralize(required, 'kind')} of rounds`] : []
  return findings.result(incomplete, leftOutBy(plans, rounds, target))
}

/** Returns what these plans leave out in a run with this limit on rounds. */
const leftOutBy = (plans: readonly RoundPlan[], rounds: number, { servers }: Target): readonly NotChecked[] => [
  ...[...new Map(plans.flatMap(({ omissions }) => [...omissions]))].map(([name, why]) => {
    const isEverywhere = plans.every(({ omissions }) => omissions.has(name))
    return { what: `${name} in ${isEverywhere ? 'the' : 'some'} rounds of the concurrent clients`, why }
  }),
  ...(rounds < plans.length
    ? [{ what: `${plans.length - rounds} of ${plans.length} kinds of rounds`, why: `--cases is ${rounds}` }]
    : []),
  ...(servers.length > 1 ? [SYNC_AT_LEADER] : []),
]

const SYNC_AT_LEADER: NotChecked = {
  what: 'sync by a concurrent client at the leader, or at a server that does not name its role',
  why: "a sync at Apache ZooKeeper's leader can miss a write",
}

function* cycle<A>(elements: readonly A[]): Generator<A, void> {
  while (elements.length > 0) yield* elements
}

/** The accumulated results of the rounds. */
class Findings {
  readonly counts = new Map<string, number>()
  /** Invariant: no cause explains another. */
  private causes: readonly Cause[] = []
  private readonly histories = new Map<string, string>()
  private readonly reasons: string[] = []
  private readonly leftovers: string[] = []
  /** The parts of the histories that the checker accepted without a check. */
  private readonly gaps: string[] = []
  private inconclusiveRounds = 0
  private obstacle: string | undefined

  constructor(private readonly onHistory: ClientsOptions['onHistory']) {}

  /** Checks the history of a round, and keeps it if it shows something new. */
  add(name: string, root: string, { conditions, omissions }: RoundPlan, round: Round): void {
    const events = round.events.map((event) => withoutParts([...omissions.keys()], event))
    const text = events.map((event) => `${JSON.stringify(event)}\n`).join('')
    this.onHistory?.(name, text)
    const counts = countsOf(round)
    for (const [key, count] of Object.entries(counts)) this.counts.set(key, (this.counts.get(key) ?? 0) + count)
    const diagnosis = diagnose(name, events, conditions, omissions)
    this.gaps.push(...diagnosis.gaps)
    const isCovered = (cause: Cause, known: Cause): boolean =>
      explains(known, cause) || (known.difference.id === cause.difference.id && !explains(cause, known))
    const found = diagnosis.causes.filter((cause) => !this.causes.some((known) => isCovered(cause, known)))
    this.causes = [...this.causes.filter((known) => !found.some((cause) => explains(cause, known))), ...found]
    const reasons = round.obstacle === undefined ? [...diagnosis.reasons] : []
    const { losses } = round
    if (losses.length > MAX_LOSSES)
      reasons.push(`${name}: the clients lost ${pluralize(losses.length, 'connection')} (${losses[0]})`)
    this.reasons.push(...reasons)
    if (reasons.length > 0) this.inconclusiveRounds += 1
    if (found.length + reasons.length > 0) this.histories.set(name, text)
    if (!round.isRemoved) this.leftovers.push(root)
    this.obstacle = this.has('clients/unavailable') ? 'the server did not return' : round.obstacle
  }

  /** True if further rounds are pointless. */
  isBlocked(): boolean {
    return this.obstacle !== undefined || this.inconclusiveRounds + this.leftovers.length >= MAX_PROBLEMS
  }

  /** True if a round has waited for a timeout, as each further round may. */
  hasStalled(): boolean {
    return this.has('clients/missing-reply')
  }

  result(incomplete: readonly string[], leftOut: readonly NotChecked[]): ClientsResult {
    const { counts, histories, obstacle, leftovers, gaps } = this
    const responses = counts.get('checked responses') ?? 0
    const requests = counts.get('requests') ?? 0
    const isEnough = responses >= MIN_RESPONSES && 2 * responses >= requests
    const tooFew = isEnough
      ? []
      : [`the clients got only ${pluralize(responses, 'result')} for ${pluralize(requests, 'request')}`]
    const early = obstacle === undefined ? [...incomplete, ...tooFew].slice(0, 1) : [obstacle]
    const notes = leftovers.length === 0 ? [] : [`The clients could not delete ${leftovers.join(', ')}.`]
    const undecided = gaps.slice(0, 1).map((first) => ({
      what: `parts of the client histories (${gaps.length} in all)`,
      why: `the histories cannot show them. The first is ${first}`,
    }))
    const differences = this.causes.map(({ difference }) => difference)
    return {
      differences,
      counts,
      histories,
      reasons: [...this.reasons, ...early],
      notChecked: [...leftOut, ...undecided],
      notes,
    }
  }

  private has(id: string): boolean {
    return this.causes.some(({ difference }) => difference.id === id)
  }
}

/** True if the event is a response that the sequential model checks. */
const isChecked = (event: HistoryEvent): boolean =>
  event.event === 'return' && meaningOf('create', event.result.error ?? 'OK') === 'modelled'

const countsOf = ({ events, losses }: Round) => {
  const count = (kind: HistoryEvent['event']): number => events.filter(({ event }) => event === kind).length
  return {
    rounds: 1,
    requests: count('invoke'),
    'checked responses': events.filter(isChecked).length,
    'requests of unknown outcome': count('unknown'),
    'watch events': count('watch'),
    connections: count('connected'),
    'connections lost unexpectedly': losses.length,
  }
}
