/** Runs one program against two servers and finds the first differing response. */
import type { Release } from '../../support/apache.js'
import { asRelease, knownDifferences, onlyClosedByApache } from './known.js'
import type { Observation, Side } from './side.js'
import { showStep, withRoot } from './step.js'
import type { DifferentialStep } from './step.js'
import type { Witness } from './witness.js'

export interface Pair {
  readonly ours: Side
  readonly theirs: Side
  /** Also checks this implementation's responses against the sequential model. */
  readonly witness?: Witness
  /** The release that `theirs` behaves like. The default is 3.9. */
  readonly release?: Release
}

interface Difference {
  readonly steps: readonly DifferentialStep[]
  readonly ours: readonly Observation[]
  readonly theirs: readonly Observation[]
  /** Mismatches between the sequential model and this implementation. */
  readonly model: readonly string[]
}

let roots = 0

/** Runs the program and returns the first unexpected difference, if any. */
export const compare = async (
  { ours, theirs, witness, release = '3.9' }: Pair,
  program: readonly DifferentialStep[],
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
    if (known.usesZxid === true) theirs.skipZxid()
    if (known.isClosedToo === true)
      for (const on of onlyClosedByApache(one, other)) await ours.perform({ kind: 'drop', on })
  }
  return undefined
}

const isSame = (one: readonly Observation[], other: readonly Observation[]): boolean =>
  one.length === other.length && one.every(({ text }, index) => text === other[index]?.text)

/** Shows the last few steps, and the responses to the last one. */
export const showDifference = ({ steps, ours, theirs, model }: Difference): string =>
  [
    ...steps.map((step, index) => `${index + 1}. ${showStep(step)}`).slice(-5),
    'zab responded:',
    ...ours.map(showObservation),
    'Apache ZooKeeper responded:',
    ...theirs.map(showObservation),
    ...(model.length === 0 ? [] : ['the model expected:', ...model.map((line) => `  ${line}`)]),
  ].join('\n')

const showObservation = ({ text, hex }: Observation): string => `  ${text}${hex === '' ? '' : `\n    ${hex}`}`
