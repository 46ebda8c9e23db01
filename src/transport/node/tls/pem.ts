/** Reads keys, certificates and revocation lists in PEM format. */
import { createPrivateKey, X509Certificate } from 'node:crypto'
import type { Either } from 'fp-ts/lib/Either.js'
import { left, right } from 'fp-ts/lib/Either.js'
import { passwordProblem, type Store, type StoreProblem } from './store.js'

/** Parses a PEM file. Returns Left if a certificate is corrupt or a key cannot be decrypted. */
export const readPem = (text: string, password: string): Either<StoreProblem, Store> => {
  const blocks = blocksOf(text)
  const ending = (label: string): readonly string[] =>
    blocks.flatMap((block) => (block.label.endsWith(label) ? [block.text] : []))
  try {
    const certificates = ending('CERTIFICATE').map((block) => new X509Certificate(block))
    return readKeys(ending('PRIVATE KEY'), password, { certificates, revocationLists: revocationListsIn(text) })
  } catch {
    return left({ code: 'Damaged', reason: 'the file contains a corrupt certificate', remedy: 'regenerate the file' })
  }
}

/** Returns the revocation lists of a PEM file, each in PEM format. */
export const revocationListsIn = (text: string): readonly string[] =>
  blocksOf(text).flatMap((block) => (block.label.endsWith('X509 CRL') ? [block.text] : []))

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

interface Block {
  readonly label: string
  readonly text: string
}

/** Extracts each block from `-----BEGIN X-----` to `-----END X-----`, ignoring text between blocks. */
const blocksOf = (text: string): readonly Block[] =>
  text
    .split(BEGIN)
    .slice(1)
    .map((part) => {
      const label = part.slice(0, part.indexOf('-----'))
      const end = `-----END ${label}-----`
      return { label, text: `${BEGIN}${part.slice(0, part.indexOf(end))}${end}\n` }
    })

export const BEGIN = '-----BEGIN '
