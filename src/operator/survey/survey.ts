/** Finds the members of an ensemble from any of its addresses, and asks each one about itself. */
import { type Either, getOrElse, isLeft, isRight } from 'fp-ts/lib/Either.js'
import { NOT_SERVING } from '../../admin/commands.js'
import { type Load, type Report, REPORT_WORD, reportCodec } from '../../admin/report.js'
import { REVOKED_KEY } from '../../configuration/revocations.js'
import { type SharedSettings, sharedSettingsOf } from '../../configuration/shared-settings.js'
import { type Configuration, type Member, type ServerId, staticConfiguration } from '../../core/configuration.js'
import { type Address, isLoopbackHost, isWildcardHost, showAddress } from '../../addresses/host-port.js'
import { configurationFrom } from '../../membership/configuration-text.js'
import { NODE_BYTES } from '../../service/footprint.js'
import { costOf } from '../../service/watch.js'
import { CLOSED_WITHOUT_RESPONSE } from '../../client/shell/four-letter.js'
import { readJson } from '../../text/json.js'

/** Why an address has given no response. `Untrusted` means that this command has refused the server's certificate. */
export type Silence = 'Down' | 'Expired' | 'Untrusted' | 'Closed'

/** What a server has said about itself. A field is absent if it is unknown. */
export interface ServerInfo {
  /** The mode in `srvr`, or `not serving`. Absent if no server has responded. */
  readonly role?: string
  /** Why the server is not ready, or why there is no response. */
  readonly problem?: string | undefined
  readonly silence?: Silence
  readonly version?: string | undefined
  readonly zxid?: string | undefined
  readonly id?: ServerId
  /** The committed configuration, and then any pending one. */
  readonly configurations?: readonly Configuration[]
  readonly load?: Load | undefined
  readonly settings?: SharedSettings | undefined
  /** Apache ZooKeeper sends no report. */
  readonly report?: Report
}

/** The result for one address. */
export interface SurveyResult extends ServerInfo {
  readonly address: Address
  /** Whether the operator has named the address. */
  readonly isGiven: boolean
  /** The members that have not responded, and that other servers place at this address. */
  readonly expectedIds: readonly ServerId[]
}

/** The ways to ask a server. */
export interface Access {
  /** Sends a four-letter word. The result is Left after a connection error. */
  readonly send: (address: Address, word: string) => Promise<Either<string, string>>
  /** Opens a session, and returns the server's id and the content of /zookeeper/config. */
  readonly readMembership: (address: Address) => Promise<Membership | undefined>
}

export interface Membership {
  readonly id: ServerId
  readonly text: string
}

/** A server may list members that the earlier ones omit, so the search repeats. This bounds it. */
const MAX_ROUNDS = 5

/** Asks the given addresses, and then those of all members that have not responded. Asks each address once. */
export const survey = async (given: readonly Address[], access: Access): Promise<readonly SurveyResult[]> => {
  let asked: readonly Omit<SurveyResult, 'expectedIds'>[] = []
  let leads: readonly { readonly id: ServerId; readonly addresses: readonly Address[] }[] = []
  const isNew = (address: Address): boolean => !asked.some((each) => isSame(each.address, address))
  for (let round = 0, next = given; round < MAX_ROUNDS && next.length > 0; round += 1) {
    const distinct = new Map(next.map((address) => [showAddress(address), address]))
    const askAt = async (address: Address) => ({ ...(await ask(address, access)), address, isGiven: round === 0 })
    asked = asked.concat(await Promise.all(Array.from(distinct.values(), askAt)))
    leads = asked.flatMap(({ address, configurations = [] }) =>
      configurations
        .flatMap(({ members }) => members)
        .filter((member) => !asked.some(({ id }) => id === member.id))
        .map((member) => ({ id: member.id, addresses: clientAddressesOf(member, address.port) })),
    )
    next = leads.flatMap(({ addresses }) => addresses.find(isNew) ?? [])
  }
  return asked.map((each) => ({
    ...each,
    expectedIds: leads
      .filter(({ addresses }) => addresses.some((one) => isSame(one, each.address)))
      .map(({ id }) => id),
  }))
}

const isSame = (one: Address, other: Address): boolean => showAddress(one) === showAddress(other)

/**
 * Returns where to look for a member, in order. A server line names at most one of the plaintext and TLS ports.
 * @param port the port at which another member has responded
 */
const clientAddressesOf = ({ clientAddress, host }: Member, port: number): readonly Address[] => {
  const listed = clientAddress ?? { host, port }
  const isLocal = isWildcardHost(listed.host) || (isLoopbackHost(listed.host) && !isLoopbackHost(host))
  const first = { host: isLocal ? host : listed.host, port: listed.port }
  if (isWildcardHost(first.host)) return []
  return [first, { host: first.host, port }]
}

/** Returns whether a server has stated that it runs this implementation. */
export const isZab = ({ version }: ServerInfo): boolean => version?.includes('-zab') === true

/** Collects what a server says about itself. `srvr` comes first, because Apache ZooKeeper logs unknown words. */
const ask = async (address: Address, access: Access): Promise<ServerInfo> => {
  const summary = readSummary(await access.send(address, 'srvr'))
  if (summary.role === undefined) return summary
  const send = async (word: string): Promise<string> => getOrElse(() => '')(await access.send(address, word))
  if (summary.version === undefined || isZab(summary)) {
    const report = readJson(reportCodec, await send(REPORT_WORD))
    if (isRight(report))
      return {
        ...report.right,
        ...identify(summary, report.right.id, report.right.configurations),
        settings: report.right.settings ?? settingsIn(await send('conf')),
        report: report.right,
      }
  }
  if (summary.version === undefined) return summary
  if (summary.role === 'standalone') return { ...summary, ...identify(summary, 1, []) }
  const conf = await send('conf')
  const membership = membershipIn(conf) ?? (await access.readMembership(address))
  const identity = membership && identify(summary, membership.id, [membership.text])
  return { ...summary, ...identity, settings: settingsIn(conf), load: loadIn(await send('mntr')) }
}

const identify = ({ role }: ServerInfo, id: ServerId, texts: readonly string[]) => ({
  id,
  configurations:
    role === 'standalone' ? [staticConfiguration([id])] : texts.flatMap((text) => configurationFrom(text) ?? []),
})

/** Interprets the response to `srvr`, or a connection error (Left). */
export const readSummary = (response: Either<string, string>): ServerInfo => {
  if (isLeft(response)) return { problem: `no response: ${response.left}`, silence: silenceOf(response.left) }
  const text = response.right
  if (text === '')
    return {
      problem: `${CLOSED_WITHOUT_RESPONSE}. Otherwise, check that this is the client port and not the admin port`,
      silence: 'Closed',
    }
  const problem = valueIn(text, 'Reason: ')
  if (text.startsWith(NOT_SERVING)) return { role: 'not serving', problem: problem ?? 'the server has no leader' }
  const role = valueIn(text, 'Mode: ')
  if (role === undefined) return { problem: 'not a ZooKeeper response. Remedy: check that this is the client port' }
  return {
    role,
    problem: role === 'read-only' ? 'the server has no quorum' : problem,
    version: valueIn(text, 'Zookeeper version: '),
    zxid: valueIn(text, 'Zxid: '),
  }
}

/** Classifies the message of a connection error, which comes from Node or OpenSSL. */
const silenceOf = (error: string): Silence => {
  if (/certificate (has )?expired/.test(error)) return 'Expired'
  if (/ECONNRESET|EPIPE|\balert\b|before secure TLS/.test(error)) return 'Closed'
  return /\bcertificate\b/.test(error) ? 'Untrusted' : 'Down'
}

/** Returns the rest of the first line that starts with `prefix`. */
const valueIn = (text: string, prefix: string): string | undefined =>
  text
    .split('\n')
    .find((line) => line.startsWith(prefix))
    ?.slice(prefix.length)

/**
 * Returns the settings of Apache ZooKeeper or release 0.2.0, neither of which enforces a revocation. `conf` has only the
 * timeouts and one limit, and only if its word is enabled.
 */
const settingsIn = (conf: string): SharedSettings => ({
  ...sharedSettingsOf((key) => valueIn(conf, `${key}=`)),
  [REVOKED_KEY]: '',
})

const membershipIn = (conf: string): Membership | undefined => {
  const id = Number(valueIn(conf, 'serverId='))
  const [, text] = conf.split('membership: \n')
  return Number.isInteger(id) && text !== undefined ? { id, text } : undefined
}

/** Estimates what the load of an Apache ZooKeeper server would be on this implementation. */
const loadIn = (mntr: string): Load | undefined => {
  const figure = (name: string): number => Number(valueIn(mntr, `zk_${name}\t`))
  const load = {
    treeBytes: figure('approximate_data_size') + NODE_BYTES * figure('znode_count'),
    watchBytes: costOf({ size: figure('watch_count'), pathLength: 0 }),
    // The connection that sent the word is no client.
    connections: figure('num_alive_connections') - 1,
  }
  return Object.values(load).every(Number.isFinite) ? load : undefined
}
