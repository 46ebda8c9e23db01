/** Runs generated programs, shrinks each difference, and then avoids it. */
import { sample } from '../../../simulation/schedules/combinators.js'
import { shrink } from '../../../simulation/schedules/shrink.js'
import { differencesIn, findingsIn } from '../../api/causes.js'
import { isOutage, SESSION_RESUMPTION } from '../../api/features.js'
import { idOf, PIPELINED_BEHIND_SET_ACL } from '../../api/finding.js'
import { isHabit } from '../../api/habits.js'
import { showOccurrence } from '../../api/known-differences.js'
import { isUnusual } from '../../api/omissions.js'
import type { Program } from '../../api/prediction.js'
import { predict, selectActions } from '../../api/prediction.js'
import { candidates, simplification } from '../../api/programs.js'
import type { CheckResult, Difference, Feature, NotChecked } from '../../api/result.js'
import { GENERATED, outcomeWith } from '../../api/result.js'
import type { Trait } from '../../api/traits.js'
import { traitsOf, WRITE_BEHIND_SET_ACL } from '../../api/traits.js'
import type { Transcript } from '../../api/transcript.js'
import type { PlayOptions } from './play-all.js'
import { playAll } from './play-all.js'
import type { Target } from './round.js'
import { pluralize } from '../../../src/text/quantities.js'

export interface GeneratedOptions extends Pick<PlayOptions, 'stop' | 'limits'> {
  readonly seed: number
  /** The number of rounds, of ten programs each. May be Infinity. */
  readonly rounds: number
  /** No further round starts after this time. May be Infinity. */
  readonly durationMs: number
  /** The time limit for shrinking one program. May be Infinity. */
  readonly shrinkMs?: number
  readonly unsupported: readonly Feature[]
  /** What the server did in the recorded scenarios. */
  readonly transcripts: readonly Transcript[]
  readonly onProgress?: (text: string) => void
}

const PROGRAMS_PER_ROUND = 10
const SHRINK_MS = 15_000
/** After this many counterexamples with one id, the programs avoid what they have in common. */
const EXAMPLES_PER_ID = 3

/** These differences affect one field of a reply, so the rest of a program can still be compared. */
const LOCAL = /^(?:stat\.|data\.null|reply\.stale|multi\.header)|\.body\//

/** True if later programs need not avoid the difference. Without a reply to closeSession, each would have to wait. */
const canIgnore = (id: string): boolean => LOCAL.test(id) || (isHabit(id) && id !== 'closeSession.no-reply')

/** Runs the rounds of programs. The same seed gives the same ones, as long as the server responds in the same way. */
export const runPrograms = (target: Target, options: GeneratedOptions): Promise<CheckResult> =>
  new Campaign(target, options).run()

class Campaign {
  private readonly differences: Difference[] = []
  /** No new program has all traits of one of these combinations. Invariant: none contains another. */
  private avoided: readonly (readonly Trait[])[] = []
  /** The ids that need no further counterexample. */
  private readonly ignored = new Set<string>()
  /** The traits of the counterexamples for each id. */
  private readonly examples = new Map<string, readonly (readonly Trait[])[]>()
  private readonly unsupported: readonly Trait[]
  private readonly endMs: number
  private programs = 0
  private responses = 0
  /** Why a program has no verdict. */
  private obstacle: string | undefined

  constructor(
    private target: Target,
    private readonly options: GeneratedOptions,
  ) {
    this.unsupported = options.unsupported.map((feature) => (feature === SESSION_RESUMPTION ? 'reconnect' : feature))
    this.endMs = performance.now() + options.durationMs
    for (const finding of options.transcripts.flatMap(findingsIn)) {
      const { scenario } = finding.transcript
      if (isUnusual(scenario)) continue
      if (canIgnore(idOf(finding))) this.ignored.add(idOf(finding))
      else this.avoid(idOf(finding), traitsOf(scenario.steps.slice(0, finding.step + 1)))
    }
  }

  async run(): Promise<CheckResult> {
    const { rounds, onProgress } = this.options
    for (let round = 0; round < rounds && this.obstacle === undefined; round++) {
      if (round > 0 && performance.now() >= this.endMs) break
      const programs = Array.from({ length: PROGRAMS_PER_ROUND }, (_, at) => this.draw(round * PROGRAMS_PER_ROUND + at))
      for (const [program, transcript] of await this.play(programs)) await this.examine(program, transcript)
      // All programs of a round, and their shrinking, go to one server. The next round goes to another.
      const { servers } = this.target
      this.target = { ...this.target, servers: [...servers.slice(1), ...servers.slice(0, 1)] }
      onProgress?.(pluralize(this.programs, 'program'))
    }
    const { differences, obstacle, programs, responses } = this
    return {
      outcome: obstacle === undefined ? outcomeWith(differences) : { kind: 'NotRun', reason: obstacle },
      differences,
      notChecked: this.leftOut(),
      notes: [`${pluralize(programs, 'generated program')} got ${pluralize(responses, 'response')}`],
    }
  }

  /** Draws a program that lacks one trait of each avoided combination. That trait rotates, so each is still tested. */
  private draw(index: number): Program {
    const forbidden = [...this.unsupported]
    for (const traits of this.avoided)
      if (!traits.some((trait) => forbidden.includes(trait))) forbidden.push(traits[index % traits.length] ?? '')
    return selectActions(sample(candidates, Math.imul(this.options.seed, 1_000_003) + index), forbidden)
  }

  /** Returns the programs that have a verdict. They wait for no event, because a later reply must follow it. */
  private async play(programs: readonly Program[]): Promise<readonly (readonly [Program, Transcript])[]> {
    const limits = { ...this.options.limits, eventMs: 0 }
    const { results, unattributed } = await playAll(this.target, programs.map(predict), {
      ...this.options,
      limits,
      onProgress: undefined,
    })
    this.differences.push(...differencesIn(unattributed).filter(isOutage))
    return [...results.values()].flatMap((result, at) => {
      if (result.kind === 'Played') return [[programs[at] ?? [], result.transcript] as const]
      this.obstacle ??= result.kind === 'NotRun' ? result.reason : result.why
      return []
    })
  }

  /** Reports the new differences in a transcript. */
  private async examine(program: Program, transcript: Transcript): Promise<void> {
    this.programs += 1
    this.responses += transcript.entries.filter(({ kind }) => kind === 'Reply').length
    const findings = findingsIn(transcript).toSorted((one, other) => one.step - other.step)
    const ids = [...new Set(findings.map(idOf))].filter((id) => !this.ignored.has(id))
    for (const id of ids.filter(isHabit)) this.report(id, transcript, [])
    // What follows a violation that is not local may be its effect, but an outage always counts.
    const first = ids.find((id) => !isHabit(id) && !LOCAL.test(id))
    for (const id of ids.filter((each) => !isHabit(each)))
      if (first === undefined || ids.indexOf(id) <= ids.indexOf(first) || isOutage({ id }))
        await this.pursue(id, program, transcript)
  }

  private async pursue(id: string, program: Program, transcript: Transcript): Promise<void> {
    // The program may have been drawn before the same difference was avoided.
    if (this.examples.has(id) && this.isAvoided(traitsOf(transcript.scenario.steps))) return
    const { smallest, isMinimal } = await this.shrink(id, program, transcript)
    const traits = traitsOf(smallest.scenario.steps)
    // This race has one cause, however far it has shrunk.
    if (id === PIPELINED_BEHIND_SET_ACL) this.report(id, smallest, [WRITE_BEHIND_SET_ACL])
    else if (isMinimal) this.report(id, smallest, traits)
    else this.reportUnshrunk(id, smallest)
  }

  private async shrink(id: string, program: Program, transcript: Transcript) {
    const endMs = Math.min(performance.now(), this.endMs) + (this.options.shrinkMs ?? SHRINK_MS)
    const isOver = (): boolean => this.obstacle !== undefined || performance.now() > endMs
    let smallest = transcript
    const retry = async (candidate: Program): Promise<Program | undefined> => {
      if (traitsOf(predict(candidate).steps).some((trait) => this.unsupported.includes(trait))) return undefined
      this.options.onProgress?.(`shrinking ${id}`)
      const [[, again] = []] = await this.play([candidate])
      if (again === undefined) return undefined
      const found = differencesIn([again])
      this.differences.push(...found.filter((each) => isOutage(each) && each.id !== id))
      if (!found.some((each) => each.id === id)) return undefined
      smallest = again
      return candidate
    }
    await shrink(program, simplification, retry, isOver)
    return { smallest, isMinimal: !isOver() }
  }

  /**
   * Reports a difference without traits, because shrinking did not finish. Later programs avoid its unanswered request.
   */
  private reportUnshrunk(id: string, transcript: Transcript): void {
    this.report(id, transcript, [])
    const unanswered = transcript.entries.find((entry) => entry.kind === 'NoResponse')?.step
    if (unanswered !== undefined)
      this.avoid(id, traitsOf(transcript.scenario.steps.slice(0, unanswered + 1), unanswered))
  }

  private report(id: string, transcript: Transcript, traits: readonly Trait[]): void {
    const found = differencesIn([transcript]).filter((difference) => difference.id === id)
    this.differences.push(...found.map((each) => ({ ...each, occurrences: [showOccurrence(GENERATED, traits)] })))
    const examples = [...(this.examples.get(id) ?? []), traits]
    this.examples.set(id, examples)
    const common = traits.filter((trait) => examples.every((other) => other.includes(trait)))
    this.avoid(id, examples.length < EXAMPLES_PER_ID ? traits : common)
  }

  /** Keeps later programs from combining these traits. Without any, they can only ignore the difference. */
  private avoid(id: string, traits: readonly Trait[]): void {
    if (traits.length === 0) this.ignored.add(id)
    else if (!this.isAvoided(traits))
      this.avoided = [...this.avoided.filter((other) => !traits.every((trait) => other.includes(trait))), traits]
  }

  private isAvoided(traits: readonly Trait[]): boolean {
    return this.avoided.some((combination) => combination.every((trait) => traits.includes(trait)))
  }

  private leftOut(): readonly NotChecked[] {
    const combinations = this.avoided.map((traits) => traits.join('+')).join(', ')
    return combinations === ''
      ? []
      : [{ what: `generated programs with ${combinations}`, why: 'they would repeat a difference' }]
  }
}
