/** Tests which server the operator should declare complete if too many voters abstain (ELEC-10). */
import { expect, it } from 'vitest'
import type { DurableState } from '../../src/core/effect.js'
import { describeStandstill, standstillOf } from '../../src/server/waiting.js'
import { ensembleOf, Network } from '../core/support/network.js'
import { diskOf, z } from '../core/support/server.js'

type Disk = DurableState<string>

const intact = diskOf(1, 1, '1:1', '1:2')
const empty: Disk = { ...diskOf(0, 0), loss: { kind: 'Empty' } }
const damaged = (readable: string): Disk => ({ ...diskOf(1, 1), loss: { kind: 'Unknown', readable: z(readable) } })

/** Starts one of three voters per disk, and returns their states once the votes have arrived. */
const peersWith = (disks: readonly Disk[]) => {
  const network = new Network(ensembleOf([1, 2, 3]))
  network.hooks = undefined
  const ids = disks.map((_, index) => index + 1)
  for (const [index, disk] of disks.entries()) network.node(index + 1).disk = disk
  network.start(...ids).settle()
  return ids.map((id) => network.node(id).peer)
}

const standstillsWith = (disks: readonly Disk[]) => peersWith(disks).map(standstillOf)

it.each<[string, readonly Disk[], number, string, number, readonly number[]]>([
  ['two empty voters', [intact, empty, empty], 1, '1:2', 3, []],
  ['a damaged voter that is ahead', [intact, damaged('1:3'), empty], 2, '1:3', 2, []],
  ['a damaged voter that is behind', [intact, damaged('1:1'), empty], 1, '1:2', 2, []],
  ['a declared empty voter', [damaged('1:1'), empty, diskOf(0, 0)], 1, '1:1', 1, []],
  ['a suspect history', [damaged('0:0'), empty, empty], 1, '0:0', 1, []],
  ['an absent voter', [intact, empty], 1, '1:2', 2, [3]],
])('all servers give the same advice with %s', (_, disks, leader, last, next, absent) => {
  expect(standstillsWith(disks)).toMatchObject(disks.map(() => ({ best: { leader, zxid: z(last) }, next, absent })))
})

it.each<[string, readonly Disk[], readonly number[]]>([
  ['a suspect history', [intact, damaged('0:0'), empty], [2]],
  ['a readable history', [intact, damaged('1:1'), empty], []],
])('all servers name the damaged voters that report no data, with %s', (_, disks, unverified) => {
  for (const peer of peersWith(disks)) {
    expect(standstillOf(peer)).toMatchObject({ unverified })
    expect(describeStandstill(peer)?.includes('storage.recovered')).toBe(unverified.length > 0)
  }
})

it.each<[string, readonly Disk[]]>([
  ['the complete voters are a quorum', [intact, intact, empty]],
  ['no voter abstains', [intact]],
  ['the ensemble is new', [empty, empty, empty]],
])('no server gives advice if %s', (_, disks) => {
  expect(standstillsWith(disks)).toEqual(disks.map(() => undefined))
})
