/** Runs generated programs, shrinks each difference, and then avoids it. */
import { sample } from '../../../simulation/schedules/combinators.js'
import { shrink } from '../../../simulation/schedules/shrink.js'
import { differencesIn, findingsIn } from '../../api/causes.js'
import { isOutage, SESSION_RESUMPTION } from '../../api/features.js'
import { idOf, PIPELINED_BEHIND_SET_ACL } from '../../api/finding.js'
import { isHabit } from '../../api/habits.js'
import { showOccurrence } from '../../api/known-differences.js'
import { isOdd } from '../../api/omissions.js'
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

export interface GeneratedOptions extends Pick<PlayOptions, 'stop' | 'limits'> {
  readonly seed: number
  /** The number of rounds, of ten programs each. May be Infinity. */
  readonly rounds: number
  /** No further round starts after this time. May be Infinity. */
  readonly durationMs: number
  readonly unsupported: readonly Feature[]
  /** What the server did in the recorded scenarios. */
  readonly transcripts: readonly Transcript[]
  readonly onProgress?: (text: string) => void
}

const PROGRAMS_PER_ROUND = 10
const SHRINK_MS = 15_000
/** Further counterexamples would mostly be variants of these, and each takes time to shrink. */
const MAX_COUNTEREXAMPLES = 8

/** After these differences, a program would wait, or would show their effects under other ids. */
const DISRUPTIVE = /^(?:event\.(?!deletions)|watches\.|closeSession\.)/

/** The same seed gives the same programs, as long as the server responds in the same way. */
export const runPrograms = (target: Target, options: GeneratedOptions): Promise<CheckResult> =>
  new Campaign(target, options).run()

class Campaign {
  private readonly differences: Difference[] = []
  /** No new program has all traits of one of these combinations. Invariant: none contains another. */
  private avoided: readonly (readonly Trait[])[] = []
  /** The ids that need no further counterexample. */
  private readonly ignored = new Set<string>()
  private counterexamples = 0
  private programs = 0
  private responses = 0
  /** Why a program has no verdict. */
  private obstacle: string | undefined

  constructor(
    private readonly target: Target,
    private readonly options: GeneratedOptions,
  ) {
    for (const finding of options.transcripts.flatMap(findingsIn)) {
      const { scenario } = finding.transcript
      if (finding.isFinal !== true && !DISRUPTIVE.test(finding.topic)) this.ignored.add(idOf(finding))
      else if (!isOdd(scenario)) this.avoid(idOf(finding), traitsOf(scenario.steps.slice(0, finding.step + 1)))
    }
  }

  async run(): Promise<CheckResult> {
    const { rounds, durationMs, onProgress } = this.options
    const endMs = performance.now() + durationMs
    for (let round = 0; round < rounds && (round === 0 || performance.now() < endMs) && this.canContinue(); round++) {
      const programs = Array.from({ length: PROGRAMS_PER_ROUND }, (_, at) => this.draw(round * PROGRAMS_PER_ROUND + at))
      for (const [program, transcript] of await this.play(programs)) await this.examine(program, transcript)
      onProgress?.(`${this.programs} programs`)
    }
    const { differences, obstacle, programs, responses } = this
    return {
      outcome: obstacle === undefined ? outcomeWith(differences) : { kind: 'NotRun', reason: obstacle },
      differences,
      notChecked: this.leftOut(),
      notes: [`${programs} generated programs got ${responses} responses`],
    }
  }

  private canContinue(): boolean {
    return this.obstacle === undefined && this.counterexamples < MAX_COUNTEREXAMPLES
  }

  /** The programs take turns in which trait of a combination they lack, so that each trait is still tested. */
  private draw(index: number): Program {
    const { seed, unsupported } = this.options
    const forbidden = unsupported.map((feature) => (feature === SESSION_RESUMPTION ? 'reconnect' : feature))
    for (const traits of this.avoided)
      if (!traits.some((trait) => forbidden.includes(trait))) forbidden.push(traits[index % traits.length] ?? '')
    return selectActions(sample(candidates, Math.imul(seed, 1_000_003) + index), forbidden)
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

  /** Reports the new habits in a transcript, and its first new violation. */
  private async examine(program: Program, transcript: Transcript): Promise<void> {
    this.programs += 1
    this.responses += transcript.entries.filter(({ kind }) => kind === 'Reply').length
    const findings = findingsIn(transcript).toSorted((one, other) => one.step - other.step)
    const ids = [...new Set(findings.map(idOf))].filter((id) => !this.ignored.has(id))
    for (const id of ids.filter(isHabit)) this.report(id, transcript, [])
    const id = ids.find((each) => !isHabit(each))
    // An earlier program of this round may have shown the same cause.
    if (id === undefined || this.isAvoided(traitsOf(transcript.scenario.steps))) return
    if (this.counterexamples === MAX_COUNTEREXAMPLES) return
    const smallest = await this.shrink(id, program, transcript)
    this.counterexamples += 1
    // This race has one cause, however far it has shrunk.
    this.report(
      id,
      smallest,
      id === PIPELINED_BEHIND_SET_ACL ? [WRITE_BEHIND_SET_ACL] : traitsOf(smallest.scenario.steps),
    )
  }

  private async shrink(id: string, program: Program, transcript: Transcript): Promise<Transcript> {
    const endMs = performance.now() + SHRINK_MS
    let smallest = transcript
    const retry = async (candidate: Program): Promise<Program | undefined> => {
      this.options.onProgress?.(`shrinking ${id}`)
      const [[, again] = []] = await this.play([candidate])
      if (again === undefined || !findingsIn(again).map(idOf).includes(id)) return undefined
      smallest = again
      return candidate
    }
    await shrink(program, simplification, retry, () => this.obstacle !== undefined || performance.now() > endMs)
    return smallest
  }

  private report(id: string, transcript: Transcript, traits: readonly Trait[]): void {
    const found = differencesIn([transcript]).filter((difference) => difference.id === id)
    this.differences.push(...found.map((each) => ({ ...each, occurrences: [showOccurrence(GENERATED, traits)] })))
    this.avoid(id, traits)
  }

  /** No program can avoid a difference without traits. */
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
    if (this.counterexamples === MAX_COUNTEREXAMPLES)
      return [{ what: 'further generated programs', why: `${MAX_COUNTEREXAMPLES} of them differ already` }]
    return combinations === ''
      ? []
      : [{ what: `generated programs with ${combinations}`, why: 'they would repeat a difference' }]
  }
}
