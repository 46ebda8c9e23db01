/** Tests how admin commands find the newest snapshot. */
import { mkdirSync, utimesSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { zxid } from '../../../src/core/zxid.js'
import { newestSnapshotOf } from '../../../src/storage/node/newest-snapshot.js'
import { temporaryDirectory } from '../../support/ensemble.js'

it('finds the newest snapshot by file name and reports its modification time', () => {
  const dataDir = temporaryDirectory()
  expect(newestSnapshotOf({ dataDir })).toBeUndefined()
  mkdirSync(join(dataDir, 'version-2'))
  expect(newestSnapshotOf({ dataDir })).toBeUndefined()
  for (const name of ['snapshot.9', 'snapshot.10000000a', 'log.200000000']) {
    const file = join(dataDir, 'version-2', name)
    writeFileSync(file, '')
    utimesSync(file, 1000, 1000)
  }
  expect(newestSnapshotOf({ dataDir })).toEqual({ zxid: zxid(1, 10), writtenAtMs: 1_000_000 })
})
