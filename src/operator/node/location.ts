/** Locates a server's files, given its dataDir, its zoo.cfg or a copy of either. */
import * as fs from 'node:fs'
import * as path from 'node:path'
import type { Either } from 'fp-ts/lib/Either.js'
import { isLeft, left, right } from 'fp-ts/lib/Either.js'
import type { Configuration, ServerId } from '../../core/configuration.js'
import { type ConfigurationError, errorLines, showError } from '../../text/configuration-error.js'
import { dynamicFileIn } from '../../configuration/dynamic-file.js'
import { isGeneratedZooCfg } from '../../configuration/generated.js'
import { parseForInspection } from '../../configuration/zoo-cfg.js'
import { type ResolvedSettings, resolveSettings } from '../../configuration/start-configuration.js'
import { readTextSync } from '../../host/node/small-file.js'
import { codeOf } from '../../host/runtime/problem.js'
import { orThrow } from '../../host/small-file.js'
import type { RecoveryOptions } from '../../storage/recovery/recovery-facts.js'
import type { ServerDirectories } from '../../storage/inspection/disk.js'
import { VERSION_DIRECTORY } from '../../storage/files/names.js'
import { decodeMyId } from '../../wire/number-file.js'

export interface Location extends ServerDirectories {
  /** The path as the user wrote it. */
  readonly name: string
  readonly server: ServerId | undefined
  /** The ensemble configuration, if the user passed a zoo.cfg. */
  readonly configuration: Configuration | undefined
  /** The settings that recovery needs, if the user passed a zoo.cfg. */
  readonly recovery?: Partial<RecoveryOptions>
  /** The settings of this server, or why it would reject them, if the user passed a zoo.cfg. */
  readonly settings?: Either<readonly ConfigurationError[], ResolvedSettings>
}

/** Separates dataDir from dataLogDir in an argument. */
const SEPARATOR = ':'

/** Resolves a zoo.cfg, a dataDir or `dataDir:dataLogDir`. Returns an error message if a directory is missing. */
export const locate = (name: string): Either<string, Location> => {
  if (isFile(name)) return fromZooCfg(name)
  const [data = '', logs, ...rest] = isDirectory(name) ? [name] : name.split(SEPARATOR)
  if (rest.length > 0) return left(`${name}: expected a dataDir or dataDir:dataLogDir`)
  return locationOf(name, data, logs ?? data, undefined)
}

/** Like {@link locate}, but for a command-line argument, in which the user may have forgotten the dataLogDir. */
export const locateArgument = (name: string): Either<string, Location> => {
  const located = locate(name)
  return isLeft(located) ? located : right({ ...located.right, isLogDirectoryAssumed: isDirectory(name) })
}

/**
 * Like {@link locateArgument}, but predicts a start. A server creates the directories that its zoo.cfg names, so they
 * may be missing.
 */
export const locateForStart = (name: string): Either<string, Location> =>
  isFile(name) ? fromZooCfg(name, futureVersionDirectory) : locateArgument(name)

/**
 * Returns the dataDirs in a folder that holds several servers, as the folder of `zab start` does. Returns any other
 * argument unchanged.
 */
export const expandParent = (name: string): readonly string[] => {
  if (!isDirectory(name) || versionDirectory(name) !== undefined) return [name]
  const children = fs.readdirSync(name).map((child) => path.join(name, child))
  // Without myid, a number tells a server's directory from the dataDir and dataLogDir of a single server.
  const isServer = (child: string): boolean =>
    isFile(path.join(child, 'myid')) || (/\d$/.test(child) && versionDirectory(child) !== undefined)
  const servers = children.filter(isDirectory).filter(isServer)
  return servers.length === 0 ? [name] : servers
}

/** Resolves the directories and the ensemble that a zoo.cfg names. */
const fromZooCfg = (file: string, find = versionDirectory): Either<string, Location> => {
  const read = readTextSync(file)
  if (isLeft(read)) return left(showError(read.left))
  const text = read.right
  const named = dynamicFileIn(text) ?? ''
  const servers = named === '' ? undefined : readTextSync(named)
  if (servers !== undefined && isLeft(servers)) return left(`${file}: dynamicConfigFile: ${showError(servers.left)}`)
  const dynamic = servers && { path: named, text: servers.right }
  const parsed = parseForInspection(text, file, dynamic, process.env)
  if (isLeft(parsed)) {
    const reason = errorLines(parsed.left).join('; ')
    return left(`${file}: neither a data directory nor a valid zoo.cfg: ${reason}`)
  }
  const { settings } = parsed.right
  const { autocreateDatabase: autocreate, dataDir, dataLogDir, ensemble, forceSync, trustsEmptySnapshot } = settings
  const located = locationOf(file, dataDir, dataLogDir, ensemble.members.length > 0 ? ensemble : undefined, find)
  if (isLeft(located)) return located
  const resolved = resolveSettings(settings, file, { path: 'myid', text: located.right.server?.toString() })
  const listed = isLeft(resolved) ? undefined : { ...resolved.right, isGenerated: isGeneratedZooCfg(text) }
  const recovery = { autocreate, forceSync, listed, trustsEmpty: trustsEmptySnapshot }
  return right({ ...located.right, recovery, settings: resolved })
}

/** Builds a location from both directories. Returns an error message if either has no version-2 directory. */
const locationOf = (
  name: string,
  dataDir: string,
  dataLogDir: string,
  configuration: Configuration | undefined,
  find = versionDirectory,
): Either<string, Location> => {
  const [dataDirectory, directory] = [find(dataDir), find(dataLogDir)]
  if (dataDirectory === undefined)
    return left(`${name}: there is no ${VERSION_DIRECTORY} in ${dataDir}. Pass the server's dataDir.`)
  if (directory === undefined)
    return left(`${name}: there is no ${VERSION_DIRECTORY} in ${dataLogDir}. Pass the server's dataLogDir.`)
  return right({ name, dataDirectory, directory, server: myIdOf(path.dirname(dataDirectory)), configuration })
}

/** Returns the absolute path of the version-2 directory, given that directory or its parent. */
const versionDirectory = (directory: string): string | undefined => {
  const inside = path.join(directory, VERSION_DIRECTORY)
  if (isDirectory(inside)) return path.resolve(inside)
  return path.basename(path.resolve(directory)) === VERSION_DIRECTORY && isDirectory(directory)
    ? path.resolve(directory)
    : undefined
}

/** A relative path depends on the server's working directory, so its absence here shows nothing. */
const futureVersionDirectory = (directory: string): string | undefined =>
  versionDirectory(directory) ?? (path.isAbsolute(directory) ? path.join(directory, VERSION_DIRECTORY) : undefined)

/** Returns the server id in the `myid` file, or undefined if that file is missing or invalid. */
const myIdOf = (dataDir: string): ServerId | undefined => {
  const file = path.join(dataDir, 'myid')
  if (!isFile(file)) return undefined
  const id = decodeMyId(orThrow(readTextSync(file)))
  return isLeft(id) ? undefined : id.right
}

/** Returns undefined if no file has this name, or none can, because it is too long or contains a NUL. */
const statOf = (location: string): fs.Stats | undefined => {
  try {
    return fs.statSync(location, { throwIfNoEntry: false })
  } catch (error) {
    if (['ENAMETOOLONG', 'ERR_INVALID_ARG_VALUE'].includes(codeOf(error))) return undefined
    throw error
  }
}

/** A pipe counts as a file. */
const isFile = (location: string): boolean => statOf(location)?.isDirectory() === false
const isDirectory = (location: string): boolean => statOf(location)?.isDirectory() === true
