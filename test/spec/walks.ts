/**
 * Random walks over the actions of the specification. Single actions alone would rarely complete an epoch, so most
 * moves are compound, such as a whole change of leader. Any action of a move may be delayed until a later move.
 */
import * as fc from 'fast-check'
import { historyOf } from '../../spec/history.js'
import { serverOf } from '../../spec/state.js'
import { canCommit } from '../../spec/voters.js'
import type { ServerId } from '../../src/core/configuration.js'
import type { Epoch, Zxid } from '../../src/core/zxid.js'
import { Trial } from './trial.js'

export const EPOCHS = 4

/** The arguments of a move. `epoch` is usually the server's own, and `newEpoch` is usually the next unused one. */
interface Choice {
  readonly id: ServerId
  readonly other: ServerId
  readonly group: readonly ServerId[]
  readonly epoch: Epoch
  readonly newEpoch: Epoch
  readonly point: Zxid
}

const led = ({ id, group }: Choice): readonly ServerId[] => [id, ...group.filter((each) => each !== id)]

const MOVES = {
  lead: (trial, choice) => trial.lead(choice.newEpoch, led(choice)),
  discover: (trial, choice) => trial.discover(choice.newEpoch, led(choice)),
  join: (trial, { other, epoch }) => trial.join(other, epoch),
  write: (trial, { epoch, group }) => trial.write(epoch, group),
  replicate: (trial, { epoch, group }) => trial.replicate(epoch, group),
  reconfigure: (trial, choice) => trial.propose(choice.epoch, led(choice)).replicate(choice.epoch, choice.group),
  // If the repair is likely to fail, the walk would mostly end here without a quorum. `loseDisk` covers that case.
  replaceDisk: (trial, { other, epoch }) => {
    const helpers = trial.voters.filter((id) => id !== other && serverOf(trial.state, id).currentEpoch === epoch)
    if (helpers.includes(trial.leaderOf(epoch)) && canCommit(trial.state, historyOf(trial.state, epoch), helpers))
      trial.try('loseDisk', other).recover(other, epoch, trial.voters)
  },
  // A server logs two proposals alone. The others start an epoch, and the server removes only the second proposal.
  truncateHalfway: (trial, { id, epoch, newEpoch }) => {
    const point = historyOf(trial.propose(epoch).state, epoch)
    trial.propose(epoch).store(id, epoch)
    trial.lead(
      newEpoch,
      trial.voters.filter((each) => each !== id),
    )
    trial.try('promise', id, newEpoch, trial.leaderOf(newEpoch)).try('synchronize', id, newEpoch, point)
  },
  recover: (trial, { other, epoch }) => trial.recover(other, epoch, trial.voters),
  promise: (trial, { id, newEpoch, other }) => trial.try('promise', id, newEpoch, other),
  startEpoch: (trial, { id, epoch, group }) => trial.try('startEpoch', id, epoch, group),
  synchronize: (trial, { id, epoch, point }) => trial.try('synchronize', id, epoch, point),
  flush: (trial, { id, point }) => trial.try('flush', id, point),
  adopt: (trial, { id, epoch }) => trial.try('adopt', id, epoch),
  establish: (trial, { epoch, group }) => trial.try('establish', trial.leaderOf(epoch), epoch, group),
  propose: (trial, { epoch }) => trial.propose(epoch),
  acknowledge: (trial, { id, point }) => trial.try('acknowledge', id, point),
  commit: (trial, { point, group }) => trial.try('commit', trial.leaderOf(point.epoch), point, group),
  deliver: (trial, { id, other, point }) => trial.try('deliver', id, point, id === other),
  crash: (trial, { id, point }) => trial.try('crash', id, point, point),
  loseDisk: (trial, { id }) => trial.try('loseDisk', id),
  reportLoss: (trial, { other, epoch }) => trial.try('reportLoss', other, epoch),
  repair: (trial, { other, epoch, point }) => trial.try('repair', other, epoch, point),
} satisfies Record<string, (trial: Trial, choice: Choice) => unknown>

type Kind = keyof typeof MOVES | 'catchUp'

const KINDS = Object.keys(MOVES) as Kind[] // Object.keys loses the key type.
const PROGRESS: readonly Kind[] = [
  'catchUp',
  'lead',
  'join',
  'join',
  'join',
  'write',
  'write',
  'replaceDisk',
  'reconfigure',
  'truncateHalfway',
]

/** Each walk favours a few kinds of move, because a rare fault needs the same kinds several times. */
export const walks = (servers: number) =>
  fc.noBias(
    fc.record({
      voters: fc.constant(Array.from({ length: servers }, (_, index) => index + 1)),
      favoured: fc.array(fc.constantFrom(...KINDS), { minLength: 3, maxLength: 14, size: 'max' }),
      // Each move decodes its choices from one number, which is much faster to generate than a record.
      moves: fc.array(fc.maxSafeNat(), { minLength: 40, maxLength: 120, size: 'max' }),
    }),
  )

export type Walk = ReturnType<typeof walks> extends fc.Arbitrary<infer Value> ? Value : never

/** Takes a walk, and ignores the guard `without`. */
export const take = ({ voters, favoured, moves }: Walk, without?: string): Trial => {
  const trial = new Trial(voters, without)
  const kinds = [...PROGRESS, ...favoured]
  const delayed: (() => void)[] = []
  for (const move of moves) {
    const draw = digitsOf(move)
    const kind = kinds[draw(kinds.length)] ?? 'catchUp'
    let untilDelay = draw(40)
    trial.schedule = (perform) => (untilDelay-- === 0 ? void delayed.push(perform) : perform())
    if (kind === 'catchUp') catchUp(trial, delayed.splice(0))
    else MOVES[kind](trial, choose(trial, draw))
  }
  return trial
}

/** Performs the delayed actions, and lets all leaders count again. */
const catchUp = (trial: Trial, delayed: readonly (() => void)[]): void => {
  for (const perform of delayed) perform()
  for (const epoch of trial.state.epochs.keys()) {
    trial.try('establish', trial.leaderOf(epoch), epoch, trial.voters)
    trial.try('commit', trial.leaderOf(epoch), historyOf(trial.state, epoch), trial.voters)
  }
}

const choose = (trial: Trial, draw: (count: number) => number): Choice => {
  const { state, voters } = trial
  const unused = Math.min(EPOCHS, Math.max(0, ...state.epochs.keys()) + 1)
  const usually = (epoch: Epoch): Epoch => (draw(4) > 0 && epoch > 0 ? epoch : 1 + draw(unused))
  const id = 1 + draw(voters.length)
  const epoch = usually(serverOf(state, id).acceptedEpoch)
  return {
    id,
    other: 1 + draw(voters.length),
    group: voters.filter(() => draw(4) > 0),
    epoch,
    newEpoch: usually(unused),
    point: trial.pointAt(usually(epoch), draw(historyOf(state, epoch).counter + 2)),
  }
}

/** Returns a function that takes the number's next digit, in the base that the caller gives. */
const digitsOf = (number: number): ((base: number) => number) => {
  let rest = number
  return (base) => {
    const digit = rest % base
    rest = Math.floor(rest / base)
    return digit
  }
}
