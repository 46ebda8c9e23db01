/** Reads a client file, which tools/provision/client-files.ts describes. */
import { existsSync, readFileSync, realpathSync } from 'node:fs'
import path from 'node:path'
import { type Either, isLeft, left, right, tryCatch } from 'fp-ts/lib/Either.js'
import { parseConnectString } from '../../../src/client/connect-string.js'
import { problemOf } from '../../../src/host/runtime/problem.js'
import { showError } from '../../../src/service/configuration/error.js'
import { parseProperties } from '../../../src/service/configuration/properties.js'
import { CLIENT_KEYS } from '../../provision/client-files.js'

/** The values of a client file. The paths are absolute, and the stores are undefined without TLS. */
export interface ClientFile {
  readonly path: string
  /** A valid connect string. */
  readonly servers: string
  readonly trustStore: string | undefined
  readonly keyStore: string | undefined
  readonly auth: string | undefined
  readonly passwordFile: string | undefined
}

/** Returns the values of the file, or why it is unusable. Does not read the files that it names. */
export const readClientFile = (name: string): Either<string, ClientFile> => {
  const read = tryCatch(() => ({ file: realpathSync(name), text: readFileSync(name, 'utf8') }), problemOf)
  if (isLeft(read)) return left(`cannot read the client file: ${read.left}`)
  const { file, text } = read.right
  const parsed = parseProperties(text, name)
  if (isLeft(parsed)) return left([parsed.left].flat().map(showError).join('\n'))
  const known: readonly string[] = Object.values(CLIENT_KEYS)
  const unknown = parsed.right.find(({ key }) => key.startsWith('zab.') && !known.includes(key))
  if (unknown !== undefined) return left(`${name}:${unknown.line}: unknown key "${unknown.key}"`)
  const valueOf = (wanted: string) => parsed.right.findLast(({ key }) => key === wanted)?.value.trim() || undefined
  const servers = valueOf(CLIENT_KEYS.servers)
  if (servers === undefined) return left(`${name} lacks ${CLIENT_KEYS.servers}, as in one.example.org:2281`)
  const addresses = parseConnectString(servers)
  if (isLeft(addresses)) return left(`${name}: ${CLIENT_KEYS.servers}: ${addresses.left}`)
  const isSecure = valueOf(CLIENT_KEYS.secure)?.toLowerCase() === 'true'
  const [trustStore, keyStore] = [CLIENT_KEYS.trustStore, CLIENT_KEYS.keyStore].map((key) =>
    isSecure ? locate(valueOf(key), file) : undefined,
  )
  if (isSecure && trustStore === undefined) return left(`${name} enables TLS, but lacks ${CLIENT_KEYS.trustStore}`)
  const passwordFile = locate(valueOf(CLIENT_KEYS.passwordFile), file)
  return right({ path: file, servers, trustStore, keyStore, auth: valueOf(CLIENT_KEYS.auth), passwordFile })
}

/** Resolves a path from the client file's folder. If that folder has moved, the named file has moved with it. */
const locate = (value: string | undefined, clientFile: string): string | undefined => {
  if (value === undefined) return undefined
  const folder = path.dirname(clientFile)
  const [named, beside] = [path.resolve(folder, value), path.join(folder, path.basename(value))]
  return !existsSync(named) && existsSync(beside) ? beside : named
}
