/** Stands in for X.509, whose keys are slow and come from real threads. A certificate is JSON in a PEM block. */
import { rights } from 'fp-ts/lib/ReadonlyArray.js'
import * as t from 'io-ts'
import { authoritySubjectOf } from '../../../src/configuration/generated.js'
import type { Host } from '../../../src/host/host.js'
import {
  AUTHORITY_DAYS,
  type CertificateRequest,
  type Certificates,
  DAY_MS,
  type Identity,
} from '../../../src/operator/folders/certificates.js'
import { optional, readJson, record } from '../../../src/text/json.js'

/** A key is a random text. */
interface Claims {
  readonly subject: string
  readonly host?: string | undefined
  readonly expiresAtMs: number
  readonly key: string
  /** The key of the issuer. */
  readonly signature: string
}

const claims = record<Claims>('a certificate', {
  subject: t.string,
  host: optional(t.string),
  expiresAtMs: t.number,
  key: t.string,
  signature: t.string,
})

const KEY_BYTES = 8

type Label = 'CERTIFICATE' | 'PRIVATE KEY'

const encode = (label: Label, text: string): string =>
  `-----BEGIN ${label}-----\n${Buffer.from(text).toString('base64')}\n-----END ${label}-----\n`

/** Returns the content of the first such block, or an empty text if there is no complete one. */
const decode = (label: Label, pem: string): string => {
  const [, body = ''] = new RegExp(`-----BEGIN ${label}-----\n(\\S+)\n-----END ${label}-----`).exec(pem) ?? []
  return Buffer.from(body, 'base64').toString()
}

const claimsIn = (pem: string): Claims | undefined => rights([readJson(claims, decode('CERTIFICATE', pem))])[0]

/** Returns certificates whose keys depend only on the host's random numbers. */
export const seededCertificates = ({ randomBytes }: Pick<Host, 'randomBytes'>): Certificates => {
  const make = async (request: CertificateRequest, issuer?: Identity): Promise<Identity> => {
    const { days, host, subject } = request
    const key = randomBytes(KEY_BYTES).toHex()
    const signature = issuer === undefined ? key : decode('PRIVATE KEY', issuer.key)
    const made: Claims = { subject, host, expiresAtMs: Date.now() + days * DAY_MS, key, signature }
    return { certificate: encode('CERTIFICATE', JSON.stringify(made)), key: encode('PRIVATE KEY', key) }
  }
  return {
    makeAuthority: () => make({ subject: authoritySubjectOf(new Date()), days: AUTHORITY_DAYS }),
    issue: (authority, request) => make(request, authority),
    inspect: (pem) => {
      const found = claimsIn(pem)
      const hasKey = (key: string): boolean => decode('PRIVATE KEY', key) === found?.key
      return found && { ...found, serialNumber: found.key, hasHost: (host) => host === found.host, hasKey }
    },
  }
}

/** Returns the claims of a key store, provided that it has its key and that the trusted certificate has signed it. */
export const verify = (store: string, trusted: string): Claims | undefined => {
  const found = claimsIn(store)
  return found?.key === decode('PRIVATE KEY', store) && found.signature === claimsIn(trusted)?.key ? found : undefined
}
