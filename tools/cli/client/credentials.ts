/** Command-line options for authentication and TLS. */
import { randomBytes, X509Certificate } from 'node:crypto'
import type { Command } from 'commander'
import { InvalidArgumentError, Option } from 'commander'
import { type Either, getOrElseW, isLeft, left, right } from 'fp-ts/lib/Either.js'
import type { ClientCredential, ClientTls, ConnectOptions } from '../../../src/client/node/index.js'
import { dialByTls } from '../../../src/client/node/tls.js'
import type { Transport } from '../../../src/host/transport.js'
import { clientLoginOf } from '../../../src/configuration/client-login.js'
import { clientTlsOf } from '../../../src/configuration/client-tls.js'
import { firstLinesWithText, isQuoted } from '../../../src/configuration/text-file.js'
import type { TlsSettings } from '../../../src/configuration/tls-settings.js'
import { readStrictTextSync, readTextSync } from '../../../src/host/node/small-file.js'
import { type ConfigurationError, errorLines, showError } from '../../../src/text/configuration-error.js'
import { isRoot } from '../../../src/transport/node/tls/trust.js'
import { type ClientFile, readClientFile } from './client-file.js'
import type { JavaOptions } from './java-options.js'
import type { SurveyHost } from '../../../src/operator/survey/access.js'
import { clientNetwork } from '../../../src/transport/node/network.js'

export interface TlsFlags {
  readonly tlsCa?: string | Buffer
  readonly tlsKey?: string | Buffer
  /** The other TLS settings of a client file. They enable TLS even without a store. */
  readonly tlsOptions?: ClientTls
  /** The names of the two files, for a command that repeats this one. */
  readonly tlsCaFile?: string
  readonly tlsKeyFile?: string
}

/** A credential from the command line, which is always text. */
interface TextCredential extends ClientCredential {
  readonly auth: string
}

export interface AuthFlags {
  readonly auth?: readonly TextCredential[]
  readonly passwordFile?: string
}

export interface AccessFlags extends TlsFlags, AuthFlags {}

export interface ClientFileFlags {
  readonly client?: string
  /** The content of the file that `--client` or ZAB_CLIENT names. */
  readonly clientFile?: ClientFile
}

/**
 * Adds `--client`. The file supplies the TLS and authentication flags that the command line omits. Its password belongs
 * to its own certificate and servers, so any of those flags disables the password.
 *
 * @param isNeeded false if the other flags make the command ignore the file
 * @param javaOptions returns the system properties of zkCli.sh, which supply what the file omits
 */
export const withClientFile = (
  command: Command,
  isNeeded: () => boolean = () => true,
  javaOptions: () => Promise<JavaOptions> = async () => right([]),
): Command => {
  let isSupplied = false
  const orFail = (origin: string) =>
    getOrElseW((errors: ConfigurationError | readonly ConfigurationError[]): never =>
      command.error(`error: ${origin}${errorLines([errors].flat()).join('\n')}`),
    )
  return command
    .option('--client <file>', 'connect as this client file says (default: $ZAB_CLIENT)')
    .hook('preAction', async () => {
      // The hook runs again for a subcommand.
      if (isSupplied || !isNeeded()) return
      isSupplied = true
      const flags = command.opts<AccessFlags & ClientFileFlags>()
      const name = flags.client ?? process.env['ZAB_CLIENT'] ?? ''
      const [ofJava, ofFile] = [orFail(''), orFail(flags.client === undefined ? 'ZAB_CLIENT: ' : '--client: ')]
      const options = ofJava(await javaOptions())
      const file = name === '' ? undefined : ofFile(readClientFile(name, options))
      const tls = file === undefined ? ofJava(clientTlsOf([], '', (store) => store, options)) : file.tls
      const hasOwnIdentity = [flags.auth, flags.passwordFile, flags.tlsCa, flags.tlsKey].some(
        (flag) => flag !== undefined,
      )
      const { auth, passwordFile } = (hasOwnIdentity ? undefined : file) ?? {}
      const given = auth === undefined ? flags.auth : collectCredential(auth, [])
      const hasLogin = given?.some(({ scheme }) => scheme === 'sasl') === true
      const login = hasLogin ? undefined : ofJava(clientLoginOf(options, file?.lines ?? [], readTextSync))
      const supplied = {
        ...(tls && (file ? ofFile : ofJava)(await loadTls(tls, flags))),
        auth: login === undefined ? given : collectCredential(`sasl:${login}`, given),
        ...(passwordFile !== undefined && { passwordFile: ofFile(readPassword(passwordFile)) }),
        clientFile: file,
      }
      for (const [flag, value] of Object.entries(supplied)) if (value !== undefined) command.setOptionValue(flag, value)
    })
}

/** Reads the stores of a client file as a server reads its own. Skips a store that a flag replaces. */
const loadTls = async (
  tls: TlsSettings,
  { tlsCa, tlsKey }: TlsFlags,
): Promise<Either<ConfigurationError, TlsFlags>> => {
  const { readCredentials } = await import('../../../src/transport/node/tls/credentials.js')
  const keyStore = tlsKey === undefined ? tls.keyStore : undefined
  const trustStore = tlsCa === undefined ? tls.trustStore : undefined
  const read = await readCredentials({ ...tls, keyStore, trustStore })
  if (isLeft(read)) {
    const key = `zookeeper.${read.left.key}`
    const remedy = read.left.code === 'NoPassword' ? `set ${key.replace('location', 'password')}` : read.left.remedy
    return left({ ...read.left, key, remedy })
  }
  const { allowPartialTrustChain, ca = [], cert = '', ciphers, crl, key = '', maxVersion, minVersion } = read.right
  // The client trusts every certificate in `tlsCa`, but a PKCS#12 store may also hold the untrusted chain of a key.
  const trusted = (allowPartialTrustChain ?? crl) ? ca : ca.filter((pem) => isRoot(new X509Certificate(pem)))
  return right({
    ...(trustStore && { tlsCa: trusted.join('') }),
    ...(keyStore && { tlsKey: cert + key }),
    tlsOptions: { crl, minVersion, maxVersion, ciphers: ciphers || undefined, verifiesHost: tls.verifiesHost },
  })
}

/**
 * Adds `--auth` and `--password-file`. A password file is safer, because all local users can read command-line
 * arguments in the process list.
 */
export const withAuth = (command: Command, examples: string): Command =>
  command
    .hook('preAction', () => {
      const problem = passwordProblem(command.opts<AuthFlags>())
      if (problem !== undefined) command.error(`error: ${problem}`)
    })
    .addOption(new Option('--auth <scheme:auth>', `authenticate as ${examples}`).argParser(collectCredential))
    .option('--password-file <file>', 'read the password for --auth scheme:user from this file', (file) =>
      orUsageError(readPassword(file)),
    )

/**
 * Returns an error message if a user name is given without a password, or a password file without a user name. Servers
 * accept any digest password, so the error would otherwise appear only later as a denied request.
 */
export const passwordProblem = ({ auth = [], passwordFile }: AuthFlags): string | undefined => {
  const incomplete = auth.find(
    (credential) => ['digest', 'sasl'].includes(credential.scheme) && lacksPassword(credential),
  )
  if (passwordFile === undefined)
    return (
      incomplete &&
      `--auth ${incomplete.scheme}:${incomplete.auth} has no password. Add --password-file FILE, or append :PASSWORD`
    )
  return incomplete === undefined
    ? '--password-file requires a user name. Pass --auth digest:USER without a password'
    : undefined
}

/** Adds the client file, and the authentication and TLS options, to a command. */
export const withAccess = (command: Command, javaOptions?: () => Promise<JavaOptions>): Command =>
  withTls(withAuth(withClientFile(command, undefined, javaOptions), 'digest:user:password or sasl:user:password'))

/** Returns the credentials, with missing passwords filled in. `passwordFile` holds the content of the file. */
export const credentialsOf = ({ auth = [], passwordFile }: AuthFlags): readonly ClientCredential[] =>
  passwordFile === undefined
    ? auth
    : auth.map((credential) =>
        lacksPassword(credential) ? { ...credential, auth: `${credential.auth}:${passwordFile}` } : credential,
      )

const lacksPassword = ({ auth }: TextCredential): boolean => !auth.includes(':')

/** Adds `--tls-ca` and `--tls-key` to a command. */
export const withTls = (command: Command): Command =>
  command
    .on('option:tls-ca', (file: string) => command.setOptionValue('tlsCaFile', file))
    .on('option:tls-key', (file: string) => command.setOptionValue('tlsKeyFile', file))
    .option('--tls-ca <file>', 'use TLS and trust these CA certificates (PEM)', readTrustStore)
    .option('--tls-key <file>', 'use TLS with this client certificate and key (PEM)', readKeyStore)

/** Converts the authentication and TLS flags to client options. */
export const accessOf = (flags: AccessFlags): Pick<ConnectOptions, 'credentials' | 'tls'> => ({
  credentials: credentialsOf(flags),
  tls: tlsOf(flags),
})

/** Returns the TLS settings, or undefined for plaintext. */
const tlsOf = ({ tlsCa, tlsKey, tlsOptions }: TlsFlags): ClientTls | undefined =>
  (tlsCa ?? tlsKey ?? tlsOptions) === undefined ? undefined : { ...tlsOptions, ca: tlsCa, cert: tlsKey, key: tlsKey }

/** Returns a TLS dial function for commands that need no session, or undefined for plaintext. */
export const dialOf = (flags: TlsFlags): Transport['dial'] | undefined => {
  const tls = tlsOf(flags)
  return tls && dialByTls(tls)
}

/** Returns the network of this machine, which dials with TLS if the flags say so. */
export const networkOf = (flags: TlsFlags): SurveyHost => ({ ...clientNetwork(dialOf(flags)), randomBytes })

/** Parses `scheme:auth` and appends it to the credentials from earlier `--auth` options. */
const collectCredential = (text: string, before: readonly TextCredential[] | undefined): readonly TextCredential[] => {
  const colon = text.indexOf(':')
  if (colon < 1) throw new InvalidArgumentError('Expected scheme:auth, such as digest:user:password.')
  return [...(before ?? []), { scheme: text.slice(0, colon), auth: text.slice(colon + 1) }]
}

/** Reads a password, which is the only line that is not blank. */
const readPassword = (file: string): Either<ConfigurationError, string> => {
  const text = readStrictTextSync(file)
  if (isLeft(text)) return text
  const [password, ...others] = firstLinesWithText(text.right)
  if (password === undefined) return left({ ...NO_PASSWORD, file })
  const isAmbiguous = others.length > 0 || password !== password.trim() || isQuoted(password)
  return isAmbiguous ? left({ ...AMBIGUOUS_PASSWORD, file }) : right(password)
}

/** A server accepts any digest password, so a misread one would select another identity without an error. */
const NO_PASSWORD = {
  kind: 'Missing',
  line: 0,
  key: '',
  reason: 'the file is empty',
  remedy: 'write the password in it',
} as const

const AMBIGUOUS_PASSWORD = {
  ...NO_PASSWORD,
  kind: 'Invalid',
  reason: 'the file has a second line, or spaces or quotation marks around the password',
  remedy: 'remove them. If they belong to the password, pass it as --auth scheme:user:password',
} as const

/** Turns the failure to read a file that an option names into a usage error. */
const orUsageError = getOrElseW((error: ConfigurationError): never => {
  throw new InvalidArgumentError(showError(error))
})

/** Reads a PEM file. Creating a dial function validates the data and opens no connection. */
const readStore = (file: string, flag: 'tlsCa' | 'tlsKey', expected: string): string => {
  const store = orUsageError(readTextSync(file))
  try {
    dialOf({ [flag]: store })
    return store
  } catch {
    throw new InvalidArgumentError(
      `Expected a PEM file with ${expected}. For PKCS#12 or an encrypted key, use a client file (docs/client.md).`,
    )
  }
}

const readTrustStore = (file: string): string => readStore(file, 'tlsCa', 'CA certificates')
const readKeyStore = (file: string): string => readStore(file, 'tlsKey', 'a certificate and its private key')
