/** Parses the file of `reconfig -file`: a zoo.cfg, a dynamic file, or the output of the shell's `config` command. */
import type { Either } from 'fp-ts/lib/Either.js'
import { isLeft, isRight, left } from 'fp-ts/lib/Either.js'
import type { Configuration } from '../core/configuration.js'
import { ZERO } from '../core/zxid.js'
import { parseEnsemble } from '../membership/ensemble-keys.js'
import type { ConfigurationError } from '../text/configuration-error.js'
import type { Property } from '../text/properties.js'
import { parsePropertiesFile } from './properties-file.js'
import { isSupportedKey, isUnknownKey, nearestKey } from './unsupported-keys.js'

/**
 * Returns the members and quorums that the file lists. The request removes every other server. So an unknown key and
 * two values for one key are errors, although a server only warns about them.
 */
export const parseMembersFile = (text: string, file: string): Either<readonly ConfigurationError[], Configuration> => {
  const lines = parsePropertiesFile(text, file, isSupportedKey)
  if (isLeft(lines)) return lines
  const unknown = lines.right.find(({ key }) => key !== 'version' && isUnknownKey(key))
  if (unknown !== undefined) return left([unknownKeyError(unknown, file)])
  const distinct = new Map(lines.right.map((line) => [`${line.key}=${line.value}`, line]))
  const ensemble = parseEnsemble([...distinct.values()], ZERO, file)
  return isRight(ensemble) && ensemble.right.members.length === 0 ? left([{ ...NO_SERVERS, file }]) : ensemble
}

const unknownKeyError = ({ key, line }: Property, file: string): ConfigurationError => ({
  kind: 'Invalid',
  file,
  line,
  key,
  reason: 'unknown key. If the line describes a server, the request would remove that server',
  remedy: `correct the key, as in ${nearestKey(key) ?? 'server.1'}, or remove the line if it describes no server`,
})

const NO_SERVERS = {
  kind: 'Missing',
  line: 0,
  key: 'server.1',
  reason: 'the file has no server lines',
  remedy: 'list every server of the new membership, or specify the file that dynamicConfigFile names',
} as const
