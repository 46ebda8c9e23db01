/** Runs one program against two servers, finds the first differing response, and shrinks the program. */
import { shrink as shrinkFailure, withoutChunks } from '../../../simulation/schedules/shrink.js'
import type { Release } from '../../support/apache.js'
import { asRelease, knownDifferences, onlyClosedByApache } from './known.js'
import type { Observation, ServerDriver } from './side.js'
import { showStep, withRoot } from './step.js'
import type { Step } from './step.js'
import type { Witness } from './witness.js'

export interface Pair {
  readonly ours: ServerDriver
  readonly theirs: ServerDriver
  /** Also checks this implementation's responses against the sequential model. */
  readonly witness?: Witness
  /** The release that `theirs` behaves like. The default is 3.9. */
  readonly release?: Release
}

export interface Difference {
  readonly steps: readonly Step[]
  readonly ours: readonly Observation[]
  readonly theirs: readonly Observation[]
  /** Mismatches between the sequential model and this implementation. */
  readonly model: readonly string[]
}

/** Returns the number of requests in a program. Other steps count as one request each. */
export const requestCount = (program: readonly Step[]): number =>
  program.reduce((sum, step) => sum + (step.kind === 'requests' ? step.requests.length : 1), 0)

/** The maximum number of programs to try while shrinking. */
const MAX_SHRINK_ATTEMPTS = 200

let roots = 0

/** Runs the program and returns the first unexpected difference, if any. */
export const compare = async (
  { ours, theirs, witness, release = '3.9' }: Pair,
  program: readonly Step[],
): Promise<Difference | undefined> => {
  roots += 1
  const root = `/r${String(roots).padStart(4, '0')}`
  await Promise.all([ours.begin(root), theirs.begin(root)])
  for (const [index, template] of program.entries()) {
    const step = withRoot(root, template)
    const [own, other] = await Promise.all([ours.perform(step), theirs.perform(step)])
    const one = asRelease(release, own)
    const model = witness?.take() ?? []
    const found: Difference = { steps: program.slice(0, index + 1), ours: one, theirs: other, model }
    if (model.length > 0) return found
    if (isSame(one, other)) continue
    const known = knownDifferences.find(
      (each) => (each.release ?? release) === release && each.applies(step, one, other),
    )
    if (known === undefined) return found
    theirs.skip(known.zxids)
    if (known.isClosedToo === true)
      for (const on of onlyClosedByApache(one, other)) await ours.perform({ kind: 'drop', on })
  }
  return undefined
}

const isSame = (one: readonly Observation[], other: readonly Observation[]): boolean =>
  one.length === other.length && one.every(({ text }, index) => text === other[index]?.text)

/** Removes steps, then parts of steps, while the servers still differ. */
export const shrink = async (pair: Pair, found: Difference): Promise<Difference> => {
  let smallest = found
  let attempts = 0
  await shrinkFailure(
    found.steps,
    {
      simpler: (steps) => [...withoutChunks(steps), ...smallerSteps(steps)],
      keyOf: (steps) => steps.map(showStep).join('\n'),
    },
    async (steps) => {
      attempts += 1
      const again = await compare(pair, steps)
      smallest = again ?? smallest
      return again?.steps
    },
    () => attempts >= MAX_SHRINK_ATTEMPTS,
  )
  return smallest
}

/**
 * Returns smaller variants for shrinking, each with one request removed. If a step is a single multi, a variant omits
 * one of its operations instead.
 */
const smallerSteps = (steps: readonly Step[]): readonly (readonly Step[])[] =>
  steps.flatMap((step, index) => {
    if (step.kind !== 'requests') return []
    const { requests } = step
    const [first] = requests
    if (requests.length > 1)
      return withoutChunks(requests, 1).map((fewer) => steps.with(index, { ...step, requests: fewer }))
    return first?.op === 'multi'
      ? withoutChunks(first.operations, 1).map((operations) =>
          steps.with(index, { ...step, requests: [{ ...first, operations }] }),
        )
      : []
  })

export const showDifference = ({ steps, ours, theirs, model }: Difference): string =>
  [
    ...steps.map((step, index) => `${index + 1}. ${showStep(step)}`),
    'zab responded:',
    ...ours.map(showObservation),
    'Apache ZooKeeper responded:',
    ...theirs.map(showObservation),
    ...(model.length === 0 ? [] : ['the model expected:', ...model.map((line) => `  ${line}`)]),
  ].join('\n')

const showObservation = ({ text, hex }: Observation): string => `  ${text}${hex === '' ? '' : `\n    ${hex}`}`
