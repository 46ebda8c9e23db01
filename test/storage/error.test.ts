/** Tests which errors count as damage (RECV-15), and that each message locates its error. */
import { expect, test } from 'vitest'
import { zxid } from '../../src/core/zxid.js'
import { isDamage, remedyFor, type StorageError, StorageFailure, toStorageError } from '../../src/storage/error.js'
import { ioFailure } from '../../src/storage/files/file-operations.js'
import { messageWith, type Value } from '../support/messages.js'

const [path, reason] = ['data/file', 'cause']

test.each<[StorageError, boolean, readonly Value[]]>([
  [{ kind: 'Io', operation: 'write', path, code: 'EIO', reason }, false, [path, 'write', 'EIO', reason]],
  [{ kind: 'CorruptLog', path, offset: 70, reason }, true, [path, 70, reason]],
  [{ kind: 'BrokenHistory', path, offset: 70, previous: zxid(1, 2), zxid: zxid(1, 5) }, true, [path, 70, '1:2', '1:5']],
  [{ kind: 'CorruptFile', path, reason }, true, [path, reason]],
  [{ kind: 'Refused', label: 'no-peer', path, reason }, false, ['no-peer', path, reason]],
  [{ kind: 'MisplacedFile', path }, false, [path]],
  [{ kind: 'Locked', path }, false, [path]],
  [{ kind: 'LockUnsupported', path, reason }, false, [path, reason]],
  [{ kind: 'LockLost', path, reason }, false, [path, reason]],
  [{ kind: 'FilesLost', reason }, false, [reason]],
  [{ kind: 'CannotTruncate', zxid: zxid(1, 2), reason }, false, ['1:2', reason]],
  [{ kind: 'Misused', reason }, false, [reason]],
])('classifies $kind, and shows its values', (error, isDamaged, values) => {
  const failure = new StorageFailure(error)
  expect([isDamage(failure), failure.message]).toEqual([isDamaged, messageWith(...values)])
})

test.each([
  ['read', 'EIO', true],
  ['read', 'EBADMSG', true],
  ['read', 'EISDIR', true],
  ['open', 'EUCLEAN', true],
  ['open', 'ENOENT', true],
  ['open', 'EACCES', false],
  ['fdatasync', 'EIO', false],
])('decides whether the failure of %s with %s is damage: %s', (operation, code, expected) => {
  expect(isDamage(ioFailure(operation, path, { code, message: reason }))).toBe(expected)
})

test.each([new TypeError(reason), reason])('treats %o as an internal error, and never as damage', (thrown) => {
  expect([toStorageError(thrown), isDamage(thrown)]).toEqual([{ kind: 'Misused', reason: messageWith(reason) }, false])
})

test('gives the same remedy exactly to the codes that have the same cause', () => {
  const causes = [
    ['ENOSPC', 'EDQUOT'],
    ['EACCES', 'EPERM'],
    ['EROFS'],
    ['EEXIST', 'EISDIR', 'ERR_FS_EISDIR', 'ENOTDIR', 'ELOOP', 'ESPIPE'],
    ['EMFILE', 'ENFILE'],
    ['ENAMETOOLONG'],
    ['EIO', 'ETIMEDOUT'],
  ]
  const sharing = (code: string) => causes.flat().filter((other) => remedyFor(other) === remedyFor(code))
  for (const codes of causes) for (const code of codes) expect(sharing(code)).toEqual(codes)
})
