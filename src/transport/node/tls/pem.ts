/** Reads keys, certificates and revocation lists in PEM format. */
import { createPrivateKey, X509Certificate } from 'node:crypto'
import type { Either } from 'fp-ts/lib/Either.js'
import { left, right } from 'fp-ts/lib/Either.js'
import { passwordProblem, type Store, type StoreProblem } from './store.js'

/** Parses a PEM file. Returns Left if a certificate is corrupt or a key cannot be decrypted. */
export const readPem = (text: string, password: string): Either<StoreProblem, Store> => {
  try {
    const certificates = certificatesIn(text)
    const others = { certificates, trusted: certificates, revocationLists: revocationListsIn(text) }
    return readKeys(blocksEndingIn('PRIVATE KEY', text), password, others)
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
  blocksEndingIn('CERTIFICATE', text).map((block) => new X509Certificate(block))

/** Returns the revocation lists of a PEM file, each in PEM format. */
export const revocationListsIn = (text: string): readonly string[] => blocksEndingIn('X509 CRL', text)

/** Returns the blocks of a PEM file in the only layout that OpenSSL reads. */
export const plainPem = (text: string): string => blocksEndingIn('', text).join('')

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

/**
 * Extracts each block from `-----BEGIN X-----` to `-----END X-----` whose label X has this ending. Ignores the text
 * between blocks, lines that are commented out, and the white space around lines.
 */
const blocksEndingIn = (ending: string, text: string): readonly string[] =>
  text
    .replaceAll(/^[ \t]*[#;].*/gm, '')
    .split(BEGIN)
    .slice(1)
    .flatMap((part) => {
      const label = part.slice(0, part.indexOf('-----'))
      const end = `-----END ${label}-----`
      const lines = part.slice(0, part.indexOf(end)).split(/\r\n?|\n/)
      // OpenSSL takes a blank line for the end of the headers, which only an encrypted key in the old format has.
      const body = lines.map((line) => line.trim()).join('\n')
      const plain = body.includes('Proc-Type:') ? body : body.replaceAll(/\n+/g, '\n')
      return label.endsWith(ending) ? `${BEGIN}${plain}${end}\n` : []
    })

export const BEGIN = '-----BEGIN '
