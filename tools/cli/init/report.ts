/** Formats the result of `zab init` as text and as JSON. */
import path from 'node:path'
import { isLoopbackHost, isSameHost, showAddress } from '../../../src/addresses/host-port.js'
import { pluralize } from '../../../src/text/quantities.js'
import type { ServerSpec } from '../../../src/operator/folders/server-specs.js'
import { shellQuote } from '../../../src/configuration/shell-quote.js'
import { zabCommand } from '../invocation.js'
import { showDate } from '../../../src/operator/folders/certificates.js'
import {
  clientFilesOf,
  FILES,
  type Layout,
  locationOf,
  SERVER_FILES,
  type ServerPlace,
} from '../../../src/operator/folders/layout.js'
import { placeOf, serversWith, specOf } from '../../../src/operator/folders/roster.js'
import type { Written } from '../../../src/operator/folders/write.js'

export interface InitReport {
  readonly text: string
  readonly facts: Readonly<Record<string, unknown>>
  readonly warning?: string | undefined
  readonly notes?: readonly string[]
}

/**
 * Returns the instructions for starting a new ensemble.
 *
 * @param expiresAtMs when the first certificate expires, or undefined without TLS
 */
export const reportCreated = (specs: readonly ServerSpec[], layout: Layout, expiresAtMs?: number): InitReport => {
  const { out } = layout
  const plans = specs.map((spec) => locationOf(spec, layout))
  const expiryDate = expiresAtMs === undefined ? undefined : showDate(expiresAtMs)
  const clientFile = path.join(out, expiryDate === undefined ? FILES.programClient : FILES.adminClient)
  const text = [
    `Created ${pluralize(plans.length, 'server')} in ${out}.`,
    ...plans.flatMap((plan) => ['', ...showInstallation(plan, layout)]),
    '',
    'The first start needs all voters. Once they are running, check the ensemble:',
    indent(`export ZAB_CLIENT=${shellQuote(clientFile)}`),
    indent(zabCommand('status')),
    indent(zabCommand('cli', 'ls', '/')),
    ...(expiryDate === undefined
      ? ['', 'The servers do not use TLS and accept only local connections.']
      : secretsAdvice(out, expiryDate)),
  ].join('\n')
  const facts = {
    servers: plans.map((plan) => describeServer(plan, layout)),
    clientFile,
    client: zabCommand('cli', '--client', clientFile, 'ls', '/'),
    ...(expiryDate !== undefined && { certificatesEnd: expiryDate, authority: `${out}/authority` }),
  }
  return { text, facts, warning: checkTolerance(specs) }
}

/** Returns a server's address, its `folder`, the `place` to copy that folder to, its `dataDir` and its start command. */
export const describeServer = (location: ServerPlace, layout: Layout) => {
  const { client, configurationDirectory: place, dataDirectory: dataDir, directory, id } = location
  const start = layout.isForSystemd ? 'systemctl enable --now zab' : zabCommand('server', `${place}/zoo.cfg`)
  return { id, address: showAddress(client), host: client.host, folder: directory, place, dataDir, start }
}

/** Under a stricter umask, npm would install files that the server's user cannot read. */
const INSTALL_PACKAGE = '(umask 022 && npm install --global --offline --ignore-scripts zab-0.3.0.tgz)'
const INSTALL_UNITS = 'install -D -m 0644 -t /etc/systemd/system "$(npm root --global)"/zab/deploy/systemd/*'

/** Returns the lines that explain how to install a server's folder, and how to start the server unless it must wait. */
export const showInstallation = (location: ServerPlace, layout: Layout, mayStart = true): readonly string[] => {
  const { dataDir, folder, host, id, place, start } = describeServer(location, layout)
  const starting = mayStart ? [indent(start)] : []
  const target = place === folder ? 'the same path' : place
  if (!layout.isForSystemd)
    return [`Server ${id}: copy ${folder} to ${target} on ${host}, and create ${dataDir} there.`, ...starting]
  // These commands also work on a host that has an older folder.
  const commands = [
    `command -v zab || ${INSTALL_PACKAGE}`,
    `id zab || useradd --system --home-dir ${dataDir} --shell /usr/sbin/nologin zab`,
    `install -d -o zab -g zab -m 0700 ${place} ${dataDir}`,
    `install -o zab -g zab -m 0600 server.${id}/* ${place} && rm -r server.${id}`,
    INSTALL_UNITS,
  ]
  return [
    `Server ${id}: copy ${folder} and the package's file to ${host}. There, mount any volume for ${dataDir}, and run as root:`,
    ...commands.map(indent),
    ...starting,
  ]
}

/** Returns the instructions for installing rewritten folders before a restore. */
export const reportForRestore = ({ ensemble: layout }: Written): InitReport => {
  const specs = serversWith(layout, 'member').map(specOf)
  const dropped = serversWith(layout, 'dropped', 'candidate').map(specOf)
  const locations = serversWith(layout, 'member').map((server) => placeOf(server, layout))
  const servers = locations.map((location) => describeServer(location, layout))
  const text = [
    `Wrote the folders of ${pluralize(specs.length, 'server')}. Install each one, also on a host that has an older one.`,
    ...dropped.map(({ host, id }) => `The old server ${id} (${host}) must stay stopped.`),
    ...locations.flatMap((location) => ['', ...showInstallation(location, layout, false)]),
    '',
    ...servers
      .slice(0, 1)
      .flatMap(({ host, place }) => [
        `Start no server yet. Copy the backup to every host as last.snapshot, and begin the restore on ${host}:`,
        indent(zabCommand('restore', 'last.snapshot', '--config', `${place}/zoo.cfg`)),
      ]),
  ].join('\n')
  return { text, facts: { servers, removed: dropped.map(({ id }) => id) }, warning: checkTolerance(specs) }
}

const indent = (line: string): string => `  ${line}`

/** Returns the lines that explain the generated keys. `expiryDate` is the earliest certificate expiry. */
const secretsAdvice = (out: string, expiryDate: string): readonly string[] => [
  '',
  `Keep ${out} on this machine, because zab member needs it. Never copy its authority folder to a server.`,
  `Applications connect as ${out}/${FILES.programClient} says.`,
  `The earliest certificate expiry is on ${expiryDate}. Servers warn a month in advance. To renew, run: ${zabCommand('init', '--renew', '--out-dir', out)}`,
]

/** Returns a warning if the ensemble tolerates fewer failures than its size suggests. */
export const checkTolerance = (servers: readonly Pick<ServerSpec, 'host' | 'role'>[]): string | undefined => {
  const hosts = servers.filter(({ role }) => role === 'participant').map(({ host }) => host)
  const voters = hosts.length
  // An ensemble on loopback addresses is an experiment on one machine.
  const critical = hosts
    .filter((host) => !isLoopbackHost(host))
    .find((host) => 2 * hosts.filter((other) => isSameHost(other, host)).length >= voters)
  if (voters === 2) return '2 voters tolerate no failure, because a quorum needs both. Use 3 voters on 3 hosts'
  if (critical !== undefined)
    return `the ensemble stops if ${critical} fails, because every quorum needs that host. Spread the voters over 3 or more hosts`
  return voters % 2 === 0
    ? `${voters} voters tolerate no more failures than ${voters - 1}. Use an odd number of voters`
    : undefined
}

/** Returns the instructions for deploying renewed certificates. */
export const reportRenewed = ({ expiresAtMs, issued }: Written): InitReport => ({
  text: [
    `Renewed these certificates (earliest expiry: ${showDate(expiresAtMs)}):`,
    ...issued.map(indent),
    'Copy each server.pem to its host. Running servers reload it within seconds.',
    'Give each application its own file or program.pem, and never admin.pem.',
  ].join('\n'),
  facts: { files: issued, certificatesEnd: showDate(expiresAtMs) },
})

/** Returns the files that an application needs, and its identity in an ACL. */
export const reportApplication = (out: string, name: string): InitReport => {
  const { properties, store } = clientFilesOf(name)
  const files = [properties, store, FILES.trusted].map((file) => path.join(out, file))
  const identity = `x509:CN=${name}`
  const text = [
    `Give ${name} these files, and correct the paths in the first one:`,
    ...files.map(indent),
    `An ACL names this application as ${identity}.`,
  ].join('\n')
  return { text, facts: { files, identity } }
}

/** Returns the instructions that put a revocation into force. */
export const reportRevoked = ({ ensemble, issued }: Written, name: string): InitReport => {
  const copies = serversWith(ensemble, 'member', 'candidate').map((server) => {
    const { folder, host, place } = describeServer(placeOf(server, ensemble), ensemble)
    return { file: path.join(folder, SERVER_FILES.authority), host, place }
  })
  const certificate = issued.find((file) => file === path.join(ensemble.out, clientFilesOf(name).store))
  const text = [
    `Revoked all earlier certificates of ${name}. A server accepts them until you have copied its file:`,
    ...copies.map(({ file, host, place }) => indent(`${file} to ${place} on ${host}`)),
    'Running servers reload it within seconds, and log tls.revoked. Release 0.2.0 rejects it, so finish an upgrade first.',
    ...(certificate === undefined ? [] : [`If ${name} is to connect again, give it the new ${certificate}.`]),
    ...(name === 'admin' ? ["The admin's password stays valid. To change it, see SECURITY.md#revoked-clients"] : []),
  ].join('\n')
  return { text, facts: { copies, certificate } }
}
