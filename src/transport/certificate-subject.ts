/** Formats a certificate subject as Java does (RFC 2253). ACLs with the x509 scheme require an exact string match. */
import type * as Asn1 from 'asn1js'
import type { Either } from 'fp-ts/lib/Either.js'
import { chain, isLeft, left, map, right, traverseArray, tryCatch } from 'fp-ts/lib/Either.js'
import { pipe } from 'fp-ts/lib/function.js'
import { wireError, type WireError } from '../wire/error.js'

/**
 * Returns the subject of a DER-encoded X.509 certificate, such as `CN=bob,OU=staff,O=example`, or Left if the
 * certificate is malformed.
 *
 * @param asn1 the asn1js module, which the caller loads on demand
 */
export const subjectOf = (asn1: typeof Asn1, certificate: Uint8Array): Either<WireError, string> => {
  const formatPart = (part: Asn1.AsnType): Either<WireError, string> =>
    pipe(
      childrenOf(asn1, part),
      traverseArray((attribute) => formatAttribute(asn1, attribute)),
      map((attributes) => attributes.join('+')),
    )
  // RFC 2253 lists the parts in reverse order, and joins the attributes of one part with `+`.
  return pipe(
    subjectParts(asn1, certificate),
    chain(traverseArray(formatPart)),
    map((parts) => parts.toReversed().join(',')),
  )
}

/**
 * Returns the parts of a certificate's subject. Each part is a set of attributes. Only the subject is parsed, because
 * parsing a whole certificate takes about as long as its TLS handshake.
 */
const subjectParts = (asn1: typeof Asn1, certificate: Uint8Array): Either<WireError, readonly Asn1.AsnType[]> => {
  const malformed = wireError('BadValue', 'subject', 0)
  const whole = contentAt(certificate, 0)
  if (whole.end > certificate.length) return left(malformed)
  let offset = contentAt(certificate, whole.start).start
  // The subject follows the optional version, the serial number, the algorithm, the issuer and the validity.
  const precedingFields = certificate[offset] === INTEGER_TAG ? 4 : 5
  for (let field = 0; field < precedingFields; field++) offset = contentAt(certificate, offset).end
  const bytes = certificate.subarray(offset, contentAt(certificate, offset).end)
  const parsed = tryCatch(
    () => asn1.fromBER(bytes, { parseEmbedded: false }),
    () => malformed,
  )
  if (isLeft(parsed)) return parsed
  const { offset: end, result } = parsed.right
  return end >= 0 && result instanceof asn1.Sequence ? right(childrenOf(asn1, result)) : left(malformed)
}

const INTEGER_TAG = 0x02
/** A length byte above this value counts the bytes of the length. The value itself is not valid in DER. */
const LONG_LENGTH = 0x80

/** Returns the range of the content of the DER value at `offset`. For a malformed value, it exceeds the bytes. */
const contentAt = (bytes: Uint8Array, offset: number): { readonly start: number; readonly end: number } => {
  const first = bytes[offset + 1] ?? LONG_LENGTH
  if (first === LONG_LENGTH) return { start: Infinity, end: Infinity }
  if (first < LONG_LENGTH) return { start: offset + 2, end: offset + 2 + first }
  const start = offset + 2 + first - LONG_LENGTH
  return { start, end: start + bytes.subarray(offset + 2, start).reduce((length, byte) => 256 * length + byte, 0) }
}

/** Formats one attribute, such as `CN=bob`. Returns Left unless it is an object identifier followed by a value. */
const formatAttribute = (asn1: typeof Asn1, attribute: Asn1.AsnType): Either<WireError, string> => {
  const [type, value] = childrenOf(asn1, attribute)
  return type instanceof asn1.ObjectIdentifier && value !== undefined
    ? right(showAttribute(type.getValue(), value))
    : left(wireError('BadValue', 'attribute', 0))
}

const childrenOf = (asn1: typeof Asn1, value: Asn1.AsnType | undefined): readonly Asn1.AsnType[] =>
  value instanceof asn1.Constructed ? value.valueBlock.value : []

/** A value is shown in hexadecimal unless it is a string and its type has a keyword. */
const showAttribute = (
  identifier: string,
  { idBlock, lenBlock, valueBeforeDecodeView: bytes }: Asn1.AsnType,
): string => {
  const keyword = KEYWORDS.get(identifier)
  const content = bytes.subarray(idBlock.blockLength + lenBlock.blockLength)
  return keyword !== undefined && STRING_TAGS.has(bytes[0] ?? 0)
    ? `${keyword}=${escapeValue(new TextDecoder('utf-8', { ignoreBOM: true }).decode(content))}`
    : `${keyword ?? identifier}=#${bytes.toHex()}`
}

/** The attribute keywords that RFC 2253 defines, by OID. */
const KEYWORDS: ReadonlyMap<string, string> = new Map([
  ['2.5.4.3', 'CN'],
  ['2.5.4.6', 'C'],
  ['2.5.4.7', 'L'],
  ['2.5.4.8', 'ST'],
  ['2.5.4.9', 'STREET'],
  ['2.5.4.10', 'O'],
  ['2.5.4.11', 'OU'],
  ['0.9.2342.19200300.100.1.1', 'UID'],
  ['0.9.2342.19200300.100.1.25', 'DC'],
])

/** ASN.1 tags of UTF8String, PrintableString, T61String, IA5String, GeneralString, UniversalString and BMPString. */
const STRING_TAGS: ReadonlySet<number> = new Set([0x0c, 0x13, 0x14, 0x16, 0x1b, 0x1c, 0x1e])

/** Escapes special characters, and leading and trailing whitespace, with a backslash. */
const escapeValue = (text: string): string => {
  const characters = [...text.replaceAll(/[,=+<>#;"\\]/g, String.raw`\$&`).replaceAll('\0', String.raw`\00`)]
  const first = characters.findIndex(isNonBlank)
  const last = characters.findLastIndex(isNonBlank)
  return characters.map((each, index) => (index < first || index > last ? `\\${each}` : each)).join('')
}

const isNonBlank = (character: string): boolean => character !== ' ' && character !== '\r'
