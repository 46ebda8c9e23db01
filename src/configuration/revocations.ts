/**
 * The revocations of `zab init --revoke`, as PEM blocks in a trust store.
 *
 * Each revocation begins a new *generation* of a client's certificates, and a certificate has its generation in its
 * serial number. Servers refuse the earlier generations, so no server's clock matters.
 */
import { sha256 } from '@noble/hashes/sha2.js'
import { utf8ToBytes } from '@noble/hashes/utils.js'
import { getOrElse, tryCatch } from 'fp-ts/lib/Option.js'
import { isGeneratedAuthority } from './generated.js'
import { pemBlocksIn, withoutComments } from './pem-blocks.js'

/** The first valid generation by the name of a client. */
export type Revocations = ReadonlyMap<string, number>

export const NO_REVOCATIONS: Revocations = new Map()

/** Release 0.2.0 takes a block with this ending for a corrupt certificate, so it cannot start and ignore the revocation. */
const LABEL = 'ZAB REVOKED CERTIFICATE'

const BLOCK = /^[ \t]*-----BEGIN ZAB REVOKED CERTIFICATE-----[^-]*-----END ZAB REVOKED CERTIFICATE-----\r?\n?/gm

/** The key under which a server reports its revocations among the settings that all servers should share. */
export const REVOKED_KEY = 'revokedClients'

/** Returns the latest generation of each name. */
export const mergeRevocations = (all: readonly Revocations[]): Revocations =>
  new Map(all.flatMap((each) => [...each]).toSorted(([, one], [, other]) => one - other))

/** Returns the revocations that `known` lacks. */
export const revocationsBeyond = (known: Revocations, others: Revocations): Revocations =>
  new Map([...others].filter(([name, generation]) => generation > (known.get(name) ?? 0)))

/** Returns a text such as `billing:1799443200,shop:1799445000`. Equal revocations give equal texts. */
export const showRevocations = (revocations: Revocations): string =>
  [...revocations]
    .map((entry) => entry.join(':'))
    .toSorted()
    .join()

/** Parses the result of `showRevocations`, and omits every invalid entry. */
export const parseRevocations = (text: string): Revocations =>
  new Map(
    text.split(',').flatMap((entry) => {
      const [, name, generation] = /^([a-z][a-z\d-]{0,63}):(\d{1,12})$/.exec(entry) ?? []
      return name === undefined ? [] : [[name, Number(generation)] as const]
    }),
  )

/** Returns one block per name. Its content is the entry and a checksum. */
export const revocationBlocksOf = (revocations: Revocations): readonly string[] =>
  [...revocations].map((pair) => {
    const entry = pair.join(':')
    const body = utf8ToBytes(`${entry} ${sha256(utf8ToBytes(entry)).toHex().slice(0, 8)}`).toBase64()
    return `-----BEGIN ${LABEL}-----\n${body.replaceAll(/.{1,64}/g, '$&\n')}-----END ${LABEL}-----\n`
  })

/** Returns whether a result of `pemBlocksIn` is meant as a revocation. */
export const isRevocationBlock = (block: string): boolean => block.includes(LABEL)

/** Returns the revocations of a PEM file, or undefined if one is damaged or incomplete. */
export const revocationsIn = (pem: string): Revocations | undefined => {
  const all = pemBlocksIn(LABEL, pem).map((block) => {
    const body = block.split('-----')[2]?.replaceAll('\n', '') ?? ''
    const text = getOrElse(() => '')(tryCatch(() => new TextDecoder().decode(Uint8Array.fromBase64(body))))
    const read = parseRevocations(text.split(' ')[0] ?? '')
    // Only the exact text that `revocationBlocksOf` writes is valid. This also verifies the checksum.
    return revocationBlocksOf(read).join('') === block ? read : undefined
  })
  const valid = all.filter((each) => each !== undefined)
  // A damaged first line hides its block, but not the last line.
  const labels = withoutComments(pem).split(LABEL).length - 1
  return valid.length === all.length && labels === 2 * all.length ? mergeRevocations(valid) : undefined
}

/** Deletes the revocations from a PEM file, and keeps all other text. */
export const withoutRevocations = (pem: string): string => pem.replaceAll(BLOCK, '')

/** "zab" in ASCII. With the unusual length of 19 bytes, it tells these serial numbers from random ones. */
const SERIAL_MARK = '7a6162'

/** Returns the serial number of a new certificate in hexadecimal digits. */
export const serialOf = (generation: number, randomBytes: (count: number) => Uint8Array): string =>
  SERIAL_MARK + generation.toString(16).padStart(10, '0') + randomBytes(11).toHex()

/** Returns the generation in a serial number, which is 0 until the first revocation. */
export const generationOf = (serial: string): number =>
  serial.length === 38 && serial.toLowerCase().startsWith(SERIAL_MARK) ? Number.parseInt(serial.slice(6, 16), 16) : 0

/** The fields of a certificate that decide whether it is revoked. */
export interface Revocable {
  readonly subject?: string | undefined
  readonly issuer?: string | undefined
  readonly serialNumber: string
}

/** Returns whether a certificate is revoked. Another CA's certificate never is, even if it has the same subject. */
export const isRevoked = (revocations: Revocations, { issuer, serialNumber, subject = '' }: Revocable): boolean =>
  isGeneratedAuthority(issuer) && generationOf(serialNumber) < (revocations.get(subject.replace(/^CN=/, '')) ?? 0)
