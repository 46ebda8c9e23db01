/**
 * Shows why the theorem about the source needs its assumptions about votes and voters. Each test runs the real core
 * twice: within the assumption, and just outside it, where servers deliver conflicting histories.
 */
import { expect, it } from 'vitest'
import { EMPTY_EPOCH } from '../../src/core/vote.js'
import * as Zxids from '../../src/core/zxid.js'
import { ensembleOf, Network } from './support/network.js'
import { emptyDisk, vote } from './support/server.js'

const WIPED = { ...emptyDisk, loss: { kind: 'Empty' } } as const
const LOOKING = { state: 'LOOKING', round: 1n, configurationVersion: Zxids.ZERO } as const

it.each([
  ['waits after a current vote of its survivor', vote(3, '1:1', 1), []],
  [
    'discards a commit after the blank vote that its survivor sent at the first start',
    vote(3, '0:0', EMPTY_EPOCH),
    ['b'],
  ],
])('a single wiped voter %s', (_, delayed, delivered) => {
  const network = new Network(ensembleOf([1, 2, 3])).start(1, 2, 3).elect()
  // Server 1 misses the first transaction, so server 3 has the only copy once server 2 is wiped.
  expect(network.crash(1).submit(3, 'a').settle().deliveredBy(3)).toEqual(['a'])
  network.crash(2).crash(3).settle().node(2).disk = WIPED
  network.start(1, 2).forgeNotification(2, 3, { ...LOOKING, vote: delayed })
  expect(network.elect().submit(1, 'b').settle().deliveredBy(1)).toEqual(delivered)
})

it.each([
  ['waits if it is not declared', WIPED.loss, []],
  ['discards a commit if it is declared', { kind: 'Empty', firstStart: 'Quorum' } as const, ['b']],
])('while its survivor is down, a wiped voter %s', (_, loss, delivered) => {
  const network = new Network(ensembleOf([1, 2, 3])).start(1, 2, 3).elect()
  expect(network.crash(1).submit(3, 'a').settle().deliveredBy(3)).toEqual(['a'])
  network.crash(2).crash(3).settle().node(2).disk = { ...emptyDisk, loss }
  expect(network.start(1, 2).elect().submit(1, 'b').settle().deliveredBy(1)).toEqual(delivered)
})

it.each([
  ['join the founders if they list only the founders', [1, 2], 'a'],
  ['join the founders if they list all five servers', [1, 2, 3, 4, 5], 'a'],
  ['form a second ensemble if they list no founder', [3, 4, 5], 'b'],
])('during a first start, three more servers %s', (_, voters, delivered) => {
  const joiners = [3, 4, 5]
  const network = new Network(ensembleOf([1, 2]), { reconfiguration: 'Enabled', joiners })
  for (const node of network.nodes.values()) node.disk = WIPED
  for (const id of joiners) network.configure(id, { ensemble: ensembleOf(voters) })
  network.start(...joiners, 1, 2).elect()
  network.submit(2, 'a').submit(5, 'b').settle()
  expect([network.deliveredBy(2).at(-1), network.deliveredBy(5).at(-1)]).toEqual(['a', delivered])
})
