/** Parses the host lists of `zab init` and assigns server ids and ports. */
import type { Either } from 'fp-ts/lib/Either.js'
import { left, right } from 'fp-ts/lib/Either.js'
import {
  canonicalHost,
  isWildcardHost,
  parsePort,
  splitHost,
  withBrackets,
} from '../../src/service/configuration/host.js'
import { parseIpAddress } from '../../src/service/access/address.js'
import type { ServerSpec } from '../../oracle/runners/launcher/plan.js'

/** The ports of the first server on a host. Additional servers on that host use consecutive ports. */
const FIRST_PORTS = { quorum: 2888, election: 3888, admin: 8080, metrics: 7000 } as const

/**
 * Parses comma-separated entries of the form `host[:clientPort[:quorumPort[:electionPort]]]`. Returns the new servers,
 * or Left for an invalid host, an invalid port or a duplicate address.
 *
 * @param present existing servers, whose ids and ports are already taken
 * @param lastId the highest id ever used. Reusing a removed server's id could make its certificate valid again.
 */
export const parseServerSpecs = (
  voters: string,
  observers = '',
  firstClientPort = 2281,
  present: readonly ServerSpec[] = [],
  lastId = 0,
): Either<string, readonly ServerSpec[]> => {
  const specs = [...present]
  for (const [role, list] of [['participant', voters] as const, ['observer', observers] as const])
    for (const text of list === '' ? [] : list.split(',')) {
      const serversOnHost = specs.filter(
        ({ host }) => canonicalHost(host) === canonicalHost(splitHost(text)?.host ?? ''),
      ).length
      const id = specs.reduce((last, spec) => Math.max(last, spec.id), lastId) + 1
      const parsed = parseServerSpec(text, { id, role }, serversOnHost, firstClientPort + serversOnHost)
      if (parsed._tag === 'Left') return parsed
      specs.push(parsed.right)
    }
  const duplicate = sharedPort(specs)
  return duplicate === undefined
    ? right(specs.slice(present.length))
    : left(`${duplicate} is used twice. Give one server different ports, as in host:2282:2889:3889`)
}

/**
 * Parses one entry of a host list.
 *
 * @param serversOnHost the number of servers already on the same host
 * @param clientPort the default client port
 */
const parseServerSpec = (
  text: string,
  server: Pick<ServerSpec, 'id' | 'role'>,
  serversOnHost: number,
  clientPort: number,
): Either<string, ServerSpec> => {
  const split = splitHost(text)
  if (split === undefined || isWildcardHost(split.host) || !isValidHost(text, split.host))
    return left(`"${text}" is not a valid server host. Use a DNS name or IP address, such as one.example.org`)
  const ports = split.rest.map(parsePort)
  if (ports.length > 3 || ports.includes(undefined))
    return left(`"${text}" has invalid ports. Use host, host:2281 or host:2281:2888:3888`)
  const [client, quorum, election] = ports
  return right({
    ...server,
    host: split.host,
    client: client ?? clientPort,
    quorum: quorum ?? FIRST_PORTS.quorum + serversOnHost,
    election: election ?? FIRST_PORTS.election + serversOnHost,
    admin: FIRST_PORTS.admin + serversOnHost,
    metrics: FIRST_PORTS.metrics + serversOnHost,
  })
}

/** Returns true for an IP address or a DNS name. Both are valid in a certificate and safe in a shell command. */
const isValidHost = (text: string, host: string): boolean =>
  text.trim() !== '' &&
  (parseIpAddress(host) !== undefined ||
    (/[^\d.]/.test(host) && host.split('.').every((label) => label.length <= MAX_LABEL_LENGTH && LABEL.test(label))))

const MAX_LABEL_LENGTH = 63
const LABEL = /^[a-z\d](?:[a-z\d-]*[a-z\d])?$/i

/** Returns the first address that is assigned twice, if any. */
const sharedPort = (specs: readonly ServerSpec[]): string | undefined => {
  const addresses = specs.flatMap(({ host, client, quorum, election }) =>
    [client, quorum, election].map((port) => `${withBrackets(canonicalHost(host))}:${port}`),
  )
  return addresses.find((address, index) => addresses.indexOf(address) !== index)
}
