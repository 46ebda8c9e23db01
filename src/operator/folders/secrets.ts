/** Generates the superuser credentials, the session secret and the id of a new ensemble. */
import { sha1 } from '@noble/hashes/legacy.js'
import { utf8ToBytes } from '@noble/hashes/utils.js'
import type { Host } from '../../host/host.js'
import { type Secret, secret } from '../../service/secret.js'

type RandomBytes = Host['randomBytes']

const NAME = 'admin'
const PASSWORD_BYTES = 24

export interface Superuser {
  /** The password, to be stored in a file that only its owner can read. */
  readonly password: string
  /** The `superDigest` value for each zoo.cfg. */
  readonly superDigest: Secret
}

/** Returns a random password for the user `admin`, and its ZooKeeper digest. */
export const makeSuperuser = (randomBytes: RandomBytes): Superuser => {
  const password = randomBytes(PASSWORD_BYTES).toBase64({ alphabet: 'base64url', omitPadding: true })
  const digest = sha1(utf8ToBytes(`${NAME}:${password}`)).toBase64()
  return { password, superDigest: secret(`${NAME}:${digest}`) }
}

/** Returns a value for `sessionSecrets` with one secret of 256 random bits. */
export const makeSessionSecret = (randomBytes: RandomBytes): Secret => secret(randomBytes(32).toHex())

/** Returns a random value for `ensembleId`. */
export const makeEnsembleId = (randomBytes: RandomBytes): string => randomBytes(8).toHex()
