/** Formats the result of `zab init` as text and as JSON. */
import { isLoopbackHost, isSameHost, showAddress } from '../../../src/service/configuration/host.js'
import { renderServerLine } from '../../../src/service/configuration/server-line.js'
import { pluralize } from '../../../src/service/format.js'
import type { ServerPlan, ServerSpec } from '../../../oracle/runners/launcher/plan.js'
import { connectString, advertisedEnsembleOf } from '../../../oracle/runners/launcher/plan.js'
import { shellQuote } from '../../../src/configuration/shell-quote.js'
import { zabCommand } from '../invocation.js'
import type { ExistingEnsemble } from '../../provision/existing-ensemble.js'
import { hostPathsOf, type Layout, FILES } from '../../provision/layout.js'

export interface InitReport {
  readonly text: string
  readonly facts: Readonly<Record<string, unknown>>
  readonly warning?: string | undefined
}

/**
 * Returns the instructions for starting a new ensemble.
 *
 * @param expiryDate the earliest certificate expiry date, or undefined without TLS
 */
export const reportOf = (plans: readonly ServerPlan[], layout: Layout, expiryDate?: string): InitReport => {
  const { out } = layout
  const servers = describeServers(plans, layout)
  const access = expiryDate === undefined ? [] : withTls(out)
  const clientCommand = zabCommand('cli', access, connectString(plans), 'ls', '/')
  const text = [
    `Created ${pluralize(servers.length, 'server')} in ${out}. Copy each folder to its host and start the server:`,
    ...startInstructions(servers, layout),
    '',
    'The first election needs all voters. Once they are running, connect a client:',
    `  ${clientCommand}`,
    'Check the ensemble:',
    `  ${zabCommand('status', access, connectString(plans))}`,
    ...(expiryDate === undefined
      ? ['', 'The servers do not use TLS and accept only local connections.']
      : secretsAdvice(out, expiryDate)),
  ].join('\n')
  const facts = {
    servers,
    client: clientCommand,
    ...(expiryDate !== undefined && {
      certificatesEnd: expiryDate,
      authority: `${out}/authority`,
    }),
  }
  return { text, facts }
}

/**
 * Returns each server's address, its generated `folder`, the `place` to copy that folder to, its `dataDir` and its
 * start command.
 */
const describeServers = (plans: readonly ServerPlan[], layout: Layout) =>
  plans.map(({ client, directory, id }) => {
    const { configuration: place, dataDir } = hostPathsOf(layout, id)
    return {
      id,
      address: showAddress(client),
      host: client.host,
      folder: directory,
      place,
      dataDir,
      start: layout.isForSystemd ? 'systemctl enable --now zab' : zabCommand('server', `${place}/zoo.cfg`),
    }
  })

/** Returns the lines that explain where to copy each server's folder and how to start the server. */
const startInstructions = (servers: ReturnType<typeof describeServers>, layout: Layout): readonly string[] =>
  servers.flatMap(({ dataDir, folder, host, id, place, start }) => [
    '',
    `  server ${id}: copy ${folder} to ${host} as ${place}`,
    layout.isForSystemd
      ? '    Install the user and the unit as in docs/install.md, and run:'
      : `    Make sure that the data directory ${dataDir} exists, and run:`,
    `    ${start}`,
  ])

/** Returns the servers that vote. */
export const votersIn = (specs: readonly ServerSpec[]): readonly ServerSpec[] =>
  specs.filter(({ role }) => role === 'participant')

const clientAddressesOf = (specs: readonly ServerSpec[]): string =>
  specs.map(({ client, host }) => showAddress({ host, port: client })).join(',')

const linesOf = (specs: readonly ServerSpec[]): readonly string[] =>
  advertisedEnsembleOf(specs).members.map((member) => `server.${member.id}=${renderServerLine(member)}`)

/**
 * Returns the instructions for adding servers to a running ensemble. `plans` and `specs` describe the new servers.
 *
 * @param promoted the new voter that `specs` lists as an observer, if any
 */
export const reportAdded = (
  plans: readonly ServerPlan[],
  specs: readonly ServerSpec[],
  existing: ExistingEnsemble,
  promoted: ServerSpec | undefined,
): InitReport => {
  const servers = describeServers(plans, existing)
  const lines = linesOf([...existing.specs, ...specs])
  const rest = (existing.shared.reconfigEnabled ? joinByReconfig : joinByRestart)(lines, specs, existing)
  const promotion = promoted && promote(promoted, existing)
  const text = [
    `Created ${pluralize(servers.length, 'server')} in ${existing.out}, and updated zoo.cfg in the other folders.`,
    ...(existing.shared.reconfigEnabled
      ? []
      : [
          'First check that the ensemble already serves clients, because the new servers could otherwise form a second one.',
        ]),
    'Copy each new folder to its host and start the server:',
    ...startInstructions(servers, existing),
    '',
    rest.text,
    ...(promotion === undefined ? [] : ['', promotion.text]),
  ].join('\n')
  return { text, facts: { servers, lines, ...rest.facts, ...promotion?.facts } }
}

/** Returns the steps that make the started servers in `specs` members. `lines` lists all servers. */
type JoinSteps = (lines: readonly string[], specs: readonly ServerSpec[], existing: ExistingEnsemble) => InitReport

const joinByReconfig: JoinSteps = (lines, specs, { out, specs: members, unadvertised }) => {
  const cli = [...withTls(out), ...asAdmin(out), clientAddressesOf(votersIn(members))]
  // One request adds the voter and all observers, because it ends their invitations.
  const join = zabCommand('cli', cli, 'reconfig', '-add', linesOf([...unadvertised, ...specs]).join())
  const text = [
    ...(new Set(members.map(({ host }) => host)).size > 1
      ? []
      : ['If the new servers cannot connect, follow docs/operate.md#if-the-name-resolves-to-loopback']),
    'Wait until zab status shows each new server as ready at its own address. Then change the membership:',
    indent(join),
    ...(unadvertised.length === 0
      ? []
      : ['This also gives the existing servers a client address. First delete any removed server from the command.']),
    'All present voters must serve, so repair or remove a dead one first.',
    'If a removal or another reconfig request comes first, the ensemble refuses the new servers.',
    'In that case, follow docs/reconfiguration.md#if-the-invitation-has-ended',
    '',
    'The servers cannot update a read-only zoo.cfg, as under the systemd unit.',
    'So replace the server lines in zoo.cfg on the other hosts with these, for their next start:',
    ...lines.map(indent),
  ].join('\n')
  return { text, facts: { joins: [join] } }
}

const joinByRestart: JoinSteps = (lines, specs, existing) => {
  const [voter] = votersIn(specs)
  const status = zabCommand('status', withTls(existing.out), clientAddressesOf([...existing.specs, ...specs]))
  const text = [
    ...(voter === undefined
      ? []
      : [
          'If a voter is down, start it first. If it is lost, do not use the lines below, and follow docs/reconfiguration.md#replace-a-dead-voter',
        ]),
    'Replace the server lines in zoo.cfg on the other hosts with these:',
    ...lines.map(indent),
    '',
    voter === undefined
      ? 'Restart those servers one at a time, and wait until each serves again.'
      : 'Restart those servers one after the other, without waiting for them to serve. Expect a short outage.',
    '',
    'Make no other change to the members until all servers are serving:',
    indent(status),
  ].join('\n')
  return { text, facts: { status } }
}

/** Returns the steps that turn a serving observer into `voter`. */
const promote = (voter: ServerSpec, { out }: Layout): InitReport => {
  const promotion = linesOf([voter]).join()
  const text = [
    `Server ${voter.id} first joins as an observer, because it needs the data before it can vote. Once it serves, promote it.`,
    `Replace its line in zoo.cfg on every host, and in every server folder in ${out}, with this one:`,
    indent(promotion),
    'Restart all servers without waiting for each to serve, and repeat the check. Expect a short outage.',
  ].join('\n')
  return { text, facts: { promotion } }
}

const indent = (line: string): string => `  ${line}`

const withTls = (out: string) => ['--tls-ca', `${out}/${FILES.trusted}`, '--tls-key', `${out}/${FILES.admin}`]

const asAdmin = (out: string) => ['--auth', 'digest:admin', '--password-file', `${out}/${FILES.adminPassword}`]

/** Returns the lines that explain the generated keys and passwords. `expiryDate` is the earliest certificate expiry. */
const secretsAdvice = (out: string, expiryDate: string): readonly string[] => [
  '',
  `Keep ${out}/authority off the servers, because its key can impersonate any server or the admin. Only --renew and --add need it.`,
  `Applications authenticate with ${out}/${FILES.program} and trust ${out}/${FILES.trusted}.`,
  `To act as the superuser, add: ${asAdmin(out).map(shellQuote).join(' ')}`,
  `The earliest certificate expiry is on ${expiryDate}. Servers warn a month in advance. To renew, run: ${zabCommand('init', '--renew', '--out-dir', out)}`,
]

/** Returns a warning if the ensemble tolerates fewer failures than its size suggests. */
export const checkTolerance = (specs: readonly ServerSpec[]): string | undefined => {
  const hosts = votersIn(specs).map(({ host }) => host)
  const voters = hosts.length
  // An ensemble on loopback addresses is an experiment on one machine.
  const critical = hosts
    .filter((host) => !isLoopbackHost(host))
    .find((host) => 2 * hosts.filter((other) => isSameHost(other, host)).length >= voters)
  if (voters === 2) return '2 voters tolerate no failure, because a quorum needs both. Use 3 voters on 3 hosts'
  if (critical !== undefined)
    return `the ensemble stops if ${critical} fails, because every quorum needs that host. Spread the voters over 3 or more hosts`
  return voters % 2 === 0
    ? `${voters} voters tolerate no more failures than ${voters - 1}. Add a voter, or make one an observer`
    : undefined
}

/** Returns the instructions for deploying renewed certificates. `expiryDate` is the earliest expiry date. */
export const reportRenewed = (files: readonly string[], expiryDate: string): InitReport => ({
  text: [
    `Renewed these certificates (earliest expiry: ${expiryDate}):`,
    ...files.map((file) => `  ${file}`),
    'Copy each server.pem to its host. Running servers reload it within seconds. Distribute the other files to clients.',
  ].join('\n'),
  facts: { files, certificatesEnd: expiryDate },
})
