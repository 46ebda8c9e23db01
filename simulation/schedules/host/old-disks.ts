/** Draws the episodes in which servers return with earlier images of their disks. */
import * as fc from 'fast-check'
import type { ServerId } from '../../../src/core/configuration.js'
import type { HostCommand } from '../../host/schedule/schedule.js'
import { countTo } from '../../world/options.js'
import { weighted } from '../combinators.js'
import { type Cast, minorityOf } from './cast.js'
import { all, either, type HostSteps, load, sometimes, stop, wait, write } from './steps.js'

/** A voter records a commit within a second, reports it within another, and the others store it within a third. */
const FLOOR_MS = 3500

const start = (group: readonly ServerId[]): HostSteps => (group.length === 0 ? [] : { kind: 'start', group })
const revert = (server: ServerId): HostCommand => ({ kind: 'revertDisk', server })

/** Saves the images, and writes. Usually the voters then have time to learn the floors above those images. */
const outgrowImages = (group: readonly ServerId[]): HostSteps => [
  sometimes(40, load, wait(1, 5, 20)),
  group.map((server) => ({ kind: 'saveImage', server })),
  [write, wait(FLOOR_MS, FLOOR_MS, FLOOR_MS, FLOOR_MS, 1500, 1)],
]

/**
 * Some voters miss writes that the victim acknowledges. The others then stop, and the victim returns with its old disk.
 * Together with the lagging voters, it is a quorum that lacks those writes.
 */
const besideLaggingVoters = (cast: Cast, [victim = 1, ...rest]: readonly ServerId[]): HostSteps => {
  const [lagging, others] = [rest.slice(0, minorityOf(cast.voters)), rest.slice(minorityOf(cast.voters))]
  const isolations = lagging.map((server): HostCommand => ({ kind: 'isolate', server }))
  return [
    outgrowImages([victim]),
    // A restarted voter knows only the floors that it has stored.
    [either(stop(cast, lagging), isolations), write, write],
    [stop(cast, others), revert(victim), { kind: 'heal' }, start([victim, ...lagging]), { kind: 'check' }],
    sometimes(30, stop(cast, [victim]), start([victim]), wait(100, 1000)),
  ]
}

/** The victim returns while the others serve, or while they replace a leader that is cut off or frozen. */
const besideLeader = (cast: Cast, [victim = 1, other = 1]: readonly ServerId[]): HostSteps => {
  const failover = wait((cast.syncLimit + 2) * cast.tickMs)
  const freeze: HostCommand = { kind: 'pause', server: other, ms: 2 * FLOOR_MS + (cast.syncLimit + 2) * cast.tickMs }
  return [
    outgrowImages([victim]),
    sometimes(50, either({ kind: 'deposeLeader' }, freeze), failover, write, wait(FLOOR_MS)),
    [sometimes(50, load), revert(victim), start([victim]), wait(1, 300), { kind: 'heal' }, failover],
  ]
}

/** Several servers are reverted together, as after the restore of all virtual machines. */
const together = (cast: Cast): HostSteps =>
  fc
    .shuffledSubarray([...countTo(cast.voters + cast.observers)], { minLength: 1 + minorityOf(cast.voters) })
    .chain((group) =>
      all([outgrowImages(group), group.map(revert), group.map((id) => [start([id]), wait(1, 300)]), { kind: 'check' }]),
    )

/** Begins and ends with an ensemble in which every member serves. */
export const oldDisks = (cast: Cast): HostSteps => {
  const voters = fc.shuffledSubarray([...countTo(cast.voters)], { minLength: cast.voters })
  return [
    { kind: 'settle' },
    weighted(
      [3, voters.chain((order) => all(besideLaggingVoters(cast, order)))],
      [2, voters.chain((order) => all(besideLeader(cast, order)))],
      [1, all(together(cast))],
    ),
    { kind: 'settle' },
  ]
}
