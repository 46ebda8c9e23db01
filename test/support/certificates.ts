/** A certificate authority for tests. It encodes RFC 5280 structures itself, because @peculiar/x509 only signs asynchronously. */
import type { KeyObject } from 'node:crypto'
import { generateKeyPairSync, sign, X509Certificate } from 'node:crypto'
import { readFileSync, writeFileSync } from 'node:fs'
import { isIPv4 } from 'node:net'
import { join } from 'node:path'
import * as asn1 from 'asn1js'
import type { StoreFile } from '../../src/configuration/tls-settings.js'

export interface CertificateOptions {
  /** The subject name, such as `/O=example/CN=bob`. */
  readonly subject?: string
  /** Alternative names, as in `DNS:localhost,IP:127.0.0.1`. */
  readonly names?: string
  /** The number of days until expiry. A negative value creates an expired certificate. */
  readonly days?: number
}

/** Describes a key store or trust store without a password. */
export const storeAt = (path: string): StoreFile => ({ path, password: undefined, passwordPath: undefined })

export class Authority {
  /** The path of the authority's certificate, for use as a trust store. */
  readonly file: string
  private readonly keys = generateKeys()
  private readonly subject: asn1.Sequence
  private readonly revoked = new Set<number>()
  private serial = 0

  /** With a `parent`, this is an intermediate CA, and its key stores include its certificate. */
  constructor(
    private readonly directory: string,
    private readonly name = 'authority',
    private readonly parent?: Authority,
    kind: keyof typeof ISSUER_KINDS = 'authority',
  ) {
    this.file = join(directory, `${name}.pem`)
    this.subject = distinguishedName(`/CN=${name}`)
    writeFileSync(this.file, (parent ?? this).certify(this.subject, this.keys.publicKey, 2, ISSUER_KINDS[kind]))
  }

  /** Returns the path of a PEM key store with a certificate and its key. A `.key` file beside it holds only the key. */
  issue({ subject = '/CN=test', names = 'DNS:localhost,IP:127.0.0.1', days = 2 }: CertificateOptions = {}): string {
    const { publicKey, privateKey } = generateKeys()
    const extension = names === '' ? undefined : alternativeNames(names)
    const certificate = this.certify(distinguishedName(subject), publicKey, days, extension)
    const key = privateKey.export({ type: 'pkcs8', format: 'pem' })
    const file = join(this.directory, `${this.name}-${this.serial}`)
    writeFileSync(`${file}.key`, key)
    writeFileSync(`${file}.pem`, certificate + (this.parent ? readFileSync(this.file, 'utf8') : '') + key)
    return `${file}.pem`
  }

  /** Revokes the certificates in these key stores. Returns the complete revocation list in PEM format. */
  revoke(...stores: readonly string[]): string {
    for (const store of stores) this.revoked.add(parseInt(new X509Certificate(readFileSync(store)).serialNumber, 16))
    const entries = [...this.revoked].map((serial) => sequence(integer(serial), inDays(0)))
    const list = entries.length === 0 ? [] : [sequence(...entries)]
    return this.signAsPem('X509 CRL', sequence(ECDSA_WITH_SHA256, this.subject, inDays(-1), inDays(2), ...list))
  }

  private certify(subject: asn1.Sequence, key: KeyObject, days: number, extension?: asn1.Sequence): string {
    this.serial += 1
    const body = sequence(
      explicit(0, VERSION_3),
      integer(this.serial),
      ECDSA_WITH_SHA256,
      this.subject,
      sequence(inDays(Math.min(days, 0) - 1), inDays(days)),
      subject,
      asn1.fromBER(key.export({ type: 'spki', format: 'der' })).result,
      ...(extension === undefined ? [] : [explicit(3, sequence(extension))]),
    )
    return this.signAsPem('CERTIFICATE', body)
  }

  private signAsPem(label: string, body: asn1.Sequence): string {
    const signature = new asn1.BitString({ valueHex: sign('sha256', encode(body), this.keys.privateKey) })
    const base64 = encode(sequence(body, ECDSA_WITH_SHA256, signature)).toString('base64')
    return `-----BEGIN ${label}-----\n${base64.replace(/.{1,64}/g, '$&\n')}-----END ${label}-----\n`
  }
}

const generateKeys = () => generateKeyPairSync('ec', { namedCurve: 'P-256' })

// --- ASN.1

const CONTEXT_SPECIFIC = 3
const DAY_MS = 86_400_000

const encode = (value: asn1.AsnType): Buffer => Buffer.from(value.toBER())
const sequence = (...value: asn1.AsnType[]) => new asn1.Sequence({ value })
const integer = (value: number) => new asn1.Integer({ value })
const oid = (value: string) => new asn1.ObjectIdentifier({ value })
const octets = (value: asn1.AsnType) => new asn1.OctetString({ valueHex: encode(value) })
const inDays = (days: number) => new asn1.UTCTime({ valueDate: new Date(Date.now() + days * DAY_MS) })
const explicit = (tagNumber: number, value: asn1.AsnType) =>
  new asn1.Constructed({ idBlock: { tagClass: CONTEXT_SPECIFIC, tagNumber }, value: [value] })
const implicit = (tagNumber: number, valueHex: Uint8Array) =>
  new asn1.Primitive({ idBlock: { tagClass: CONTEXT_SPECIFIC, tagNumber }, valueHex })

const TRUE = new asn1.Boolean({ value: true })
const VERSION_3 = integer(2)
const ECDSA_WITH_SHA256 = sequence(oid('1.2.840.10045.4.3.2'))
const BASIC_CONSTRAINTS = '2.5.29.19'
const KEY_USAGE = '2.5.29.15'
const NETSCAPE_TYPE = '2.16.840.1.113730.1.1'
const SUBJECT_ALTERNATIVE_NAME = '2.5.29.17'

const SIXTH_BIT = new asn1.BitString({ unusedBits: 2, valueHex: Uint8Array.of(0x04) })

/** The extension of an issuer's own certificate. Only the first kind has the right to issue. */
const ISSUER_KINDS = {
  authority: sequence(oid(BASIC_CONSTRAINTS), TRUE, octets(sequence(TRUE))),
  leaf: undefined,
  'leaf with keyCertSign': sequence(oid(KEY_USAGE), TRUE, octets(SIXTH_BIT)),
  'leaf with sslCA': sequence(oid(NETSCAPE_TYPE), octets(SIXTH_BIT)),
}

/** Each attribute has the string type that OpenSSL gives it. */
const ATTRIBUTES = [
  ['CN', '2.5.4.3', asn1.Utf8String],
  ['serialNumber', '2.5.4.5', asn1.PrintableString],
  ['C', '2.5.4.6', asn1.PrintableString],
  ['L', '2.5.4.7', asn1.Utf8String],
  ['ST', '2.5.4.8', asn1.Utf8String],
  ['street', '2.5.4.9', asn1.Utf8String],
  ['O', '2.5.4.10', asn1.Utf8String],
  ['OU', '2.5.4.11', asn1.Utf8String],
  ['title', '2.5.4.12', asn1.Utf8String],
  ['UID', '0.9.2342.19200300.100.1.1', asn1.Utf8String],
  ['DC', '0.9.2342.19200300.100.1.25', asn1.IA5String],
  ['emailAddress', '1.2.840.113549.1.9.1', asn1.IA5String],
] as const

/** Parses OpenSSL's `-subj` syntax: `/` starts a component, `+` joins attributes, and a backslash escapes. */
const distinguishedName = (subject: string): asn1.Sequence =>
  sequence(...(subject.match(/(?:\\.|[^\\/])+/g) ?? []).map(component))

/** DER sorts the members of a set by their encoding. */
const component = (text: string): asn1.Set => {
  const attributes = (text.match(/(?:\\.|[^\\+])+/g) ?? []).map(attribute)
  return new asn1.Set({ value: attributes.toSorted((first, second) => encode(first).compare(encode(second))) })
}

const attribute = (text: string): asn1.Sequence => {
  const known = ATTRIBUTES.find(([name]) => text.startsWith(`${name}=`))
  if (known === undefined) throw new Error(`unsupported subject attribute "${text}"`)
  const [name, id, StringType] = known
  return sequence(oid(id), new StringType({ value: text.slice(name.length + 1).replace(/\\(.)/g, '$1') }))
}

const alternativeNames = (names: string): asn1.Sequence =>
  sequence(oid(SUBJECT_ALTERNATIVE_NAME), octets(sequence(...names.split(',').map(generalName))))

const generalName = (text: string): asn1.Primitive => {
  const [kind, value = ''] = text.split(':')
  if (kind === 'DNS') return implicit(2, Buffer.from(value))
  if (kind === 'IP' && isIPv4(value)) return implicit(7, Uint8Array.from(value.split('.'), Number))
  throw new Error(`unsupported alternative name "${text}": use DNS:name or IP:a.b.c.d`)
}
