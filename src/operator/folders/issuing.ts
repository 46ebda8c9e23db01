/** Decides which certificates the directory lacks, and whether its authority can issue them. Pure. */
import path from 'node:path'
import { right } from 'fp-ts/lib/Either.js'
import { serverSubjectOf } from '../../configuration/generated.js'
import { isRevoked } from '../../configuration/revocations.js'
import {
  type CertificateFacts,
  type CertificateRequest,
  type Certificates,
  DAY_MS,
  daysOf,
  freeRanks,
  type Identity,
  ISSUED_DAYS,
  showDate,
} from './certificates.js'
import { clientsOf } from './client-files.js'
import { blocksIn, type Contents } from './contents.js'
import { clientFilesOf, FILES, serverFileOf } from './layout.js'
import { type OrRefusal, refuse } from './refusal.js'
import { serversWithFolder } from './roster.js'
import { revocationsOf, type Source } from './source.js'

/** What decisions about certificates need besides the files. */
export interface Inspector extends Pick<Certificates, 'inspect'> {
  readonly nowMs: number
}

export interface Authority extends Identity {
  readonly expiresAtMs: number
}

const REPLACE = 'Replace it, as in docs/operate.md#replace-the-certificate-authority'

/** Returns the directory's CA, unless it cannot issue a certificate. */
export const authorityIn = (contents: Contents, { inspect, nowMs }: Inspector): OrRefusal<Authority> => {
  const [certificate = ''] = blocksIn(contents, FILES.authority, 'CERTIFICATE')
  const [key] = blocksIn(contents, FILES.authorityKey, 'PRIVATE KEY')
  const facts = inspect(certificate)
  const name = facts === undefined ? FILES.authority : FILES.authorityKey
  const file = path.join(contents.out, name)
  if (facts === undefined || key === undefined)
    return refuse(
      'no-authority',
      contents.files.has(name)
        ? `${file}: the file has no key or certificate in PEM format; restore it from your copy`
        : `${file} is missing. Use the directory that zab init wrote, including its authority folder`,
    )
  if (!facts.hasKey(key))
    return refuse(
      'no-authority',
      `${file} is not the key of ${path.join(contents.out, FILES.authority)}. Copy both files from the same authority folder`,
    )
  return facts.expiresAtMs > nowMs
    ? right({ certificate, key, expiresAtMs: facts.expiresAtMs })
    : refuse(
        'no-authority',
        `the authority in ${path.dirname(file)} expired on ${showDate(facts.expiresAtMs)}. ${REPLACE}`,
      )
}

/** Returns a warning during the CA's last two years, so that a yearly renewal shows it at least once. */
export const checkAuthorityExpiry = ({ expiresAtMs }: Authority, nowMs: number): string | undefined =>
  expiresAtMs - nowMs < 2 * ISSUED_DAYS * DAY_MS
    ? `the authority expires on ${showDate(expiresAtMs)}, and every certificate with it. ${REPLACE}`
    : undefined

/** Returns a request for each certificate that is missing, is revoked or belongs to another server, by its path. */
export const requestsFor = (
  source: Source,
  contents: Contents,
  { inspect, nowMs }: Inspector,
  renewsAll: boolean,
): ReadonlyMap<string, CertificateRequest> => {
  const keptIn = (name: string) => (renewsAll ? undefined : inspect(blocksIn(contents, name, 'CERTIFICATE').join('')))
  const servers = serversWithFolder(source.ensemble).map(({ member: { host, id } }) => {
    const [name, subject] = [serverFileOf(id, 'own'), serverSubjectOf(id)]
    const facts = keptIn(name)
    return { name, subject, host, kept: facts && !isMisplaced(facts, subject, host) ? facts : undefined }
  })
  const lacking = servers.filter(({ kept }) => kept === undefined)
  const ranks = freeRanks(
    lacking.length,
    servers.flatMap(({ kept }) => kept ?? []),
    nowMs,
  )
  const revocations = revocationsOf(source)
  const isUsable = (facts: CertificateFacts | undefined): boolean =>
    facts !== undefined && !isRevoked(revocations, facts)
  // The certificates of clients expire last, because no metric monitors them.
  const clients = clientsOf(source).map((client, index) => {
    const request = {
      subject: `CN=${client}`,
      days: daysOf(servers.length + Math.min(index, 1)),
      generation: revocations.get(client),
    }
    return [clientFilesOf(client).store, request] as const
  })
  return new Map<string, CertificateRequest>([
    ...lacking.map(({ host, name, subject }, at) => [name, { subject, host, days: daysOf(ranks[at] ?? 0) }] as const),
    ...clients.filter(([name]) => !isUsable(keptIn(name))),
  ])
}

/** Returns whether a certificate is for another id or host. One without `CN=server-N` is the operator's, and stays. */
const isMisplaced = (facts: CertificateFacts, subject: string, host: string): boolean =>
  /^CN=server-\d+$/.test(facts.subject) && (facts.subject !== subject || !facts.hasHost(host))
