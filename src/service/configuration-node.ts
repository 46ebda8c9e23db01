/** Encodes and decodes the ensemble configuration in /zookeeper/config and in reconfig transactions. */
import type { Configuration } from '../core/configuration.js'
import type { Database } from './database.js'
import { CONFIGURATION_PATH } from './path.js'
import type { Transaction } from './transaction.js'
import { find } from './tree.js'
import { configurationFrom, MAX_TEXT_LENGTH, renderConfigurationText } from '../membership/configuration-text.js'

/** Returns the configuration text as UTF-8. */
export const encodeConfiguration = (configuration: Configuration): Uint8Array =>
  new TextEncoder().encode(renderConfigurationText(configuration))

/** Decodes a configuration. Returns `undefined` if the data is invalid or lists no members. */
export const decodeConfiguration = (data: Uint8Array | null): Configuration | undefined =>
  data === null || data.length === 0 || data.length > MAX_TEXT_LENGTH
    ? undefined
    : configurationFrom(new TextDecoder().decode(data))

/**
 * Returns the configuration that a reconfig transaction proposes, with the version from its text (RECFG-1). Returns
 * `undefined` for other transactions and for invalid text.
 */
export const configurationOf = ({ record }: Transaction): Configuration | undefined =>
  record.type === 'reconfig' ? decodeConfiguration(record.data) : undefined

/** Returns the configuration in /zookeeper/config, or `undefined` if its data is empty or invalid. */
export const configurationIn = (database: Database): Configuration | undefined =>
  decodeConfiguration(find(database.tree, CONFIGURATION_PATH)?.data ?? null)
