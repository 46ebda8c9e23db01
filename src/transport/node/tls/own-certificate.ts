/**
 * Checks that a certificate from `zab init` is meant for the server that loads it (EDGE-1). Open links keep working with a
 * wrong one, so the mistake would otherwise show only at the next election.
 */
import { X509Certificate } from 'node:crypto'
import { certifiedIdOf, isGeneratedAuthority } from '../../../configuration/generated.js'
import type { Owner, TlsCredentials } from '../../../configuration/tls-settings.js'
import { hasHost, isValidForHost, showSubject } from './names.js'
import type { StoreProblem } from './store.js'

/** Returns why the peers of `owner` would refuse its certificate. Accepts any certificate of another CA. */
export const checkOwnCertificate = ({ ca = [], cert }: TlsCredentials, owner: Owner): StoreProblem | undefined => {
  const own = cert === undefined ? undefined : new X509Certificate(cert)
  if (own === undefined || !isGeneratedAuthority(own.issuer)) return undefined
  const remedy = `install server.pem from the folder server.${owner.id} of this ensemble`
  const id = certifiedIdOf(own.subject, own.issuer)
  if (id === undefined ? !hasHost(own) : id !== owner.id)
    return { code: 'OtherOwner', reason: `the certificate is for ${showSubject(own)}, not server ${owner.id}`, remedy }
  if (id !== undefined && owner.hosts.length > 0 && !owner.hosts.some((host) => isValidForHost(own, host)))
    return {
      code: 'OtherHost',
      reason: `the certificate is for ${own.subjectAltName}, but the line server.${id} names ${owner.hosts.join(' and ')}`,
      remedy: `${remedy}, or correct that line`,
    }
  // A trust store for clients may list only other CAs.
  const authorities = ca.map((each) => new X509Certificate(each)).filter(({ subject }) => isGeneratedAuthority(subject))
  return authorities.length === 0 || authorities.some(({ publicKey }) => own.verify(publicKey))
    ? undefined
    : {
        code: 'OtherAuthority',
        reason: `the trust store lacks the certificate's CA (${own.issuer}), so it may belong to another ensemble`,
        remedy: `${remedy}, and also its authority.pem`,
      }
}
