/** Tracks the expiry of certificates and revocation lists, for metrics and a daily warning. */
import type { SecureContextOptions } from 'node:tls'
import { isLeft } from 'fp-ts/lib/Either.js'
import type { Expiry } from '../../../admin/view.js'
import type { Log } from '../../../host/runtime/log.js'
import { nextUpdateOf, showSubject } from './names.js'
import { readPem } from './pem.js'
import type { TlsSettings } from '../../../configuration/tls-settings.js'
import { pluralize } from '../../../text/quantities.js'

const DAY_MS = 86_400_000
/** The alert ZabCertificateExpiring has the same threshold. */
const WARNED_DAYS = 30

/** Returns the expiries of the server's certificate chain, the trusted authorities and their revocation lists. */
export const expiriesOf = (
  prefix: TlsSettings['prefix'],
  { ca, cert, crl }: SecureContextOptions,
): readonly Expiry[] => [
  ...expiriesIn(`${prefix}keyStore`, [cert].flat().join('')),
  ...expiriesIn(`${prefix}trustStore`, [ca, crl].flat().join('')),
]

/** Returns the expiry of each certificate and revocation list (CRL) in a PEM text. Invalid text yields none. */
const expiriesIn = (store: Expiry['store'], pem: string): readonly Expiry[] => {
  const read = readPem(pem, '')
  if (isLeft(read)) return []
  return [
    ...read.right.certificates.map((each) => ({
      store,
      subject: showSubject(each),
      serial: each.serialNumber,
      atMs: Date.parse(each.validTo),
    })),
    ...read.right.revocationLists.flatMap((list, index) => {
      // Splitting at the dashes yields an empty string, the BEGIN label and then the body.
      const [, , base64 = ''] = list.split('-----')
      const atMs = nextUpdateOf(Buffer.from(base64, 'base64'))?.getTime()
      return atMs === undefined ? [] : [{ store, subject: 'CRL', serial: String(index + 1), atMs }]
    }),
  ]
}

/** Warns now and once per day. Returns a function that stops the timer. */
export const watchExpiry = (expiries: () => readonly Expiry[], log: Pick<Log, 'warn'>): (() => void) => {
  /** Warns about each certificate or revocation list that has expired or expires within `WARNED_DAYS`. */
  const check = (): void => {
    for (const { atMs, store, subject } of expiries()) {
      const days = Math.floor((atMs - Date.now()) / DAY_MS)
      const state = days < 0 ? 'has expired' : `expires in ${pluralize(days, 'day')}`
      if (days < WARNED_DAYS)
        log.warn(
          `${subject} in ${store}.location ${state} (${new Date(atMs).toISOString()}). Remedy: renew it, as in docs/troubleshooting.md#expired-certificate`,
          'tls.expires',
        )
    }
  }
  check()
  const timer = setInterval(check, DAY_MS)
  return () => clearInterval(timer)
}
