/** The *roster* lists every server that the init directory has known. This file has its transitions. Pure. */
import type { Revocations } from '../../configuration/revocations.js'
import type { Configuration, Member, ServerId } from '../../core/configuration.js'
import { isBefore, ZERO, type Zxid } from '../../core/zxid.js'
import { ensembleProperties } from '../../membership/ensemble-keys.js'
import type { Address } from '../../addresses/host-port.js'
import { hasSameAddresses, hasWildcardHost } from '../../membership/server-line.js'
import { type Layout, locationOf, type ServerPlace } from './layout.js'
import { advertisedMemberOf, checkAddresses, type ServerSpec, TLS_CLIENT_PORT, withFreePorts } from './server-specs.js'

/**
 * A server's relation to the ensemble:
 * - `member`: one of the last known members.
 * - `candidate`: it has a folder, and may be about to join.
 * - `dropped`: `--for-restore` has omitted it. It keeps its folder until the restored ensemble serves, so that a
 *   corrected command finds its id again.
 * - `removed`: it has no folder.
 */
export type Standing = 'member' | 'candidate' | 'dropped' | 'removed'

export interface KnownServer {
  readonly member: Member
  readonly standing: Standing
  /** The HTTP ports, which its line does not show. */
  readonly admin: number | undefined
  readonly metrics: number | undefined
  /** Where the directory was when the server got its folder. Its paths must not change when the directory moves. */
  readonly home: string
  /** Whether another copy of the directory has issued its folder. A host may then already run under its id. */
  readonly isAdopted: boolean
  /** Whether the client files list it. A server that joins later must first have served. */
  readonly isProven: boolean
  /** The member whose addresses a candidate may share, because that member leaves as it joins. */
  readonly replaces?: ServerId | undefined
}

export interface Roster {
  readonly isForSystemd: boolean
  /** In the order of their ids. */
  readonly servers: readonly KnownServer[]
  /** The highest id that any server has had. Reusing an id could make a removed server's certificate valid again. */
  readonly lastId: ServerId
  /** The `group.N` and `weight.N` lines of the members. */
  readonly groups: readonly string[]
  readonly ensembleId: string | undefined
  /** The version of the members, or zero unless they come from a leader. */
  readonly version: Zxid
  /**
   * The servers whose folders allow a first start, until a command has seen the ensemble run. Every other folder has
   * `db.autocreate=false`, so that reinstalled servers cannot found another ensemble.
   */
  readonly founders: readonly ServerId[]
}

/** A roster and the directory that holds it. */
export interface ExistingEnsemble extends Layout, Roster {}

/** What the running servers report. */
export interface LiveMembers {
  /** The leader's committed configuration. */
  readonly configuration: Configuration
  readonly ensembleId: string | undefined
  /** The highest id that any server knows, or 0. */
  readonly lastId: ServerId
  /** The ids of the leader's session keys. */
  readonly sessionKeyIds: readonly string[]
  /** The revocations that any server enforces. */
  readonly revocations: Revocations
  /** The observers that are not ready now, and so may never have served. */
  readonly unreadyObservers: readonly ServerId[]
}

/** Returns the servers with one of these standings. */
export const serversWith = ({ servers }: Roster, ...standings: readonly Standing[]): readonly KnownServer[] =>
  servers.filter(({ standing }) => standings.includes(standing))

export const serversWithFolder = (roster: Roster): readonly KnownServer[] =>
  serversWith(roster, 'member', 'candidate', 'dropped')

/** Returns the server with this id, if the roster has it. */
export const serverIn = ({ servers }: Roster, id: ServerId | undefined): KnownServer | undefined =>
  servers.find(({ member }) => member.id === id)

/** Returns a server's id, role, host and ports. */
export const specOf = ({ admin, member, metrics }: Pick<KnownServer, 'admin' | 'member' | 'metrics'>): ServerSpec => {
  const { clientAddress, electionPort: election, host, id, quorumPort: quorum, role } = member
  return { id, role, host, client: clientAddress?.port ?? TLS_CLIENT_PORT, quorum, election, admin, metrics }
}

/** Returns where a server's files are, even if the directory has moved. */
export const placeOf = (server: KnownServer, layout: Layout): ServerPlace =>
  locationOf(specOf(server), layout, server.home)

/** Returns the client address of each server that has a folder. */
export const addressesIn = (roster: Roster): readonly Address[] =>
  serversWithFolder(roster)
    .map(specOf)
    .map(({ client, host }) => ({ host, port: client }))

/** Returns whether two servers have an address in common. */
export const overlaps = (one: KnownServer, other: KnownServer): boolean =>
  checkAddresses([one, other].map(specOf)) !== undefined

/** Returns the highest id, or 0 if there is none. */
export const highestOf = (ids: readonly ServerId[]): ServerId => ids.reduce((highest, id) => Math.max(highest, id), 0)

/** Returns the lines of a configuration's groups and weights. */
export const groupsOf = (configuration: Configuration): readonly string[] =>
  ensembleProperties({ ...configuration, members: [] }).map((entry) => entry.join('='))

/** Adds the servers, or replaces those with their ids. */
export const withServers = (ensemble: ExistingEnsemble, changed: readonly KnownServer[]): ExistingEnsemble => {
  const byId = new Map([...ensemble.servers, ...changed].map((server) => [server.member.id, server]))
  const servers = [...byId.values()].toSorted((one, other) => one.member.id - other.member.id)
  return { ...ensemble, servers, lastId: highestOf([ensemble.lastId, ...byId.keys()]) }
}

/** Returns an ensemble without servers. */
export const emptyEnsemble = ({ isForSystemd, out }: Layout): ExistingEnsemble => ({
  out,
  isForSystemd,
  servers: [],
  lastId: 0,
  groups: [],
  ensembleId: undefined,
  version: ZERO,
  founders: [],
})

/** Returns the entry for a member whose folder this directory issues. */
export const serverIssuedHere = (spec: ServerSpec, { out }: Layout): KnownServer => ({
  member: advertisedMemberOf(spec),
  standing: 'member',
  admin: spec.admin,
  metrics: spec.metrics,
  home: out,
  isAdopted: false,
  isProven: true,
})

/** Returns the entry for a member that another copy of the directory has added. Its HTTP ports are a guess. */
export const serverIssuedElsewhere = (member: Member, ensemble: ExistingEnsemble): KnownServer => {
  const neighbours = serversWith(ensemble, 'member').map(specOf)
  const spec = withFreePorts(specOf({ member, admin: undefined, metrics: undefined }), neighbours)
  return { ...serverIssuedHere({ ...spec, id: member.id, role: member.role }, ensemble), member, isAdopted: true }
}

/** Returns whether another command has already recorded later members than these. */
export const isOutdated = ({ configuration, ensembleId }: LiveMembers, roster: Roster): boolean =>
  ensembleId !== undefined && ensembleId === roster.ensembleId && isBefore(configuration.version, roster.version)

/** Records the live members. Every other server is removed, except a candidate that can still join them. */
export const withLiveMembers = (ensemble: ExistingEnsemble, live: LiveMembers): ExistingEnsemble => {
  if (isOutdated(live, ensemble)) return ensemble
  const { configuration } = live
  const joined = configuration.members.reduce(
    (result, member) => withServers(result, liveServerOf(member, result, !live.unreadyObservers.includes(member.id))),
    ensemble,
  )
  const isLive = ({ member }: KnownServer): boolean => configuration.members.some(({ id }) => id === member.id)
  const members = joined.servers.filter(isLive)
  const canJoin = (server: KnownServer): boolean =>
    server.standing === 'candidate' &&
    members.every((other) => other.member.id === server.replaces || !overlaps(server, other))
  return {
    ...joined,
    servers: joined.servers.map((each) => (isLive(each) || canJoin(each) ? each : { ...each, standing: 'removed' })),
    lastId: highestOf([joined.lastId, live.lastId, ...configuration.members.map(({ id }) => id)]),
    groups: groupsOf(configuration),
    ensembleId: live.ensembleId ?? ensemble.ensembleId,
    version: configuration.version,
    founders: [],
  }
}

/** Returns the entry for a live member. One with a wildcard host keeps its known address, or gets no entry. */
const liveServerOf = (member: Member, ensemble: ExistingEnsemble, hasServed: boolean): readonly KnownServer[] => {
  const known = serverIn(ensemble, member.id)
  const line = hasWildcardHost(member) ? known && { ...known.member, role: member.role } : member
  if (line === undefined) return []
  // Two copies of the directory may have given this id to different hosts.
  if (known === undefined || !hasSameAddresses(known.member, line))
    return [{ ...serverIssuedElsewhere(line, ensemble), ...(known && { home: known.home }), isProven: hasServed }]
  return [{ ...known, member: line, standing: 'member', isProven: known.isProven || hasServed, replaces: undefined }]
}

/** Adds a server that is about to join. */
export const withCandidate = (ensemble: ExistingEnsemble, spec: ServerSpec, replaces?: ServerId): ExistingEnsemble =>
  withServers(ensemble, [{ ...serverIssuedHere(spec, ensemble), standing: 'candidate', isProven: false, replaces }])

/** Makes these servers the members, as for a new ensemble or a restore. A known id keeps its paths. */
export const withListedMembers = (ensemble: ExistingEnsemble, specs: readonly ServerSpec[]): ExistingEnsemble => {
  const dropped = serversWith(ensemble, 'member').map((server): KnownServer => ({ ...server, standing: 'dropped' }))
  const members = specs.map((spec): KnownServer => {
    const { home = ensemble.out, isAdopted = false } = serverIn(ensemble, spec.id) ?? {}
    return { ...serverIssuedHere(spec, ensemble), home, isAdopted }
  })
  return { ...withServers(ensemble, [...dropped, ...members]), groups: [], version: ZERO }
}
