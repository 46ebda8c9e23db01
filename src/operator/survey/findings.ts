/** Compares what the servers of an ensemble say about members, ids, secrets and limits. */
import { checkFit, type Misfit } from '../../admin/misfits.js'
import type { Load } from '../../admin/report.js'
import { type Configuration, isReplicated, type ServerId } from '../../core/configuration.js'
import { isVoter, votersOf } from '../../core/quorum.js'
import { isAfter } from '../../core/zxid.js'
import { serversOf } from '../../server/reason.js'
import { ensembleProperties } from '../../membership/ensemble-keys.js'
import { showAddress } from '../../addresses/host-port.js'
import { PUBLIC_KEY } from '../../service/session-key.js'
import { isZab, type SurveyResult } from './survey.js'

/** A server that has stated its id. */
export type IdentifiedServer = SurveyResult & { readonly id: ServerId }

/** A check that has not passed. docs/monitoring.md explains each one. */
export interface Finding {
  readonly check:
    | 'ready'
    | 'leader'
    | 'members'
    | 'lines'
    | 'server-id'
    | 'ensemble-id'
    | 'secrets'
    | 'fit'
    | 'path'
    | 'failover'
  readonly result: 'violated' | 'unknown'
  readonly servers: readonly ServerId[]
  /** The problem, and then any remedy after the word `Remedy:`. */
  readonly text: string
}

/** Separates a problem from its remedy, if it has one. */
export const splitRemedy = (text: string): { readonly problem: string; readonly remedy: string | undefined } => {
  const [problem = '', ...rest] = text.split('. Remedy: ')
  return { problem, remedy: rest.length === 0 ? undefined : rest.join('. ') }
}

const withResult =
  (result: Finding['result']) =>
  (check: Finding['check'], servers: readonly ServerId[], text: string): Finding => ({ check, result, servers, text })

export const violated = withResult('violated')
export const unknown = withResult('unknown')

/** Returns the ids in the given order. */
export const idsOf = (servers: readonly { readonly id: ServerId }[]): readonly ServerId[] => servers.map(({ id }) => id)

/** Returns the disagreements about members and ids. */
export const compareIdentities = (servers: readonly IdentifiedServer[]): readonly Finding[] => [
  ...disagreement('members', servers, ({ configurations: [committed] = [] }) => committed && showMembers(committed)),
  ...disagreement('ensemble-id', servers, ({ report }) => report && `ensembleId ${report.ensembleId ?? 'unset'}`),
  ...disagreement('ensemble-id', servers, ({ report }) => report?.historyId && `data with the id ${report.historyId}`),
  ...servers.flatMap(({ id, configurations: [committed, pending] = [] }) => {
    if (committed === undefined) return [unknown('members', [id], 'the server does not report its members')]
    return pending === undefined
      ? []
      : [violated('members', [id], `a change to ${showMembers(pending)} is in progress`)]
  }),
  ...[...new Set(idsOf(servers))].flatMap((id) => {
    const addresses = servers.filter((server) => server.id === id).map(({ address }) => showAddress(address))
    const text =
      `${addresses.join(' and ')} have the same id. Remedy: stop the one that is not at the address in the server.${id} ` +
      'line. See docs/data-directory.md#a-replaced-host-returns'
    return addresses.length > 1 ? [violated('server-id', [id], text)] : []
  }),
]

/** Returns a finding for each server whose server lines are outdated, or cannot be written. */
export const checkLines = (servers: readonly IdentifiedServer[]): readonly Finding[] =>
  servers.flatMap(({ id, report }) =>
    report?.linesProblem === undefined ? [] : [violated('lines', [id], report.linesProblem)],
  )

const MISSED_ADDITION_REMEDY =
  'start a voter that has the change, or else restore the ensemble, as in docs/troubleshooting.md#a-voter-has-missed-an-addition'

/**
 * Explains an election in which a voter ignores another one, because it has missed that one's addition (RECFG-7). Such a
 * voter does not list the added one either, so the result is unknown if it is the only source of addresses.
 */
export const findMissedAdditions = (
  servers: readonly IdentifiedServer[],
  results: readonly SurveyResult[],
): readonly Finding[] => {
  const found = servers.flatMap((server) => {
    const ignored = idsOf(servers.filter((other) => hasMissedAddition(server, other, servers)))
    const text = `it has missed the addition of ${serversOf(ignored)}, whose votes it ignores. Remedy: ${MISSED_ADDITION_REMEDY}`
    return ignored.length === 0 ? [] : [violated('members', [server.id], text)]
  })
  const isReconfigurable = servers.some(({ configurations = [] }) => configurations.some(isReplicated))
  // An operator who has named the silent voters is not relying on the list of this one.
  const isNamed = (id: ServerId): boolean =>
    results.some(({ expectedIds, isGiven }) => isGiven && expectedIds.includes(id))
  const isVoterDown = servers.flatMap(votersListedBy).some((id) => !idsOf(servers).includes(id) && !isNamed(id))
  if (found.length > 0 || !isReconfigurable || !isVoterDown) return found
  const text =
    'the voters that do not respond may have added a server. To check that, pass the addresses of all servers. ' +
    'See docs/troubleshooting.md#a-voter-has-missed-an-addition'
  return [unknown('members', [], text)]
}

const votersListedBy = ({ configurations = [] }: IdentifiedServer): readonly ServerId[] =>
  configurations.flatMap(({ quorums }) => votersOf(quorums))

/**
 * Returns whether `server` ignores the votes of `added`: a newer configuration has both as voters, but neither `server`
 * nor any responding voter that it knows lists `added`.
 */
const hasMissedAddition = (
  server: IdentifiedServer,
  added: IdentifiedServer,
  servers: readonly IdentifiedServer[],
): boolean => {
  const [own, later] = [server.configurations?.at(-1), added.configurations?.at(-1)]
  if (own === undefined || later === undefined || !isAfter(later.version, own.version)) return false
  const trusted = [server, ...servers.filter(({ id }) => votersListedBy(server).includes(id))]
  return (
    [server, added].every(({ id }) => isVoter(later.quorums, id)) && !trusted.flatMap(votersListedBy).includes(added.id)
  )
}

/** Omits the addresses, because they differ behind NAT. A wrong address shows as a broken path. */
const showMembers = (configuration: Configuration): string => {
  const members = configuration.members.map(({ id, role }) => (role === 'observer' ? `${id} (observer)` : id))
  const groups = ensembleProperties({ ...configuration, members: [] }).map(
    ([key, value]) => `${key}=${value.split(':').toSorted().join(':')}`,
  )
  return `members ${[...members, ...groups.toSorted()].join(', ')}`
}

const REMEDIES: Readonly<Partial<Record<Finding['check'], string>>> = {
  'ensemble-id': 'follow docs/troubleshooting.md#data-of-another-ensemble',
  secrets:
    'give all servers the same secrets and logins in zoo.cfg. See docs/troubleshooting.md#mismatched-session-secrets',
}

/** Returns a finding if the servers that have a value do not all have the same one. */
const disagreement = (
  check: Finding['check'],
  servers: readonly IdentifiedServer[],
  valueOf: (server: IdentifiedServer) => string | undefined,
): readonly Finding[] => {
  const values = [...new Set(servers.flatMap((server) => valueOf(server) ?? []))]
  const holdersOf = (value: string) => idsOf(servers.filter((server) => valueOf(server) === value))
  const text = values.map((value) => `${value} on ${serversOf(holdersOf(value))}`).join('; ')
  const remedy = REMEDIES[check] === undefined ? '' : `. Remedy: ${REMEDIES[check]}`
  return values.length > 1 ? [violated(check, values.flatMap(holdersOf), `the servers disagree: ${text}${remedy}`)] : []
}

const keyIdsOf = ({ report }: IdentifiedServer): readonly string[] =>
  report?.keys.map(({ id }) => id) ?? [PUBLIC_KEY.id]

/** Returns whether this server accepts session passwords that any client can compute. SESS-10. */
export const acceptsPublicPasswords = (server: IdentifiedServer): boolean =>
  server.report?.protectsNewSessions !== true && keyIdsOf(server).includes(PUBLIC_KEY.id)

/**
 * Checks that each server accepts the session passwords of all others, as it does even during a rotation of the secret.
 * Then checks that they have the same superuser and SASL users.
 */
export const compareSecrets = (servers: readonly IdentifiedServer[]): readonly Finding[] => {
  const unreported = servers.filter((server) => server.report === undefined && isZab(server))
  if (unreported.length > 0) return unreported.map(({ id }) => unknown('secrets', [id], 'the server sends no report'))
  const issuing = servers.flatMap((server) => keyIdsOf(server).slice(0, 1))
  if (!servers.every((server) => issuing.every((key) => keyIdsOf(server).includes(key))))
    return disagreement('secrets', servers, (server) => `sessionSecrets with key ids ${keyIdsOf(server).join()}`)
  return disagreement('secrets', servers, ({ report }) => {
    const key = report?.keys.find(({ id }) => id === issuing[0])
    return key && `superDigest and SASL users with fingerprint ${key.logins}`
  })
}

/** Returns the role to show. A new server follows before a reconfiguration adds it, but it counts for no quorum. */
export const roleOf = ({ id, role, configurations: [committed] = [] }: SurveyResult): string | null =>
  role === 'follower' && committed?.members.every((member) => member.id !== id) === true ? 'non-member' : (role ?? null)

/** Returns the limits that a server exceeds, or would with the leader's data or with a stopped server's clients. */
export const misfitsOn = ({ report }: IdentifiedServer, servers: readonly IdentifiedServer[]): readonly Misfit[] => {
  if (report === undefined) return []
  const { capacity, misfits, problem } = report
  const loads = servers.flatMap(({ load }) => load ?? [])
  const members = servers.filter((server) => roleOf(server) !== 'non-member')
  const shareOf = (resource: keyof Load): number =>
    Math.ceil(loads.reduce((sum, load) => sum + load[resource], 0) / Math.max(1, members.length - 1))
  // The size of the tree may be the reason why the server cannot synchronize.
  const leader = problem === undefined ? undefined : servers.find(({ role }) => role === 'leader')
  return [
    ...misfits,
    ...checkFit('tree', leader?.load?.treeBytes ?? 0, capacity.treeBytes),
    ...checkFit('watches', shareOf('watchBytes'), capacity.watchBytes),
    ...checkFit('connections', shareOf('connections'), capacity.connections),
  ]
}

/** Returns whether a misfit begins only when another server stops and its clients move. */
export const isOverload = ({ resource }: Misfit): boolean => resource === 'watches' || resource === 'connections'

/**
 * Returns whether a follower's misfit would make it a worse leader than the present one. The limits decide, because
 * both hold the same data, but report it at different times. For ACLs, the limit is 0 and the amounts differ.
 */
export const isWorseThanLeader = (misfit: Misfit, ofLeader: readonly Misfit[]): boolean => {
  const present = ofLeader.find(({ resource }) => resource === misfit.resource)
  if (present === undefined || isOverload(misfit)) return true
  return misfit.resource === 'acls' ? misfit.used > present.used : misfit.limit < present.limit
}

/** Returns the misfits of all servers. In a mixed ensemble, the load of Apache ZooKeeper's servers must be known. */
export const compareLoads = (servers: readonly IdentifiedServer[]): readonly Finding[] =>
  servers.flatMap((server) =>
    server.load === undefined && servers.some(({ report }) => report !== undefined)
      ? [unknown('fit', [server.id], 'it does not report its watches. Remedy: add mntr to its 4lw.commands.whitelist')]
      : misfitsOn(server, servers).map(({ text }) => violated('fit', [server.id], text)),
  )
