// The fault model decides which servers may lose acknowledged data.
import { expect, it } from 'vitest'
import { canLoseDisk } from '../../../simulation/world/disks/disk-loss.js'
import type { WorldOptions } from '../../../simulation/world/options.js'

const VOTERS = [1, 2, 3, 4, 5]
const OBSERVER = 6

/** Returns the servers that may lose their disks while the given voters are incomplete. */
const expendable = (incomplete: readonly number[], changes: Partial<WorldOptions> = {}): readonly number[] => {
  const options: WorldOptions = { seed: 1, voters: 5, observers: 1, clients: 0, ...changes }
  return [...VOTERS, OBSERVER].filter((id) => canLoseDisk(options, VOTERS, (voter) => !incomplete.includes(voter), id))
}

it('lets a voter lose its disk only if the other complete voters form a quorum', () => {
  expect(expendable([1])).toEqual([...VOTERS, OBSERVER])
  expect(expendable([1, 2])).toEqual([1, 2, OBSERVER])
})

it('protects a voter whose weight every quorum needs', () => {
  const groups = [VOTERS.map((voter) => ({ voter, weight: voter === 1 ? 4 : 1 }))]
  expect(expendable([], { groups })).toEqual([2, 3, 4, 5, OBSERVER])
})

it('protects every voter if reconfiguration is enabled', () => {
  expect(expendable([], { reconfiguration: true })).toEqual([OBSERVER])
})
