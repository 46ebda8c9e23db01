/** Chooses the one thing that the operator should do next. A cause comes before its consequences. */
import { isReplicated, type ServerId } from '../../core/configuration.js'
import { isVoter } from '../../core/quorum.js'
import { isAfter } from '../../core/zxid.js'
import { COMPARE_FIRST } from '../../server/log-event.js'
import { serversOf } from '../../server/reason.js'
import { NO_LEADER } from '../../server/reports/waiting.js'
import { showAddress } from '../../addresses/host-port.js'
import { LOCAL_SERVER } from '../../client/connect-string.js'
import { type Finding, type IdentifiedServer, idsOf, splitRemedy } from './findings.js'
import type { SurveyResult, Silence } from './survey.js'

/** What `zab status` has found. */
export interface Situation {
  readonly results: readonly SurveyResult[]
  readonly servers: readonly IdentifiedServer[]
  readonly leader: IdentifiedServer | undefined
  readonly findings: readonly Finding[]
}

interface Advice {
  /** The servers to act on. Empty if their ids are unknown, or if the step concerns no particular server. */
  readonly servers: readonly ServerId[]
  readonly text: string
}

export interface NextStep extends Advice {
  readonly action: (typeof STEPS)[number][0]
}

type AdviceRule = (situation: Situation) => Advice | undefined

// --- Servers that respond

/** Applies if histories differ. Starting a server could then let a wrong leader overwrite the only correct copy. */
const compareData: AdviceRule = ({ servers }) => {
  const ids = idsOf(servers.filter(({ problem }) => problem?.includes(COMPARE_FIRST)))
  return ids.length === 0 ? undefined : { servers: ids, text: COMPARE_FIRST }
}

const stopRemoved: AdviceRule = ({ leader, servers }) => {
  const ids = idsOf(servers.filter((server) => leader !== undefined && isRemoved(server, leader)))
  const text = `the ensemble does not list ${serversOf(ids)}. Unless you are adding that server, stop it for good`
  return ids.length === 0 ? undefined : { servers: ids, text }
}

/** Tells a removed server from one that is about to join, which has not received a replicated configuration yet. */
const isRemoved = (
  { id, problem, report, configurations: [own] = [] }: IdentifiedServer,
  leader: IdentifiedServer,
): boolean => {
  const [current] = leader.configurations ?? []
  if (problem === undefined || own === undefined || current === undefined) return false
  const isSameEnsemble = report?.ensembleId === leader.report?.ensembleId
  const isListed = current.members.some((member) => member.id === id)
  return isSameEnsemble && !isListed && isReplicated(own) && !isAfter(own.version, current.version)
}

/** Advises the remedy of the first violation of one of these checks. */
const remedyOf =
  (...checks: readonly Finding['check'][]): AdviceRule =>
  ({ findings }) =>
    adviceIn(findings.filter(({ check, result }) => result === 'violated' && checks.includes(check)))

/** Returns the first remedy, with all servers that need it. */
const adviceIn = (findings: readonly Finding[]): Advice | undefined => {
  const remedyIn = ({ text }: Finding): string | undefined => splitRemedy(text).remedy
  const [remedy] = findings.flatMap((finding) => remedyIn(finding) ?? [])
  if (remedy === undefined) return undefined
  const found = findings.filter((finding) => remedyIn(finding) === remedy)
  const servers = [...new Set(found.flatMap((finding) => finding.servers))]
  const isLocal = found.every(({ check }) => check === 'lines' || check === 'fit')
  return { servers, text: isLocal ? `on ${serversOf(servers)}, ${remedy}` : remedy }
}

/** Advises the remedy of any finding. A violation has priority, because its cause is known. */
const followRemedy: AdviceRule = ({ findings }) =>
  adviceIn(findings.filter(({ result }) => result === 'violated')) ?? adviceIn(findings)

const connectPeers: AdviceRule = ({ leader, servers }) => {
  const [found] = servers.flatMap(({ configurations = [], id, report }) => {
    // A server without a vote waits for votes until a leader exists.
    if (leader === undefined && !configurations.some(({ quorums }) => isVoter(quorums, id))) return []
    const running = (report?.missingVotes ?? []).filter((other) => idsOf(servers).includes(other))
    return running.length === 0 ? [] : [{ id, running }]
  })
  return (
    found && {
      servers: [found.id],
      text:
        `server ${found.id} receives no vote from ${serversOf(found.running)}. If this lasts, open the ports in the ` +
        'server.N lines between these hosts, and read their logs. See docs/operate.md#ports-and-firewall',
    }
  )
}

// --- Servers that do not respond

/**
 * Returns the rule for servers that have not responded for the reason `silence`. The advice names the members that
 * should be at those addresses. If no server has responded, no ids are known, so it names the operator's addresses.
 */
const ifSilent =
  (silence: Silence, advise: (subject: string, situation: Situation, ids: readonly ServerId[]) => string): AdviceRule =>
  (situation) => {
    const silent = situation.results.filter((result) => result.silence === silence)
    const ids = [...new Set(silent.flatMap(({ expectedIds }) => expectedIds))].toSorted((one, other) => one - other)
    if (ids.length > 0) return { servers: ids, text: advise(serversOf(ids), situation, ids) }
    const addresses = silent.filter(({ isGiven }) => isGiven).map(({ address }) => showAddress(address))
    if (addresses.length === 0 || situation.servers.length > 0) return undefined
    const subject = `${addresses.length === 1 ? 'the server' : 'the servers'} at ${addresses.join(', ')}`
    return { servers: [], text: advise(subject, situation, []) }
  }

const NAME_CLIENT_FILE = 'set ZAB_CLIENT to ensemble/clients/admin.properties, as in docs/install.md#connect-clients'

/** Applies if only the default address was asked, and nothing listens there. */
const nameEnsemble: AdviceRule = ({ results }) =>
  results.every(({ address, silence }) => silence === 'Down' && showAddress(address) === showAddress(LOCAL_SERVER))
    ? { servers: [], text: `unless a server should run on this machine, pass an address, or ${NAME_CLIENT_FILE}` }
    : undefined

const renewCertificates = ifSilent('Expired', () => 'follow docs/runbook.md#renew-the-certificates')

const matchCertificates = ifSilent('Untrusted', (subject, { servers }) =>
  servers.length === 0
    ? `check that the client file belongs to this ensemble, because it does not trust ${subject}. ` +
      'See docs/install.md#connect-clients'
    : `give ${subject} a certificate of this ensemble, as in docs/runbook.md#renew-the-certificates`,
)

const useCredentials = ifSilent(
  'Closed',
  (subject) =>
    `if the port uses TLS, ${NAME_CLIENT_FILE}. If it is set, the log of ${subject} says why the connection is refused`,
)

const startServers = ifSilent('Down', (subject, { leader, results }, ids) => {
  // Only a refused connection shows that no server listens.
  const mayRun = results.some(({ problem, silence }) => silence === 'Down' && !problem?.includes('ECONNREFUSED'))
  const start = `start ${subject}${mayRun ? '. If a server runs already, check that this machine can reach it' : ''}`
  const readLog = 'If a server exits, its log says why'
  if (leader === undefined) return `${start}. ${readLog}. See ${NO_LEADER}`
  // `zab member add` first adds every server as an observer.
  const [current] = leader.configurations ?? []
  const newcomer = current?.members.findLast(({ id, role }) => ids.includes(id) && role === 'observer')
  return newcomer !== undefined
    ? `${start}. If "zab member add" has just added a server, repeat that command, which shows how to install it. ` +
        `To cancel that addition, run "zab member remove ${newcomer.id}". See docs/runbook.md#add-or-remove-a-server`
    : `${start}. ${readLog}. If a host is lost, follow docs/runbook.md#replace-a-host. ` +
        'If its disk is an old copy, start nothing, and follow docs/runbook.md#replace-a-disk'
})

/** Applies if a given address belongs to no member, as in a client file from before a host was replaced. */
const refreshAddresses: AdviceRule = ({ leader, results }) => {
  const silent = results.filter(({ id, isGiven, role }) => isGiven && id === undefined && role === undefined)
  if (leader === undefined || silent.length === 0 || results.some(({ expectedIds }) => expectedIds.length > 0))
    return undefined
  const addresses = silent.map(({ address }) => showAddress(address)).join(', ')
  return {
    servers: [],
    text:
      `all members have responded, so no member is at ${addresses}. If your client file lists a former member, run ` +
      '"zab member refresh", which updates it. Otherwise, correct or omit the address',
  }
}

// --- The table

const askAgain: AdviceRule = () => ({
  servers: [],
  text: 'repeat this command in a few seconds. If the findings remain, see docs/monitoring.md#check-the-ensemble',
})

/** The first step that applies wins. */
const STEPS = [
  ['compare-data', compareData],
  ['correct-identity', remedyOf('leader', 'server-id', 'ensemble-id')],
  ['stop-removed', stopRemoved],
  ['name-ensemble', nameEnsemble],
  ['renew-certificates', renewCertificates],
  ['match-certificates', matchCertificates],
  ['use-credentials', useCredentials],
  ['confirm-addition', remedyOf('members')],
  ['start-servers', startServers],
  ['connect-peers', connectPeers],
  ['follow-remedy', followRemedy],
  ['refresh-addresses', refreshAddresses],
  ['ask-again', askAgain],
] as const satisfies readonly (readonly [string, AdviceRule])[]

/** Returns the next step, or null if there are no findings. */
export const nextStepOf = (situation: Situation): NextStep | null => {
  if (situation.findings.length === 0) return null
  const [first = null] = STEPS.flatMap(([action, step]) => {
    const advice = step(situation)
    return advice === undefined ? [] : [{ action, ...advice }]
  })
  return first
}
