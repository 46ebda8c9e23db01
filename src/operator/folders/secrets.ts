/** Generates the superuser credentials, the session secret and the id of a new ensemble. */
import { createHash, randomBytes } from 'node:crypto'
import type { Secret } from '../../service/secret.js'
import { secret } from '../../service/secret.js'

const NAME = 'admin'
const PASSWORD_BYTES = 24

export interface Superuser {
  /** The password, to be stored in a file that only its owner can read. */
  readonly password: string
  /** The `superDigest` value for each zoo.cfg. */
  readonly superDigest: Secret
}

/** Returns a random password for the user `admin`, and its ZooKeeper digest. */
export const makeSuperuser = (): Superuser => {
  const password = randomBytes(PASSWORD_BYTES).toString('base64url')
  const digest = createHash('sha1').update(`${NAME}:${password}`).digest('base64')
  return { password, superDigest: secret(`${NAME}:${digest}`) }
}

/** Returns a value for `sessionSecrets` with one secret of 256 random bits. */
export const makeSessionSecret = (): Secret => secret(randomBytes(32).toString('hex'))

/** Returns a random value for `ensembleId`. */
export const makeEnsembleId = (): string => randomBytes(8).toString('hex')
