/** The files that an operator puts on a simulated machine. They have the settings of `zab init`, without TLS and HTTP. */
import { basename, dirname } from 'node:path'
import { ensembleSettings } from '../../../src/configuration/generated.js'
import { lineOf } from '../../../src/configuration/server-lines.js'
import type { Configuration, Member, ServerId } from '../../../src/core/configuration.js'
import { renderProperties } from '../../../src/text/properties.js'
import { secret } from '../../../src/service/secret.js'
import { filesOf, type NamedFile, VERSION_DIRECTORY } from '../../../src/storage/files/names.js'
import type { Timeouts } from '../../world/timeouts.js'
import type { Machine } from '../system/machine.js'
import type { HostSchedule } from '../schedule/schedule.js'

/** The server's dataDir. */
export const HOME = '/zab'
export const ZOO_CFG = '/etc/zab/zoo.cfg'
/** The operator creates this file to declare the ensemble new. */
export const INITIALIZE = `${HOME}/initialize`
export const PORTS = { client: 2181, quorum: 2888, election: 3888 } as const

/** The superuser's credential, and its digest. */
export const ADMIN = 'admin:admin'
const ADMIN_DIGEST = secret('admin:x1nq8J5GOJVPY6zgzhtTtA9izLc=')
const SESSION_SECRET = secret('the-session-secret-of-simulated-servers')

export interface Membership {
  readonly voters: readonly ServerId[]
  readonly observers: readonly ServerId[]
}

export const membersOf = ({ voters, observers }: Membership): readonly ServerId[] => [...voters, ...observers]

export const membershipOf = (members: readonly Member[]): Membership => ({
  voters: members.filter(({ role }) => role === 'participant').map(({ id }) => id),
  observers: members.filter(({ role }) => role === 'observer').map(({ id }) => id),
})

/** Returns whether a configuration has exactly these voters and observers. */
export const isListed = (membership: Membership, configuration: Pick<Configuration, 'members'> | undefined): boolean =>
  configuration?.members.length === membersOf(membership).length &&
  configuration.members.every(({ id, role }) => membership[role === 'observer' ? 'observers' : 'voters'].includes(id))

/** Returns the host name of a server. `domain` distinguishes ensembles. */
export const hostNameOf = (id: ServerId, domain: string): string => `zab${id}.${domain}`

/** Returns a member with the usual ports. */
export const memberAt = (id: ServerId, role: Member['role'], host: string): Member => ({
  id,
  role,
  host,
  quorumPort: PORTS.quorum,
  electionPort: PORTS.election,
  clientAddress: { host: '0.0.0.0', port: PORTS.client },
})

/** Returns the `server.N=…` lines of a membership, in the order of the ids. `hosts` overrides the usual names. */
export const serverLinesOf = (
  membership: Membership,
  domain: string,
  hosts: readonly string[] = [],
): readonly string[] =>
  membersOf(membership)
    .toSorted((one, other) => one - other)
    .map((id) => {
      const role = membership.voters.includes(id) ? 'participant' : 'observer'
      return lineOf(memberAt(id, role, hosts[id - 1] ?? hostNameOf(id, domain)))
    })

/** The settings that the simulated host needs. */
const SIMULATED = {
  dataDir: HOME,
  // The simulated host has no TLS.
  plaintextBeyondLoopback: 'yes',
  // Four-letter words replace the admin server.
  'admin.enableServer': false,
  '4lw.commands.whitelist': 'srvr,conf',
  // The simulated disk copies a file on every write.
  preAllocSize: 8,
} as const

/** Returns the values that replace those of `base`. An empty value removes its key. */
const valuesOf = ({ settings }: Pick<HostSchedule, 'settings'>, base: object = {}): ReadonlyMap<string, string> => {
  const overrides = settings.flatMap((pairs) => pairs.split(' ')).map((pair) => pair.split('=', 2))
  const all = [...Object.entries({ ...base, ...SIMULATED }), ...overrides]
  return new Map(all.map(([key = '', value]) => [key, String(value)]))
}

const withoutEmpty = (values: ReadonlyMap<string, string>) => [...values].filter(([, value]) => value !== '')

/** Returns the values of a hand-written zoo.cfg by key, without the server lines. */
export const zooCfgOf = (schedule: Pick<HostSchedule, 'settings'>): Readonly<Record<string, string>> => {
  // Schedules that need no reconfiguration mostly turn it off.
  const base = { ...ensembleSettings(HOME, ADMIN_DIGEST, SESSION_SECRET), reconfigEnabled: true }
  return Object.fromEntries(withoutEmpty(valuesOf(schedule, base)))
}

const timeoutsFrom = (valueOf: (key: string) => string | undefined): Timeouts => ({
  tickTimeMs: Number(valueOf('tickTime')),
  initLimit: Number(valueOf('initLimit')),
  syncLimit: Number(valueOf('syncLimit')),
})

/** Returns the timeouts with which every server is installed. */
export const firstTimeoutsOf = (schedule: Pick<HostSchedule, 'settings'>): Timeouts => {
  const zooCfg = zooCfgOf(schedule)
  return timeoutsFrom((key) => zooCfg[key])
}

/** Returns all timeouts that a server can have in the run. */
export const allTimeoutsOf = (schedule: HostSchedule): readonly Timeouts[] => [
  firstTimeoutsOf(schedule),
  ...schedule.commands.flatMap((command) => (command.kind === 'setTimeouts' ? [command.timeouts] : [])),
]

const readZooCfg = ({ disk }: Machine): string => new TextDecoder().decode(disk.read(ZOO_CFG))

const lineWith = (key: string): RegExp => new RegExp(`^${key}=(\\d+)$`, 'm')

/** Returns the timeouts in a machine's zoo.cfg, or undefined if it lacks one. */
export const readTimeouts = (machine: Machine): Timeouts | undefined => {
  const text = readZooCfg(machine)
  const timeouts = timeoutsFrom((key) => lineWith(key).exec(text)?.[1])
  return Object.values(timeouts).some(Number.isNaN) ? undefined : timeouts
}

/** Replaces the timeouts in a machine's zoo.cfg. */
export const writeTimeouts = (machine: Machine, { tickTimeMs: tickTime, ...limits }: Timeouts): void => {
  const edited = Object.entries({ tickTime, ...limits }).reduce(
    (text, [key, value]) => text.replace(lineWith(key), `${key}=${value}`),
    readZooCfg(machine),
  )
  machine.disk.put(ZOO_CFG, new TextEncoder().encode(edited))
}

/** Returns each `minSessionTimeout` that a server can have in the run. By default, it depends on the server's tick. */
const minSessionTimeoutsMsOf = (schedule: HostSchedule): readonly number[] => {
  const { minSessionTimeout } = zooCfgOf(schedule)
  return allTimeoutsOf(schedule).map(({ tickTimeMs }) => Number(minSessionTimeout ?? 2 * tickTimeMs))
}

/** Returns the shortest session timeout that any server grants. */
export const minSessionTimeoutMsOf = (schedule: HostSchedule): number => Math.min(...minSessionTimeoutsMsOf(schedule))

/** Returns the session timeouts that the clients with locks ask for. */
export const lockTimeoutsMsOf = (schedule: HostSchedule): readonly number[] =>
  schedule.sessionTimeoutsMs ?? [minSessionTimeoutMsOf(schedule)]

/** Returns the longest session timeout that such a client can get. */
export const longestLockTimeoutMsOf = (schedule: HostSchedule): number =>
  Math.max(...minSessionTimeoutsMsOf(schedule), ...lockTimeoutsMsOf(schedule))

/** The content of a server's hand-written configuration files. */
export interface Installation extends Pick<HostSchedule, 'settings' | 'hasDynamicFile'> {
  readonly id: ServerId
  readonly ensembleId: string | undefined
  readonly domain: string
  readonly hosts: readonly string[]
  readonly membership: Membership
}

/** Creates a server's configuration and its empty dataDir. A joining server lists the members and itself. */
export const install = (machine: Machine, installation: Installation): Promise<void> => {
  const { domain, ensembleId, hasDynamicFile, hosts, id, membership } = installation
  const listed = membersOf(membership).includes(id) ? membership : { ...membership, voters: [...membership.voters, id] }
  const lines = `${serverLinesOf(listed, domain, hosts).join('\n')}\n`
  const ids = { serverId: id, ...(ensembleId !== undefined && { ensembleId }) }
  const values = renderProperties(Object.entries({ ...ids, ...zooCfgOf(installation) }))
  const dynamicFile = `${ZOO_CFG}.dynamic`
  return put(machine, {
    ...(hasDynamicFile && { [dynamicFile]: lines }),
    [ZOO_CFG]: values + (hasDynamicFile ? `dynamicConfigFile=${dynamicFile}\n` : lines),
  })
}

/** The keys of TLS and HTTP in a zoo.cfg from `zab init`. */
const UNSIMULATED = /^(?:ssl|secureClientPort|client\.certReload|X509|admin\.|metricsProvider\.)/

/** Installs a zoo.cfg from `zab init`, with the schedule's settings, and without the keys of TLS and HTTP. */
export const installGenerated = (machine: Machine, zooCfg: string, schedule: HostSchedule): Promise<void> => {
  const values = valuesOf(schedule)
  const kept = zooCfg.split('\n').filter((line) => !UNSIMULATED.test(line) && !values.has(line.split('=')[0] ?? ''))
  return put(machine, { [ZOO_CFG]: kept.join('\n') + renderProperties(withoutEmpty(values)) })
}

const put = async ({ disk }: Machine, files: Readonly<Record<string, string>>): Promise<void> => {
  for (const directory of [HOME, dirname(ZOO_CFG)]) await disk.makeDirectory(directory)
  for (const [path, text] of Object.entries(files)) disk.put(path, new TextEncoder().encode(text))
}

/** Returns the path of a data file in dataDir. */
export const dataFile = (name: string): string => `${HOME}/${VERSION_DIRECTORY}/${name}`

/** Returns whether the file is one of the server's data files, as opposed to its configuration. */
export const isDataFile = (path: string): boolean =>
  dirname(path).endsWith(`/${VERSION_DIRECTORY}`) && !isKeptFile(path)

/** The snapshots and logs on a machine, oldest first, and their total sizes. */
export interface HistoryFiles {
  readonly snapshots: readonly NamedFile[]
  readonly logs: readonly NamedFile[]
  readonly snapshotBytes: number
  readonly logBytes: number
}

export const historyFilesOf = ({ disk }: Machine): HistoryFiles => {
  const paths = disk.paths().filter(isDataFile)
  const sizeOf = (prefix: string): number =>
    paths.reduce((sum, path) => sum + (basename(path).startsWith(prefix) ? disk.read(path).length : 0), 0)
  const names = paths.map((path) => basename(path).replace(/\.gz$/, ''))
  const [snapshots, logs] = [filesOf('snapshot', names), filesOf('log', names)]
  return { snapshots, logs, snapshotBytes: sizeOf('snapshot.'), logBytes: sizeOf('log.') }
}

/** Returns whether a restore has set the file aside. */
export const isKeptFile = (path: string): boolean => path.includes('/before-restore')
