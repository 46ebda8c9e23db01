/** Compares the settings that all servers of an ensemble should share. src/configuration/keys.ts marks those. */
import type { SharedSettings } from '../../configuration/shared-settings.js'
import type { ServerId } from '../../core/configuration.js'
import { serversOf } from '../../server/reason.js'

/** A server with the shared settings that it has stated, which may be only some, or none. */
export interface Configured {
  readonly id: ServerId
  readonly settings?: SharedSettings | undefined
}

/** A key with more than one value. An unset key has the empty value. */
export interface Drift {
  readonly key: string
  readonly values: readonly { readonly value: string; readonly servers: readonly ServerId[] }[]
}

/** Returns the keys in which the servers differ. */
export const driftAmong = (servers: readonly Configured[]): readonly Drift[] => {
  const stated = servers.flatMap(({ id, settings = {} }) =>
    Object.entries(settings).map(([key, value]) => ({ id, key, value })),
  )
  return Array.from(
    Map.groupBy(stated, ({ key }) => key),
    ([key, all]) => ({
      key,
      values: Array.from(
        Map.groupBy(all, ({ value }) => value),
        ([value, holders]) => ({ value, servers: holders.map(({ id }) => id) }),
      ),
    }),
  ).filter(({ values }) => values.length > 1)
}

/** Returns the keys in which a server differs from each of the others. During a rolling change, either value is right. */
export const driftOf = (server: Configured, others: readonly Configured[]): readonly Drift[] =>
  driftAmong([server, ...others]).filter(({ values }) =>
    values.some(({ servers }) => servers.length === 1 && servers[0] === server.id),
  )

/** Returns a text such as `tickTime is 500 on servers 1 and 2, but 2000 on server 4`. */
export const showDrift = ({ key, values }: Drift): string =>
  `${key} is ${values.map(({ servers, value }) => `${value || 'unset'} on ${serversOf(servers)}`).join(', but ')}`
