/** Tests which id a restore draws or accepts, and the code of each refusal. */
import { isLeft } from 'fp-ts/lib/Either.js'
import { expect, it } from 'vitest'
import { zxid } from '../../../src/core/zxid.js'
import { UNFINISHED_RESTORE } from '../../../src/operator/backup/read-directory.js'
import { chooseId, type IdOptions } from '../../../src/operator/restore/choose-id.js'
import { makeId } from '../../../src/operator/restore/ensemble-id.js'
import type { OldData } from '../../../src/operator/restore/old-data.js'
import { RESERVED_EPOCH } from '../../../src/server/peers/claims.js'
import { epochInId } from '../../../src/server/peers/identity.js'
import { empty } from '../../../src/service/database.js'
import { ensembleOf, oldDataOf } from './support.js'

const BACKUP = { database: empty, zxid: zxid(3, 7) }
const idAt = (epoch: number): string => makeId(epoch, new Uint8Array(4), BACKUP, oldDataOf().server.ensemble)
const GIVEN = { ensembleId: idAt(2003) }
const REVERSED = { ...oldDataOf().server.ensemble, quorums: { kind: 'Majority', voters: [2, 1] } } as const
const UNFINISHED = { ensemble: UNFINISHED_RESTORE }

it.each<[string, readonly OldData[], Partial<IdOptions>, epochOrCode: number | string]>([
  ['the highest epoch of several servers', [oldDataOf({ epoch: 9 }, { self: 2 }), oldDataOf({ epoch: 5 })], {}, 1009],
  ['the last usable epoch', [oldDataOf()], { reached: RESERVED_EPOCH - 1001 }, RESERVED_EPOCH - 1],
  ['a reserved epoch', [oldDataOf()], { reached: RESERVED_EPOCH - 1000 }, 'exhausted-epochs'],
  ['a later host without an id', [oldDataOf({}, { self: 2 })], {}, 'missing-id'],
  ['an id together with an epoch', [oldDataOf()], { ...GIVEN, reached: 1 }, 'late-epoch'],
  ['voters in another order', [oldDataOf({}, { ensemble: REVERSED })], GIVEN, 2003],
  ['other voters on one server', [oldDataOf(), oldDataOf({}, { ensemble: ensembleOf('1=a:1:2') })], {}, 'other-id'],
  ['a server just below the id', [oldDataOf({ epoch: 2002 })], GIVEN, 2003],
  ['an unused server at the id', [oldDataOf({ epoch: 2003, isUnused: true })], GIVEN, 'low-epoch'],
  ['a restore one step earlier', [oldDataOf({}, { ensembleId: idAt(1003) })], GIVEN, 2003],
  ['a restore less than a step earlier', [oldDataOf({}, { ensembleId: idAt(1004) })], GIVEN, 'low-epoch'],
  ['an interrupted restore', [oldDataOf({ epoch: 2003, identity: UNFINISHED })], GIVEN, 2003],
  ['an interrupted later restore', [oldDataOf({ epoch: 2004, identity: UNFINISHED })], GIVEN, 'low-epoch'],
  ['used data with the id', [oldDataOf({ identity: { ensemble: GIVEN.ensembleId } })], GIVEN, 'used-id'],
  ['a wiped server with the id', [oldDataOf({}, GIVEN)], GIVEN, 'used-id'],
])('decides about %s', (_, local, options, expected) => {
  const chosen = chooseId(BACKUP, local, { reached: 0, ...options }, Uint8Array.of(1, 2, 3, 4))
  expect(isLeft(chosen) ? chosen.left.code : epochInId(chosen.right)).toBe(expected)
})
