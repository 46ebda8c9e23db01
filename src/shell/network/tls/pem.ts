/** PEM: a key, its certificate, those that vouch for it, or lists of revoked ones, in one file. */
import { createPrivateKey, X509Certificate } from 'node:crypto'
import type { Either } from 'fp-ts/lib/Either.js'
import { left, right } from 'fp-ts/lib/Either.js'
import { lockedWith, type Store, type StoreProblem } from './store.js'

export const readPem = (text: string, password: string): Either<StoreProblem, Store> => {
  const blocks = blocksOf(text)
  const ending = (label: string): readonly string[] =>
    blocks.flatMap((block) => (block.label.endsWith(label) ? [block.text] : []))
  try {
    const certificates = ending('CERTIFICATE').map((block) => new X509Certificate(block))
    return readKeys(ending('PRIVATE KEY'), password, { certificates, revocationLists: ending('X509 CRL') })
  } catch {
    return left({ code: 'Damaged', reason: 'a certificate in it is damaged', remedy: 'write the file again' })
  }
}

const readKeys = (
  blocks: readonly string[],
  passphrase: string,
  others: Omit<Store, 'keys'>,
): Either<StoreProblem, Store> => {
  try {
    return right({ ...others, keys: blocks.map((key) => createPrivateKey({ key, passphrase })) })
  } catch {
    return left(lockedWith(passphrase))
  }
}

interface Block {
  readonly label: string
  readonly text: string
}

/** From `-----BEGIN X-----` to `-----END X-----`. What stands between the blocks is for people. */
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
