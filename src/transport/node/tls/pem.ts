/** Reads keys, certificates and revocation lists in PEM format. */
import { createPrivateKey, X509Certificate } from 'node:crypto'
import type { Either } from 'fp-ts/lib/Either.js'
import { left, right } from 'fp-ts/lib/Either.js'
import { pemBlocksIn } from '../../../configuration/pem-blocks.js'
import { isRevocationBlock, revocationsIn } from '../../../configuration/revocations.js'
import { passwordProblem, type Store, type StoreProblem } from './store.js'

/** Parses a PEM file. Returns Left if a certificate is corrupt or a key cannot be decrypted. */
export const readPem = (text: string, password: string): Either<StoreProblem, Store> => {
  const revocations = revocationsIn(text)
  if (revocations === undefined)
    return left({
      code: 'Damaged',
      reason: 'the file contains a corrupt or incomplete revocation',
      remedy: 'copy it again',
    })
  try {
    const certificates = certificatesIn(text)
    const others = { certificates, trusted: certificates, revocationLists: revocationListsIn(text), revocations }
    return readKeys(pemBlocksIn('PRIVATE KEY', text), password, others)
  } catch {
    return left({
      code: 'Damaged',
      reason: 'the file contains a corrupt certificate',
      remedy: 'check that it has kept its line breaks, or copy it again',
    })
  }
}

/** Returns the certificates of a PEM file. Throws if one is corrupt. */
export const certificatesIn = (text: string): readonly X509Certificate[] =>
  pemBlocksIn('CERTIFICATE', text).flatMap((block) => (isRevocationBlock(block) ? [] : new X509Certificate(block)))

/** Returns the revocation lists of a PEM file, each in PEM format. */
export const revocationListsIn = (text: string): readonly string[] => pemBlocksIn('X509 CRL', text)

/** Returns the blocks of a PEM file in the only layout that OpenSSL reads. */
export const plainPem = (text: string): string => pemBlocksIn('', text).join('')

/** Decrypts the private keys and completes the store with them. Any failure is reported as a password problem. */
const readKeys = (
  blocks: readonly string[],
  passphrase: string,
  others: Omit<Store, 'keys'>,
): Either<StoreProblem, Store> => {
  try {
    return right({ ...others, keys: blocks.map((key) => createPrivateKey({ key, passphrase })) })
  } catch {
    return left(passwordProblem(passphrase))
  }
}
