/** Replay reports a digest mismatch, unless a fuzzy snapshot or the leader's charset explains it (SM-5). */
import { expect, it } from 'vitest'
import { replayFrom } from '../../../oracle/directories/replay.js'
import { OPEN } from '../../../src/service/acl.js'
import { apply } from '../../../src/service/apply.js'
import { digestOf, empty } from '../../../src/service/database.js'
import { contextAt, entryOf } from '../../service/histories.js'

/** Replays one transaction per element of `errors`, whose digest is off by that amount. */
const replay = (path: string, errors: readonly bigint[]) => {
  const record = { type: 'create', path, data: null, acl: OPEN, ephemeral: false, parentCversion: 1 } as const
  const { database } = apply(empty, entryOf(contextAt(1, 1n), record, undefined))
  const label = database.lastProcessed
  const replaying = replayFrom({ database, label, isExact: true, contentEnd: label }, new Set())
  for (const [index, error] of errors.entries())
    replaying.add(entryOf(contextAt(2 + index, 1n), { type: 'closeSession', paths: [] }, digestOf(database) + error))
  const { wrong, undecided } = replaying.end()
  return { wrongAt: wrong?.zxid.counter, undecided }
}

it.each([
  ['reports mismatches that begin at the snapshot and persist', '/a', [1n, 1n], 2, 0],
  ['reports a mismatch after a match, even if it ends', '/a', [0n, 1n, 0n], 3, 0],
  ['accepts mismatches that begin at the snapshot and end', '/a', [1n, 1n, 0n], undefined, 0],
  ['leaves mismatches undecided if a charset could explain them', '/ä', [1n, 1n], undefined, 2],
  ['accepts undecided mismatches that begin at the snapshot and end', '/ä', [1n, 0n], undefined, 0],
])('%s', (_title, path, errors, wrongAt, undecided) => {
  expect(replay(path, errors)).toEqual({ wrongAt, undecided })
})
