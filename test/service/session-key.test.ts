/** Tests session passwords that are derived from secrets. */
import { expect, it } from 'vitest'
import { secret } from '../../src/service/secret.js'
import { passwordOf } from '../../src/service/session.js'
import {
  isAcceptedPassword,
  missingKeyIdOf,
  reportedIdOf,
  sessionKeysOf,
  showKeyIds,
  withAutomaticSecret,
} from '../../src/service/session-key.js'

const ID = 0x010000106d0f0000n
const keys = sessionKeysOf(secret('one'))
const password = keys[0].passwordOf(ID)

it('keeps the format that servers of different versions must share', () => {
  // Computed with Python's hmac and zlib.
  expect(password.toHex()).toBe('74517f97c58a21b41b8defba28d662e8')
})

it.each([
  ['one', true, false],
  ['two, one', true, false],
  ['public,one', true, true],
  ['two', false, false],
  ['public', false, true],
])('accepts only the passwords of the keys in %s', (list, acceptsOne, acceptsPublic) => {
  const listed = sessionKeysOf(secret(list))
  expect(isAcceptedPassword(listed, ID, password)).toBe(acceptsOne)
  expect(missingKeyIdOf(listed, ID, password)).toBe(acceptsOne ? undefined : keys[0].id)
  expect(isAcceptedPassword(listed, ID, passwordOf(ID))).toBe(acceptsPublic)
  expect(missingKeyIdOf(listed, ID, passwordOf(ID))).toBe(acceptsPublic ? undefined : 'public')
})

/** Stored sessions have this mark, so it must stay. */
const MARKED_ID = 0x017000106d0f0000n

it.each([
  [undefined, { drawn: true, publicIfMarked: false, publicIfUnmarked: true }],
  ['two,automatic', { drawn: true, publicIfMarked: false, publicIfUnmarked: true }],
  ['public', { drawn: true, publicIfMarked: true, publicIfUnmarked: true }],
  ['two', { drawn: false, publicIfMarked: false, publicIfUnmarked: false }],
])('combines the keys in %s with the secret that the ensemble has drawn (SESS-10)', (list, accepted) => {
  const listed = withAutomaticSecret(sessionKeysOf(list === undefined ? undefined : secret(list)), secret('one'))
  expect({
    drawn: isAcceptedPassword(listed, MARKED_ID, keys[0].passwordOf(MARKED_ID)),
    publicIfMarked: isAcceptedPassword(listed, MARKED_ID, passwordOf(MARKED_ID)),
    publicIfUnmarked: isAcceptedPassword(listed, ID, passwordOf(ID)),
  }).toEqual(accepted)
})

it("rejects altered passwords and another session's password, and blames no missing key", () => {
  const flipped = [...password.keys()].map((at) => password.map((byte, index) => (index === at ? byte ^ 1 : byte)))
  const resized = [new Uint8Array(0), password.subarray(0, 15), Uint8Array.of(...password, 0)]
  for (const wrong of [...flipped, ...resized, new Uint8Array(16), keys[0].passwordOf(ID + 1n)])
    expect([isAcceptedPassword(keys, ID, wrong), missingKeyIdOf(keys, ID, wrong)]).toEqual([false, undefined])
})

it('shows the ids of its keys, and reports the automatic key as the public one', () => {
  const listed = sessionKeysOf(secret('one, automatic, public'))
  expect([showKeyIds(listed), listed.map(reportedIdOf)]).toEqual([
    '7451,automatic,public',
    ['7451', 'public', 'public'],
  ])
})

it('gives a text a short fingerprint that depends on the secret', () => {
  const prints = ['one', 'one', 'two'].flatMap((text) =>
    ['a', 'b'].map((other) => sessionKeysOf(secret(text))[0].fingerprintOf?.(other)),
  )
  expect([new Set(prints).size, prints.map((print) => print?.length)]).toEqual([4, prints.map(() => 4)])
})
