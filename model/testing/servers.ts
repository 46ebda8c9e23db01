/** Configures the servers for an application's test, and reads their roles and their committed state. */
import { sha1 } from '@noble/hashes/legacy.js'
import type { ServerId } from '../../src/core/configuration.js'
import type { ServerConfig } from '../../src/server/config.js'
import { serverLimits } from '../../src/server/limits.js'
import type { RequestResult } from '../../src/service/apply.js'
import { apply } from '../../src/service/apply.js'
import type { Database } from '../../src/service/database.js'
import * as Databases from '../../src/service/database.js'
import { requestKey } from '../consistency/history/history.js'
import type { CheckedWorld } from '../checks/checked-world.js'
import type { EnsembleAge } from '../simulator/ensemble-age.js'
import type { World } from '../simulator/world.js'

/** The default `jute.maxbuffer`. A server closes the connection on a longer request. */
export const MAX_FRAME_BYTES = 0xfffff

/** ZooKeeper's default limit. */
const MAX_SESSION_TIMEOUT_MS = 40_000

/** The distance between the session ids of ensembles that start in consecutive epochs, in ms of start time. */
const SESSION_ID_STRIDE = 1n << 24n

/** Replaces the simulator's settings that an application could tell from those of a real server. */
export const forApplications =
  ({ epochsUsed = 0 }: EnsembleAge) =>
  (config: ServerConfig): ServerConfig => ({
    ...config,
    maxSessionTimeoutMs: MAX_SESSION_TIMEOUT_MS,
    limits: serverLimits,
    service: { ...config.service, digest: sha1 },
    // After a reset of the sandbox, an old client must not find its session id in use again.
    sessionIdStartMs: config.sessionIdStartMs + BigInt(epochsUsed) * SESSION_ID_STRIDE,
  })

export type Role = 'leader' | 'follower' | 'observer' | 'looking' | 'down'

const ROLES = { Leader: 'leader', Follower: 'follower', Observer: 'observer', NotServing: 'looking' } as const

/** Returns the role in which a server serves clients. A server is `looking` until it has synchronized. */
export const roleOf = ({ stateOf }: World, id: ServerId): Role => {
  const state = stateOf(id)
  return state === undefined ? 'down' : ROLES[state.service.kind]
}

/** Returns the servers that serve clients. */
export const servingIn = (world: World): readonly ServerId[] =>
  world.servers.filter((id) => !['looking', 'down'].includes(roleOf(world, id)))

export const areAllServing = (world: World): boolean => servingIn(world).length === world.servers.length

/** An isolated former leader may not have stepped down yet, so this picks the leader with the highest epoch. */
export const leaderOf = (world: World): ServerId | undefined =>
  world.servers
    .flatMap((id) => {
      const service = world.stateOf(id)?.service
      return service?.kind === 'Leader' ? [{ id, epoch: service.epoch }] : []
    })
    .toSorted((first, second) => second.epoch - first.epoch)[0]?.id

/** The state after all committed transactions. It is available even while no server is running. */
export interface Committed {
  readonly database: Database
  /** The result of each committed request, by `requestKey`. */
  readonly results: ReadonlyMap<string, RequestResult>
}

/** Returns a function that applies the transactions that were committed since its last call. */
export const followCommits = (world: CheckedWorld): (() => Committed) => {
  const results = new Map<string, RequestResult>()
  let database = Databases.empty
  let appliedCount = 0
  return () => {
    for (const entry of world.committed().slice(appliedCount)) {
      const applied = apply(database, entry)
      database = applied.database
      results.set(requestKey(entry.transaction.sessionId, entry.transaction.cxid), applied.result)
      appliedCount += 1
    }
    return { database, results }
  }
}
