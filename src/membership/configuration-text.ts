/**
 * The text form of an ensemble configuration. It has one line per member, then any groups and weights, then
 * `version=<hex>` without a newline. It appears in election notifications, in NEWLEADER and in /zookeeper/config.
 *
 * The text may come from an unauthenticated peer. The parser limits its size, takes linear time and never throws.
 */
import type { Either } from 'fp-ts/lib/Either.js'
import { chain, isRight, left, mapLeft } from 'fp-ts/lib/Either.js'
import { pipe } from 'fp-ts/lib/function.js'
import type { Configuration } from '../core/configuration.js'
import { fromBigInt, toBigInt } from '../core/zxid.js'
import { ensembleProperties, isEnsembleKey, parseEnsemble } from './ensemble-keys.js'
import { showError } from '../text/configuration-error.js'
import type { ConfigurationError } from '../text/configuration-error.js'
import type { Property } from '../text/properties.js'
import { parseProperties } from '../text/properties.js'

/** Maximum length in UTF-16 code units. It corresponds to the 1 MiB limit on znode data. */
export const MAX_TEXT_LENGTH = 1 << 20
/**
 * Maximum size of a proposed configuration in UTF-8 bytes. The text must fit within the frame limit for election
 * notifications. A reconfig that exceeds this size fails with BADARGUMENTS.
 */
export const MAX_PROPOSED_TEXT_BYTES = 500_000
/** Maximum members per configuration, far above the size of any real ensemble. */
export const MAX_MEMBERS = 1000
/**
 * Limits the number of lines, because the parser allocates memory even for blank lines. A member needs at most three
 * lines.
 */
const MAX_LINES = 10 * MAX_MEMBERS

/** Formats a configuration as text. Includes a client address only for members that have one. */
export const renderConfigurationText = (configuration: Configuration): string =>
  [
    ...ensembleProperties(configuration).map(([key, value]) => `${key}=${value}`),
    `version=${toBigInt(configuration.version).toString(16)}`,
  ].join('\n')

/**
 * Parses the output of `renderConfigurationText`, or returns the first error as a one-line message. Unknown keys are
 * errors. The version defaults to 0, and the member list may be empty.
 */
export const parseConfigurationText = (text: string): Either<string, Configuration> => {
  if (text.length > MAX_TEXT_LENGTH) return left(`${SOURCE}: more than ${MAX_TEXT_LENGTH} characters`)
  if (text.split(/\r\n?|\n/, MAX_LINES + 1).length > MAX_LINES) return left(`${SOURCE}: more than ${MAX_LINES} lines`)
  return pipe(
    parseProperties(text, SOURCE),
    chain(parseStrict),
    mapLeft(([first]) => (first === undefined ? SOURCE : showError(first))),
  )
}

/** Parses a configuration embedded in a message. Returns `undefined` if it is invalid or has no members. */
export const configurationFrom = (text: string): Configuration | undefined => {
  const parsed = parseConfigurationText(text)
  return isRight(parsed) && parsed.right.members.length > 0 ? parsed.right : undefined
}

const SOURCE = 'configuration text'

/** Parses members, groups, weights and the version. Rejects any other key. */
const parseStrict = (properties: readonly Property[]): Either<readonly ConfigurationError[], Configuration> => {
  const unknownProperty = properties.find(({ key }) => key !== 'version' && !isEnsembleKey(key))
  if (unknownProperty !== undefined) return refuse(unknownProperty, 'unknown configuration key')
  const excess = excessOf(properties)
  if (excess !== undefined) return refuse(excess, `more than ${MAX_MEMBERS} servers`)
  const version = properties.findLast(({ key }) => key === 'version')
  return version !== undefined && !/^[0-9a-fA-F]{1,16}$/.test(version.value)
    ? refuse(version, `"${version.value}" is not a hexadecimal number of at most 64 bits`)
    : parseEnsemble(properties, fromBigInt(BigInt(`0x${version?.value ?? '0'}`)), SOURCE)
}

/**
 * Returns a property that exceeds the member limit, if any. A valid text has one version line and at most three lines
 * per member (server, group and weight).
 */
const excessOf = (properties: readonly Property[]): Property | undefined =>
  properties[3 * MAX_MEMBERS + 1] ??
  properties.filter(({ key }) => key.startsWith('server.'))[MAX_MEMBERS] ??
  properties.find(({ value }) => value.split(':', MAX_MEMBERS + 1).length > MAX_MEMBERS)

const refuse = ({ key, line }: Property, reason: string): Either<readonly ConfigurationError[], never> =>
  left([
    {
      kind: 'Invalid',
      file: SOURCE,
      line,
      key,
      reason,
      remedy: 'only server.N, group.N, weight.N and version are allowed',
    },
  ])
