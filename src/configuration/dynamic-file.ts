/**
 * The dynamic configuration file (`dynamicConfigFile`), which holds the server lines, groups and weights. ZooKeeper
 * writes it after a reconfiguration. The file name ends with the configuration version in hexadecimal.
 *
 * These functions are pure. The I/O is in read-configuration.ts and server-lines-writer.ts.
 */
import type { Configuration } from '../core/configuration.js'
import type { Zxid } from '../core/zxid.js'
import { fromBigInt, toBigInt, ZERO } from '../core/zxid.js'
import { isEnsembleKey } from '../membership/ensemble-keys.js'
import type { ConfigurationError } from '../text/configuration-error.js'
import type { Property } from '../text/properties.js'
import { DYNAMIC_FILE_KEY } from './keys.js'
import { parsePropertiesFile } from './properties-file.js'

/** The path and content of the dynamic configuration file. */
export interface DynamicFile {
  readonly path: string
  readonly text: string
}

/**
 * Returns the value of `dynamicConfigFile`, which may be empty. Returns undefined if the key is absent or the text is
 * malformed.
 */
export const dynamicFileIn = (zooCfg: string): string | undefined => {
  const properties = parsePropertiesFile(zooCfg, '', (key) => key === DYNAMIC_FILE_KEY)
  return properties._tag === 'Left'
    ? undefined
    : properties.right.findLast(({ key }) => key === DYNAMIC_FILE_KEY)?.value
}

/** Returns the hexadecimal version after the last dot of the file name, or zero if there is none. */
export const versionOfName = (path: string): Zxid => {
  const suffix = path.slice(path.lastIndexOf('.') + 1)
  return path.includes('.') && /^[0-9a-fA-F]{1,16}$/.test(suffix) ? fromBigInt(BigInt(`0x${suffix}`)) : ZERO
}

/** Returns an error for each key that is in the wrong file. Apache ZooKeeper also rejects these keys. */
export const misplacedKeyErrors = (
  zooCfg: readonly Property[],
  dynamic: readonly Property[],
  file: string,
  path: string,
): readonly ConfigurationError[] => [
  ...zooCfg
    .filter(({ key }) => isEnsembleKey(key))
    .map(({ key, line }): ConfigurationError => {
      const reason = `servers, groups and weights belong in ${path}, because ${DYNAMIC_FILE_KEY} is set`
      return { kind: 'Conflict', file, line, key, reason, remedy: `remove either this line or ${DYNAMIC_FILE_KEY}` }
    }),
  ...dynamic
    .filter(({ key }) => !isEnsembleKey(key))
    .map(({ key, line }): ConfigurationError => {
      const reason = key === 'version' ? 'the version is taken from the file name' : 'this key belongs in zoo.cfg'
      return { kind: 'Conflict', file: path, line, key, reason, remedy: 'remove the line' }
    }),
]

/** Returns the error for a dynamic file without server lines. */
export const noServersError = (file: string): ConfigurationError => ({
  kind: 'Missing',
  file,
  line: 0,
  key: 'server.1',
  reason: `the file specified by ${DYNAMIC_FILE_KEY} has no server lines`,
  remedy: 'add a line for every server',
})

/** Returns the file name that ZooKeeper uses for a configuration, such as `zoo.cfg.dynamic.100000003`. */
export const dynamicFileName = (zooCfgName: string, { version }: Configuration): string =>
  `${zooCfgName}.dynamic.${toBigInt(version).toString(16)}`
