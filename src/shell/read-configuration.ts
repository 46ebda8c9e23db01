/** Reads zoo.cfg, myid and the files that zoo.cfg refers to. This is the I/O layer around the pure parser. */
import path from 'node:path'
import type { Either } from 'fp-ts/lib/Either.js'
import { isLeft, isRight, left, map, right } from 'fp-ts/lib/Either.js'
import { lefts } from 'fp-ts/lib/ReadonlyArray.js'
import type { ConfigurationError, ConfigurationWarning } from '../text/configuration-error.js'
import type { Users } from '../service/sasl/server.js'
import type { KeyFiles, Owner, TlsSettings } from '../configuration/tls-settings.js'
import type { Host } from '../host/host.js'
import { codeOf } from '../host/runtime/problem.js'
import { readText } from '../host/small-file.js'
import { dynamicFileIn } from '../configuration/dynamic-file.js'
import { isGeneratedZooCfg } from '../configuration/generated.js'
import { suspicionAbout } from '../configuration/hints.js'
import type { Variables } from '../configuration/java-options.js'
import { usersOfJaas, usersOfLines } from '../configuration/sasl-users.js'
import { removedMembersIn } from '../configuration/server-lines.js'
import type { Settings } from '../configuration/settings.js'
import type { MyId, StartConfiguration, TlsWithKeys } from '../configuration/start-configuration.js'
import { ownerOf, resolveSettings, warningsOf } from '../configuration/start-configuration.js'
import type { Parsed } from '../configuration/zoo-cfg.js'
import { parse, withCauses } from '../configuration/zoo-cfg.js'
import { misreadDirectories } from './misread-directories.js'

export interface LoadedConfiguration {
  readonly configuration: StartConfiguration
  readonly warnings: readonly ConfigurationWarning[]
  /** Notes about keys that have no effect in this implementation. */
  readonly notes: readonly ConfigurationWarning[]
}

/** Reads a server's configuration from `file`, `myid` and the Java options in `variables`. Never rejects. */
export const readStartConfiguration = async (
  host: Host,
  file: string,
  variables: Variables = {},
): Promise<Either<readonly ConfigurationError[], LoadedConfiguration>> => {
  const text = await readText(host.files, file)
  if (isLeft(text)) return left([text.left])
  // As in Apache ZooKeeper, a relative path is resolved against the working directory. `parse` reports an empty path.
  const dynamic = await readFileWith(host, dynamicFileIn(text.right) || undefined, (text, path) =>
    right({ path, text }),
  )
  if (isLeft(dynamic)) return left([dynamic.left])
  const parsed = parse(text.right, file, dynamic.right, variables)
  if (isLeft(parsed)) return parsed
  const loaded = await loadReferencedFiles(host, parsed.right, file)
  if (isLeft(loaded)) return loaded
  const removedMembers = removedMembersIn(dynamic.right?.text ?? text.right)
  const lines = { removedMembers, zooCfgToRewrite: path.resolve(file), isGenerated: isGeneratedZooCfg(text.right) }
  const configuration = { ...loaded.right.configuration, ...lines }
  return right({ ...loaded.right, configuration })
}

/** Completes a parsed zoo.cfg with its certificates, its SASL users and the server id. */
const loadReferencedFiles = async (
  host: Host,
  parsed: Parsed,
  file: string,
): Promise<Either<readonly ConfigurationError[], LoadedConfiguration>> => {
  const { notes, settings } = parsed
  const misread = await misreadDirectories(host.files, parsed, file)
  if (misread.length > 0) return left(misread)
  const myId = await readMyId(host, settings)
  const resolved = isLeft(myId) ? left([myId.left]) : resolveSettings(settings, file, myId.right)
  const tls = await loadTls(host, settings, isLeft(resolved) ? undefined : ownerOf(resolved.right))
  const directoryErrors = await unusableDirectories(host, parsed, file)
  if (isLeft(tls)) return left([...directoryErrors, ...tls.left])
  if (directoryErrors.length > 0) return left(directoryErrors)
  const saslUsers = await readSaslUsers(host, parsed)
  if (isLeft(saslUsers)) return left([saslUsers.left])
  if (isLeft(myId)) return left([myId.left])
  if (isLeft(resolved)) return left(withCauses(resolved.left, parsed.warnings))
  const sasl = saslUsers.right === undefined ? {} : { saslUsers: saslUsers.right }
  const warnings = [
    ...parsed.warnings,
    ...relativePathWarnings(parsed, file),
    ...warningsOf(settings, file, myId.right, resolved.right),
  ]
  if (saslUsers.right?.size === 0) warnings.push(noSaslUsersWarning(parsed, file))
  return right({ configuration: { ...resolved.right, ...tls.right, ...sasl }, warnings, notes })
}

type LoadedTls = Pick<StartConfiguration, 'adminServer' | 'clientTls' | 'quorumTls'>

/** Loads all keys and certificates, so that errors appear at startup instead of on the first connection. */
const loadTls = async (
  host: Host,
  settings: Settings,
  owner: Owner | undefined,
): Promise<Either<readonly ConfigurationError[], LoadedTls>> => {
  const load = (tls: TlsSettings | undefined) => withKeys(host, tls && { ...tls, owner })
  const client = await load(settings.clientTls)
  const quorum = await load(settings.quorumTls)
  const admin = await load(settings.adminServer?.tls)
  if (isLeft(client) || isLeft(quorum) || isLeft(admin)) return left(lefts([client, quorum, admin]))
  const adminServer = settings.adminServer && { ...settings.adminServer, tls: admin.right }
  return right({ clientTls: client.right, quorumTls: quorum.right, adminServer })
}

/**
 * Reads `myid`. A missing file is not an error here, because a standalone server needs none. With `serverId`, an
 * unreadable file counts as missing, so that the server replaces it.
 */
const readMyId = async (host: Host, { dataDir, serverId }: Settings): Promise<Either<ConfigurationError, MyId>> => {
  const file = path.join(dataDir, 'myid')
  const text = await readText(host.files, file)
  if (isRight(text)) return right({ path: file, text: text.right })
  const isMissing = text.left.code === 'ENOENT' || serverId !== undefined
  return isMissing ? right({ path: file, text: undefined }) : text
}

/** Loads the key files for the TLS settings. Returns undefined if TLS is disabled. */
const withKeys = async (
  host: Host,
  tls: TlsSettings | undefined,
): Promise<Either<ConfigurationError, TlsWithKeys | undefined>> => {
  if (tls === undefined) return right(undefined)
  if (host.extras !== undefined) return map((keys: KeyFiles) => ({ ...tls, keys }))(await host.extras.readKeyFiles(tls))
  const location = { file: tls.keyStore?.path ?? '', line: 0, key: `${tls.prefix}keyStore.location` }
  return left({ kind: 'Invalid', ...location, reason: 'this host does not support TLS', remedy: 'disable TLS' })
}

/** Returns the distinct data directories, each with the zoo.cfg line that names it. */
const directoriesOf = ({ lineNumbers, settings: { dataDir, dataLogDir } }: Parsed, file: string) =>
  Object.entries({ dataDir, ...(dataLogDir === dataDir ? {} : { dataLogDir }) }).map(([key, directory]) => ({
    directory,
    location: { file, line: lineNumbers.get(key) ?? 0, key },
  }))

/** Returns errors for unusable data directories. Without this check, a wrong path would look like a missing myid. */
const unusableDirectories = async (
  host: Host,
  parsed: Parsed,
  file: string,
): Promise<readonly ConfigurationError[]> => {
  const errors: ConfigurationError[] = []
  for (const { directory, location } of directoriesOf(parsed, file)) {
    // An ensemble member never creates its dataDir, which may be on an unmounted volume. A standalone server does.
    const problem = await directoryProblem(host, directory, location.key === 'dataDir' && !parsed.settings.standalone)
    if (problem !== undefined) errors.push({ kind: 'Unreadable', ...location, ...problem })
  }
  return errors
}

/** Warns about relative data directories. As in Apache ZooKeeper, a leading dot suppresses the warning. */
const relativePathWarnings = (parsed: Parsed, file: string): readonly ConfigurationWarning[] =>
  directoriesOf(parsed, file)
    .filter(({ directory }) => !path.isAbsolute(directory) && !directory.startsWith('.'))
    .map(({ directory, location }) => ({
      ...location,
      reason:
        `this relative path resolves to ${path.resolve(directory)} and depends on the working directory. ` +
        'Use an absolute path, or start the path with ./',
    }))

/**
 * Returns why a path cannot be a data directory, or undefined if it can. A missing one is usable unless `isRequired`.
 */
const directoryProblem = async (
  host: Host,
  directory: string,
  isRequired: boolean,
): Promise<{ readonly reason: string; readonly remedy: string } | undefined> => {
  const found = await host.files
    .isDirectory(directory)
    .then((isDirectory) => (isDirectory ? 'directory' : 'file'), codeOf)
  switch (found) {
    case 'directory':
      return undefined
    case 'file':
      return { reason: `${directory} is not a directory`, remedy: 'specify a directory' }
    case 'ENOENT': {
      // The server would create a directory with this odd name, and start empty beside its data or outside its volume.
      const suspicion = suspicionAbout(directory)
      if (suspicion !== undefined)
        return {
          reason: `the directory ${directory} does not exist, and ${suspicion}`,
          remedy: 'only if you mean this very name, create the directory',
        }
      return isRequired
        ? {
            reason: `the directory ${directory} does not exist`,
            remedy:
              "mount its volume, or correct the path. Only on a new host, create the directory for the server's user",
          }
        : undefined
    }
    case 'ENOTDIR':
      return { reason: `a parent of ${directory} is not a directory`, remedy: 'correct the path' }
    default:
      return {
        reason: `cannot access ${directory} (${found})`,
        remedy: 'give the user that runs the server access to the directory and its parents',
      }
  }
}

/** Returns the SASL users, or undefined if SASL is disabled. `saslUsersFile` takes precedence over the JAAS file. */
const readSaslUsers = async (host: Host, parsed: Parsed): Promise<Either<ConfigurationError, Users | undefined>> => {
  const { jaas, lines, section = CLIENTS_SECTION } = parsed.settings.saslFiles
  if (jaas === undefined && lines === undefined && parsed.saslProvider === undefined) return right(undefined)
  const ofJaas = await readFileWith(host, jaas, (text, file) => usersOfJaas(text, file, section))
  if (isLeft(ofJaas)) return ofJaas
  const ofLines = await readFileWith(host, lines, usersOfLines)
  return isLeft(ofLines) ? ofLines : right(new Map([...(ofJaas.right ?? []), ...(ofLines.right ?? [])]))
}

const CLIENTS_SECTION = 'Server'

/** Returns the warning for SASL without users. It points to the provider's line if there is one. */
const noSaslUsersWarning = (parsed: Parsed, file: string): ConfigurationWarning => {
  const { jaas, section = CLIENTS_SECTION } = parsed.settings.saslFiles
  const { line = 0, key = jaas === undefined ? 'saslUsersFile' : 'java.security.auth.login.config' } =
    parsed.saslProvider ?? {}
  const reason =
    'SASL has no users, so every SASL login is rejected; list users in saslUsersFile, ' +
    `or in the section ${section} of java.security.auth.login.config`
  return { file, line, key, reason }
}

/** Reads and parses an optional file. Returns undefined if no file is configured. */
const readFileWith = async <A>(
  host: Host,
  file: string | undefined,
  read: (text: string, file: string) => Either<ConfigurationError, A>,
): Promise<Either<ConfigurationError, A | undefined>> => {
  if (file === undefined) return right(undefined)
  const text = await readText(host.files, file)
  return isLeft(text) ? text : read(text.right, file)
}
