/**
 * Tests the zxid that a restore assigns. It must exceed every zxid of the old ensemble, and different backups must get
 * different zxids.
 */
import { isLeft, right } from 'fp-ts/lib/Either.js'
import { expect, it } from 'vitest'
import { restoredZxid } from '../../../../tools/backup/restore.js'
import { RESERVED_EPOCH } from '../../../../src/server/claims.js'
import { zxid } from '../../../../src/core/zxid.js'

it.each([
  [zxid(3, 7), 0, zxid(1003, 7)],
  [zxid(3, 8), 0, zxid(1003, 8)],
  // After an earlier restore, the ensemble reached epoch 1004.
  [zxid(3, 7), 1004, zxid(2004, 7)],
])('restoring a backup at zxid %j with --reached %d starts the server at zxid %j', (backup, reached, begins) => {
  expect(restoredZxid(backup, reached)).toEqual(right(begins))
})

it('refuses to restore into a reserved epoch', () => {
  expect(isLeft(restoredZxid(zxid(RESERVED_EPOCH - 1, 1), 0))).toBe(true)
})
