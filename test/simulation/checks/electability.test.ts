/** Tests which survivors of a reconfiguration the progress check expects to elect a leader (RECFG-7). */
import { expect, it } from 'vitest'
import { canElect } from '../../../simulation/checks/electability.js'
import type { DurableState } from '../../../src/core/effect.js'
import { change, diskWith, FIRST } from '../../core/support/reconfiguration.js'
import { configuration, enabled, Server } from '../../core/support/server.js'

const OLD = diskWith(FIRST)
const REMOVING = diskWith(FIRST, change('1:2', [2, 3]))
/** Server 4 has replaced server 1. */
const NEW = diskWith(configuration([2, 3, 4], '1:3'))

it.each<[string, Readonly<Record<number, DurableState<string>>>, boolean]>([
  ['a majority', { 1: OLD, 2: OLD }, true],
  ['a minority', { 1: OLD }, false],
  ['a majority that needs an incomplete voter', { 1: OLD, 2: { ...OLD, loss: { kind: 'Unknown' } } }, false],
  ['a majority of a pending change', { 2: OLD, 3: REMOVING }, true],
  ['an old majority whose best log needs a dead voter', { 1: OLD, 2: REMOVING }, false],
  ['a voter that has missed an addition, and the added one', { 3: OLD, 4: NEW }, false],
  ['those two, and a removed voter that vouches', { 1: NEW, 3: OLD, 4: NEW }, true],
  ['a voter that has missed an addition, and one that it knows', { 2: NEW, 3: OLD }, true],
])('decides about %s', (_, disks, expected) => {
  const peers = Object.entries(disks).map(([id, disk]) => new Server(Number(id), { ...enabled, disk }).peer)
  expect(canElect(peers)).toBe(expected)
})
