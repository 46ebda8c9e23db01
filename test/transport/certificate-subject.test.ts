/** Tests that certificate subjects are formatted exactly as in Java 17, and that malformed input yields an error. */
import { X509Certificate } from 'node:crypto'
import { readFileSync } from 'node:fs'
import * as asn1 from 'asn1js'
import * as fc from 'fast-check'
import { isLeft, right } from 'fp-ts/lib/Either.js'
import { beforeAll, describe, expect, it } from 'vitest'
import { subjectOf } from '../../src/transport/certificate-subject.js'
import { Authority } from '../support/certificates.js'
import { sharedDirectory } from '../support/ensemble.js'
import { fromHex } from '../wire/support.js'

const directory = sharedDirectory()
let authority: Authority
beforeAll(() => {
  authority = new Authority(directory)
})

const derOf = (subject: string): Uint8Array => new X509Certificate(readFileSync(authority.issue({ subject }))).raw

/** The output of Java's `getSubjectX500Principal().getName()` for each subject. */
const PRINTED: readonly (readonly [subject: string, printed: string])[] = [
  ['/C=DE/ST=Berlin/L=Mitte/O=Example/OU=Staff/CN=bob', 'CN=bob,OU=Staff,O=Example,L=Mitte,ST=Berlin,C=DE'],
  [
    String.raw`/O=Example, Inc. <a;b>/CN= größer\+"x"\\#1 `,
    String.raw`CN=\ größer\+\"x\"\\\#1\ ,O=Example\, Inc. \<a\;b\>`,
  ],
  ['/O=Example+OU=two/CN=multi+UID=u1', 'CN=multi+UID=u1,OU=two+O=Example'],
  [
    '/DC=org/DC=example/CN=mail/emailAddress=bob@example.org/serialNumber=17',
    '2.5.4.5=#13023137,1.2.840.113549.1.9.1=#160f626f62406578616d706c652e6f7267,CN=mail,DC=example,DC=org',
  ],
  ['/street=Way 1/title=Dr/CN=  ', String.raw`CN=\ \ ,2.5.4.12=#0c024472,STREET=Way 1`],
]

describe('subjectOf', () => {
  it.each(PRINTED)('formats %s as Java does', (subject, printed) => {
    expect(subjectOf(asn1, derOf(subject))).toEqual(right(printed))
  })

  /** Returns a DER value with a short length. */
  const der = (tag: string, content: string): string =>
    tag + (content.length / 2).toString(16).padStart(2, '0') + content
  const subjectWith = (attribute: string): string => der('30', der('31', der('30', attribute)))
  const CN = '0603550403'

  it.each([
    ['a byte-order mark, NUL and CR', subjectWith(`${CN}0c06efbbbf00610d`), 'CN=\ufeff\\00a\\\r'],
    ['a value that is no string', subjectWith(`${CN}020107`), 'CN=#020107'],
    ['an attribute without a value', subjectWith(CN), undefined],
    ['an attribute without a type', subjectWith('020107020107'), undefined],
    ['a malformed time', subjectWith(`${CN}180161`), undefined],
    ['a subject that is no sequence', '3100', undefined],
    ['a subject with a truncated part', '30023105', undefined],
  ])('formats or rejects a version 1 certificate with %s', (_, subject, printed) => {
    const result = subjectOf(asn1, fromHex(der('30', der('30', `020101300030003000${subject}`))))
    expect(isLeft(result) ? undefined : result.right).toBe(printed)
  })

  it('rejects truncated certificates and never throws on corrupt input', async () => {
    const bytes = derOf('/CN=bob')
    for (let length = 0; length < bytes.length; length += 1)
      expect(isLeft(subjectOf(asn1, bytes.subarray(0, length)))).toBe(true)
    await fc.assert(
      fc.property(fc.nat(bytes.length - 1), fc.nat(255), (at, byte) => {
        subjectOf(asn1, bytes.with(at, byte))
      }),
    )
    await fc.assert(fc.property(fc.uint8Array({ maxLength: 60 }), (some) => void subjectOf(asn1, some)))
  })
})
