/** Parses the host lists of `zab init` and `zab member`, and assigns server ids and ports. */
import type { Either } from 'fp-ts/lib/Either.js'
import { left, right } from 'fp-ts/lib/Either.js'
import type { Configuration, Member, ServerId } from '../../core/configuration.js'
import { ZERO } from '../../core/zxid.js'
import { canonicalHost, isSameHost, isWildcardHost, withBrackets } from '../../addresses/host-port.js'
import { parseTypedAddress } from '../../addresses/typed-address.js'
import { parseIpAddress } from '../../addresses/ip.js'
import type { Layout } from './layout.js'

/** The id, role, host and ports of one server. */
export interface ServerSpec {
  readonly id: ServerId
  readonly role: Member['role']
  readonly host: string
  readonly client: number
  readonly quorum: number
  readonly election: number
  /** The admin server's port. Omitting it disables the admin server. */
  readonly admin?: number | undefined
  /** The metrics port. Omitting it disables the metrics endpoint. */
  readonly metrics?: number | undefined
}

const memberOf = ({ id, role, host, quorum, election }: ServerSpec): Member => ({
  id,
  role,
  host,
  quorumPort: quorum,
  electionPort: election,
})

/** Returns the initial configuration for these servers, with majority quorums. */
export const ensembleOf = (specs: readonly ServerSpec[]): Configuration => {
  const members = specs.map(memberOf)
  const voters = members.flatMap(({ role, id }) => (role === 'participant' ? [id] : []))
  return { version: ZERO, members, quorums: { kind: 'Majority', voters } }
}

/** Like `ensembleOf`, but with the client addresses, by which Curator and `zab status` find the members. */
export const advertisedEnsembleOf = (specs: readonly ServerSpec[]): Configuration => ({
  ...ensembleOf(specs),
  members: specs.map(advertisedMemberOf),
})

/** Returns the member with its client address. */
export const advertisedMemberOf = (spec: ServerSpec): Member => ({
  ...memberOf(spec),
  clientAddress: { host: spec.host, port: spec.client },
})

/** The ports of the first server on a host. Additional servers on that host use the next free ones. */
const FIRST_PORTS = { quorum: 2888, election: 3888, admin: 8080, metrics: 7000 } as const

export const TLS_CLIENT_PORT = 2281

/**
 * Parses comma-separated entries of the form `host[:clientPort[:quorumPort[:electionPort]]]`. Returns one server per
 * entry, or Left for an invalid host, an invalid port or a duplicate address.
 *
 * @param present existing servers. An entry with the address of one stands for that server, and no other takes its ports.
 * @param lastId the highest id ever used. Reusing a removed server's id could make its certificate valid again.
 */
export const parseServerSpecs = (
  voters: string,
  observers = '',
  firstClientPort = TLS_CLIENT_PORT,
  present: readonly ServerSpec[] = [],
  lastId = 0,
): Either<string, readonly ServerSpec[]> => {
  const specs: ServerSpec[] = []
  for (const [role, list] of [['participant', voters] as const, ['observer', observers] as const])
    for (const text of list === '' ? [] : list.split(',')) {
      // An unset shell variable must not make the ensemble smaller.
      if (text.trim() === '')
        return left(`"${list}" has an empty entry. Add the missing host, or remove the extra comma`)
      const parsed = parseHostEntry(text)
      if (parsed._tag === 'Left') return parsed
      const entry = parsed.right
      const client = entry.client ?? firstClientPort + specs.filter(({ host }) => isSameHost(host, entry.host)).length
      const known = [...present, ...specs]
      const id = known.reduce((last, spec) => Math.max(last, spec.id), lastId) + 1
      const existing = present.findLast((spec) => isAt(spec, { ...entry, client }))
      specs.push({ ...(existing ?? { id, ...withFreePorts({ ...entry, client }, known) }), role })
    }
  const problem = checkAddresses(specs)
  return problem === undefined ? right(specs) : left(problem)
}

/** One entry of a host list. A port is undefined unless the entry names it. */
export interface HostEntry {
  readonly host: string
  readonly client: number | undefined
  readonly quorum: number | undefined
  readonly election: number | undefined
}

/** The host that `zab member add` names. */
export type NewHost = HostEntry & { readonly client: number }

const PORT_ORDER = 'Unlike in a server line, the order is host:clientPort:quorumPort:electionPort'

/** Parses one entry of a host list. */
export const parseHostEntry = (text: string): Either<string, HostEntry> => {
  const parsed = parseTypedAddress(
    text,
    3,
    `a host such as one.example.org, host:2281 or host:2281:2888:3888. ${PORT_ORDER}`,
  )
  if (parsed._tag === 'Left') return parsed
  const { host, ports } = parsed.right
  if (isWildcardHost(host) || !isValidHost(host))
    return left(`"${text}" is not a valid server host. Use a DNS name or IP address, such as one.example.org`)
  const [client, quorum, election] = ports
  return right({ host, client, quorum, election })
}

const isAt = (spec: ServerSpec, entry: HostEntry): boolean =>
  isSameHost(spec.host, entry.host) &&
  (['client', 'quorum', 'election'] as const).every((port) => [undefined, spec[port]].includes(entry[port]))

/** Gives the entry the first ports that no known server on its host has, unless it names its own. */
export const withFreePorts = (entry: NewHost, known: readonly ServerSpec[]) => {
  const neighbours = known.filter(({ host }) => isSameHost(host, entry.host))
  const free = (kind: keyof typeof FIRST_PORTS, port: number = FIRST_PORTS[kind]): number =>
    neighbours.some((spec) => spec[kind] === port) ? free(kind, port + 1) : port
  const [quorum, election] = [entry.quorum ?? free('quorum'), entry.election ?? free('election')]
  return { ...entry, quorum, election, admin: free('admin'), metrics: free('metrics') }
}

/** Returns true for a DNS name, or an IP address without a zone. Both fit a certificate and are safe in a shell command. */
const isValidHost = (host: string): boolean => {
  if (parseIpAddress(host) !== undefined) return !host.includes('%')
  const labels = host.replace(/\.$/, '').split('.')
  return /[^\d.]/.test(host) && labels.every((label) => label.length <= MAX_LABEL_LENGTH && LABEL.test(label))
}

const MAX_LABEL_LENGTH = 63
const LABEL = /^[a-z\d](?:[a-z\d-]*[a-z\d])?$/i

/** Returns an error message if two servers have the same address. */
export const checkAddresses = (specs: readonly ServerSpec[]): string | undefined => {
  const addresses = specs.flatMap(({ host, client, quorum, election }) =>
    [client, quorum, election].map((port) => `${withBrackets(canonicalHost(host))}:${port}`),
  )
  const duplicate = addresses.find((address, index) => addresses.indexOf(address) !== index)
  return duplicate && `${duplicate} is used twice. ${PORT_ORDER}. Give each a different port, as in host:2282:2889:3889`
}

/** Returns an error message if two servers would use the same directories on one host. */
export const checkSharedHosts = (specs: readonly ServerSpec[], { isForSystemd }: Layout): string | undefined => {
  const second = specs.find(({ host }, index) => specs.slice(0, index).some((other) => isSameHost(other.host, host)))
  return isForSystemd && second !== undefined
    ? `${second.host} would have two servers, but the layout of --systemd allows one per host. Choose another host`
    : undefined
}
