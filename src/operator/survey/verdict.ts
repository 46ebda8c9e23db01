/** Decides whether an ensemble is healthy, whether it would survive the loss of its leader, and what may be stopped. */
import type { Configuration, ServerId } from '../../core/configuration.js'
import { isQuorum, isVoter, type QuorumSystem, weightOf } from '../../core/quorum.js'
import * as Zxids from '../../core/zxid.js'
import { serversOf } from '../../server/reason.js'
import { showAddress } from '../../addresses/host-port.js'
import { type Drift, driftAmong } from './drift.js'
import { type Finding, type IdentifiedServer, isOverload, isWorseThanLeader } from './findings.js'
import {
  acceptsPublicPasswords,
  checkLines,
  compareIdentities,
  compareLoads,
  compareSecrets,
  findMissedAdditions,
  idsOf,
  misfitsOn,
  roleOf,
  unknown,
  violated,
} from './findings.js'
import { type NextStep, nextStepOf } from './next-step.js'
import { isZab, type SurveyResult } from './survey.js'

export type Answer = 'yes' | 'no' | 'unknown'

/** One member, or an address that belongs to no known member. Null stands for an unknown value. */
export interface Row {
  readonly id: ServerId | null
  readonly address: string | null
  readonly role: string | null
  readonly version: string | null
  /** The last zxid, as `epoch:counter`. */
  readonly zxid: string | null
  /** Whether the server is ready and synchronized with the leader. */
  readonly ready: Answer
  readonly problem: string | null
}

export interface Verdict {
  /** `held` without findings, and otherwise the worst result of a finding. */
  readonly result: Finding['result'] | 'held'
  readonly servers: readonly Row[]
  readonly survivesLeaderLoss: Answer
  /** Any one of these servers may be stopped, but not several. */
  readonly mayStop: readonly ServerId[]
  /** The servers that would lack room for their share of the clients if another server stopped. */
  readonly overloadedByStop: readonly ServerId[]
  /** Whether only its owner can resume a session that opens now. */
  readonly protectsNewSessions: Answer
  readonly findings: readonly Finding[]
  /** The shared settings that differ. They are no findings, because every rolling change has some. */
  readonly drift: readonly Drift[]
  /** Null if there are no findings. */
  readonly nextStep: NextStep | null
}

interface Ensemble {
  readonly servers: readonly IdentifiedServer[]
  readonly rows: readonly Row[]
  readonly leader: IdentifiedServer
  /** The committed and pending quorum systems of all ready servers. The next leader may use any of them. */
  readonly systems: readonly QuorumSystem[]
}

/** Returns the verdict on a survey. Only what a server has confirmed counts in favor of the ensemble. */
export const verdictOf = (results: readonly SurveyResult[]): Verdict => {
  const servers = distinctServers(results)
  const leaders = servers.filter(({ role }) => role === 'leader' || role === 'standalone')
  const leader = leaders.length === 1 ? leaders[0] : undefined
  const rows = rowsOf(results, servers, leader)
  const counted = servers.filter((server) => server === leader || server.problem === undefined)
  const systems = configurationsOf(counted).map(({ quorums }) => quorums)
  const { findings: ofFailover, ...outlook } =
    leader === undefined || systems.length === 0
      ? withoutLeader(leaders, rows)
      : withLeader({ servers, rows, leader, systems })
  const members = servers.filter((server) => roleOf(server) !== 'non-member')
  const findings = [
    ...checkReady(rows),
    ...compareIdentities(servers),
    ...checkLines(servers),
    ...compareSecrets(servers),
    ...compareLoads(servers),
    ...brokenPaths(members, rows),
    ...ofFailover,
    ...(leaders.length === 0 ? findMissedAdditions(servers, results) : []),
  ]
  const worst = findings.find((finding) => finding.result === 'violated') ?? findings[0]
  const overloadedByStop = idsOf(servers.filter((server) => misfitsOn(server, servers).some(isOverload)))
  const nextStep = nextStepOf({ results, servers, leader, findings })
  const result = worst?.result ?? 'held'
  const protectsNewSessions = protectionOf(servers, rows)
  const drift = driftAmong(servers)
  return { result, servers: rows, ...outlook, overloadedByStop, protectsNewSessions, findings, drift, nextStep }
}

/**
 * Decides whether new sessions have secret passwords. A server that is not ready may not have learned the ensemble's
 * secret yet, or may return with other settings.
 */
const protectionOf = (servers: readonly IdentifiedServer[], rows: readonly Row[]): Answer => {
  const known = servers.filter(
    (server) => server.problem === undefined && (server.report !== undefined || !isZab(server)),
  )
  if (known.some(acceptsPublicPasswords)) return 'no'
  return rows.length > 0 && known.length === rows.length ? 'yes' : 'unknown'
}

// --- The members

/** Returns each process once, even if it has responded at several addresses. */
const distinctServers = (results: readonly SurveyResult[]): readonly IdentifiedServer[] => {
  const identified = results.filter((result): result is IdentifiedServer => result.id !== undefined)
  const byProcess = new Map(identified.map((server) => [`${server.id} ${server.report?.startedAtMs ?? ''}`, server]))
  return [...byProcess.values()].toSorted((one, other) => one.id - other.id)
}

const configurationsOf = (servers: readonly IdentifiedServer[]): readonly Configuration[] =>
  servers.flatMap(({ configurations = [] }) => configurations)

/** Lists every server that any server names, and then the given addresses that remain unexplained. */
const rowsOf = (
  results: readonly SurveyResult[],
  servers: readonly IdentifiedServer[],
  leader?: IdentifiedServer,
): readonly Row[] => {
  const ids = new Set(idsOf([...servers, ...configurationsOf(servers).flatMap(({ members }) => members)]))
  const anonymous = results.filter(({ id }) => id === undefined)
  const members = [...ids]
    .toSorted((one, other) => one - other)
    .map((id) => {
      const result =
        servers.find((each) => each.id === id) ?? anonymous.find(({ expectedIds }) => expectedIds.includes(id))
      return rowOf(id, result, leader?.report?.members.find((member) => member.id === id)?.status)
    })
  const others = anonymous.filter(({ expectedIds, isGiven }) => isGiven && expectedIds.length === 0)
  return [...members, ...others.map((result) => rowOf(null, result, undefined))]
}

const rowOf = (id: Row['id'], result: SurveyResult | undefined, atLeader: string | undefined): Row => ({
  id,
  address: result === undefined ? null : showAddress(result.address),
  role: result === undefined ? null : roleOf(result),
  version: result?.version?.split(',')[0] ?? null,
  zxid: showZxid(result?.zxid),
  ...readinessOf(result, atLeader),
})

/** Converts the hexadecimal form that servers send. Apache ZooKeeper sends −1 if it has no data yet. */
const showZxid = (text = ''): string | null => {
  const zxid = Zxids.parse(text.trim())
  return zxid === undefined || zxid.epoch < 0 ? null : Zxids.show(zxid)
}

/** Combines what a server says about itself with its status at the leader, if a leader reports one. */
const readinessOf = (
  result: SurveyResult | undefined,
  atLeader: string | undefined,
): Pick<Row, 'ready' | 'problem'> => {
  if (result?.role !== undefined && result.problem !== undefined) return { ready: 'no', problem: result.problem }
  const isAbsent = atLeader === 'disconnected' || atLeader === 'synchronizing'
  const reasons = atLeader === undefined ? [] : [`the leader reports it as ${atLeader}`]
  if (result === undefined) reasons.push('it is not at the expected client address. Remedy: pass its address too')
  else if (result.id === undefined)
    reasons.push(result.problem ?? 'it does not report its id. Remedy: add conf to its 4lw.commands.whitelist')
  else if (!isAbsent) return { ready: 'yes', problem: null }
  return { ready: isAbsent ? 'no' : 'unknown', problem: reasons.join('; ') }
}

/** Returns one finding per member that is not ready, and one per problem of the addresses that have no member. */
const checkReady = (rows: readonly Row[]): readonly Finding[] => {
  // Without the address, which the table shows, the errors of several servers are equal.
  const textOf = ({ address, problem }: Row): string => problem?.replace(` ${address ?? '?'}`, '') ?? ''
  const findingOf = ({ ready }: Row) => (ready === 'no' ? violated : unknown)
  const failing = rows.filter(({ problem }) => problem !== null)
  const others = failing.filter(({ id }) => id === null)
  return failing.flatMap((row) => {
    if (row.id !== null) return [findingOf(row)('ready', [row.id], textOf(row))]
    const equal = others.filter((other) => textOf(other) === textOf(row))
    const addresses = equal.map(({ address }) => address).join(', ')
    return equal[0] === row ? [findingOf(row)('ready', [], `${addresses}: ${textOf(row)}`)] : []
  })
}

// --- Failover

type Outlook = Pick<Verdict, 'survivesLeaderLoss' | 'mayStop' | 'findings'>

/** A deposed leader needs a moment to notice that. */
const IF_SEVERAL_LEAD =
  'repeat this command. If several servers still lead, follow docs/troubleshooting.md#diverged-histories'

const withoutLeader = (leaders: readonly IdentifiedServer[], rows: readonly Row[]): Outlook => {
  const isCertain = leaders.length > 1 || rows.every(({ ready }) => ready === 'no')
  const text =
    leaders.length > 1
      ? `${serversOf(idsOf(leaders))} each claim to lead. Remedy: ${IF_SEVERAL_LEAD}`
      : 'no leader was found'
  const findings = [(isCertain ? violated : unknown)('leader', idsOf(leaders), text)]
  return { survivesLeaderLoss: isCertain ? 'no' : 'unknown', mayStop: [], findings }
}

/** Decides whether the ensemble would survive the loss of its leader, and which servers may be stopped. */
const withLeader = (ensemble: Ensemble): Outlook => {
  const { leader, rows, servers, systems } = ensemble
  const ready = votersThat(ensemble, ['yes'])
  const [survivesLeaderLoss, reason] = survivalOf(ensemble)
  const canStop = (id: ServerId): boolean =>
    id === leader.id
      ? survivesLeaderLoss === 'yes'
      : ready.includes(leader.id) && hasQuorum(ensemble, without(ready, id))
  // With one or two voters, no failover is expected, so its absence is no finding.
  const others = rows.flatMap(({ id }) =>
    id !== null && id !== leader.id && systems.some((one) => isVoter(one, id)) ? [id] : [],
  )
  const isExempt = others.length <= 1 && others.every((id) => ready.includes(id))
  const finding = survivesLeaderLoss === 'no' ? violated : unknown
  const failover = survivesLeaderLoss === 'yes' || isExempt ? [] : [finding('failover', [], reason)]
  const hasDistinctIds = new Set(idsOf(servers)).size === servers.length
  const mayStop = hasDistinctIds ? idsOf(servers).filter(canStop) : []
  return { survivesLeaderLoss, mayStop, findings: failover }
}

/** Decides whether the other voters would elect a leader that can serve. The reason explains any answer but yes. */
const survivalOf = (ensemble: Ensemble): readonly [Answer, reason: string] => {
  const { leader, servers } = ensemble
  const possible = without(votersThat(ensemble, ['yes', 'unknown']), leader.id)
  const certain = without(votersThat(ensemble, ['yes']), leader.id)
  const mayReach = (from: ServerId) => possible.filter((to) => pathOf(servers, from, to) !== 'no')
  const reaches = (from: ServerId) => certain.filter((to) => pathOf(servers, from, to) === 'yes')
  const isCandidate = (id: ServerId): boolean => ensemble.systems.some((system) => weightOf(system, id) > 0)
  if (!hasQuorum(ensemble, possible))
    return ['no', 'if the leader failed, too few voters would be left to elect another']
  if (!possible.some((id) => isCandidate(id) && hasQuorum(ensemble, mayReach(id))))
    return ['no', 'no follower can reach a quorum without the leader']
  const misfits = servers.filter(({ id }) => certain.includes(id)).flatMap((server) => misfitsOn(server, servers))
  if (misfits.some((misfit) => isWorseThanLeader(misfit, misfitsOn(leader, servers))))
    return ['no', 'a server that could become the leader cannot handle the data or the clients']
  if (compareLoads(servers).some(({ result }) => result === 'unknown'))
    return ['unknown', 'it is unknown whether the remaining servers have room for all clients']
  // Votes spread over any path, so any candidate in contact with a quorum may win. The winner must reach one itself.
  const able = certain.filter((id) => isCandidate(id) && hasQuorum(ensemble, reaches(id)))
  const rivals = able.flatMap(mayReach).filter((id) => isCandidate(id) && !able.includes(id))
  if (able.length > 0 && rivals.length === 0) return ['yes', '']
  const note = servers.every(isZab) ? '' : '. Apache ZooKeeper does not test its paths'
  return ['unknown', `it is unknown whether every follower that could become the leader can reach a quorum${note}`]
}

/** Returns the voters whose readiness is among `answers`. A voter that runs as an observer does not vote. */
const votersThat = ({ rows, systems }: Ensemble, answers: readonly Answer[]): readonly ServerId[] =>
  rows
    .flatMap(({ id, ready, role }) => (id !== null && role !== 'observer' && answers.includes(ready) ? [id] : []))
    .filter((id) => systems.some((system) => isVoter(system, id)))

const without = (ids: readonly ServerId[], omitted: ServerId): readonly ServerId[] => ids.filter((id) => id !== omitted)

const hasQuorum = ({ systems }: Ensemble, ids: readonly ServerId[]): boolean =>
  systems.every((system) => isQuorum(system, (id) => ids.includes(id)))

/** Returns whether two servers can reach each other. Each one that sends a report must have tested its direction. */
const pathOf = (servers: readonly IdentifiedServer[], one: ServerId, other: ServerId): Answer => {
  if (one === other) return 'yes'
  const reports = servers.flatMap(({ id, report }) => (id === one || id === other ? (report ?? []) : []))
  // Both may follow a leader without an id, but they ignore each other's votes (RECV-16).
  if (new Set(reports.flatMap(({ ensembleId }) => ensembleId ?? [])).size > 1) return 'no'
  const tests = reports.map(({ id, paths }) => paths.find(({ to }) => to === (id === one ? other : one)))
  if (tests.some((test) => test?.problem !== undefined)) return 'no'
  return tests.length > 0 && !tests.includes(undefined) ? 'yes' : 'unknown'
}

const REPAIR_PATH =
  'check the firewall, host names and certificates before you stop any server. See docs/operate.md#failover-paths'

/** Returns the broken failover paths. It omits those to a silent server, which has a finding of its own. */
const brokenPaths = (servers: readonly IdentifiedServer[], rows: readonly Row[]): readonly Finding[] =>
  servers.flatMap(({ id, report }) =>
    (report?.paths ?? []).flatMap(({ to, problem }) =>
      problem === undefined || rows.some((row) => row.id === to && row.role === null && row.ready === 'no')
        ? []
        : [violated('path', [id, to], `server ${id} cannot reach server ${to}: ${problem}. Remedy: ${REPAIR_PATH}`)],
    ),
  )
