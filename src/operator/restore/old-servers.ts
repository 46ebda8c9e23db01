/**
 * Finds the servers that must not run during a restore. A running old ensemble would keep acknowledging writes, which
 * the restored one lacks. A running new one may rely on writes that the restored server had.
 */
import type { Configuration, Member, ServerId } from '../../core/configuration.js'
import type { Network } from '../../host/host.js'
import { codeOf } from '../../host/runtime/problem.js'
import { isWildcardHost, showAddress } from '../../addresses/host-port.js'
import { addressesOf } from '../../membership/server-line.js'
import type { Address } from '../../transport/address.js'
import type { OldData } from './old-data.js'

/**
 * Returns the voters in the local data and in the backup. A clone omits the backup's voters, which may keep running,
 * unless it takes the address of one of the backup's members.
 */
export const oldVotersOf = (
  local: readonly OldData[],
  source: Configuration | undefined,
  isClone: boolean,
): readonly Member[] => {
  const isSeparate = isClone && !source?.members.some((old) => !isWildcardHost(old.host) && isListed(local, old))
  const voters = [...local.map(({ members }) => members), isSeparate ? undefined : source]
    .flatMap((configuration) => configuration?.members ?? [])
    .filter(({ role }) => role === 'participant')
  return [...new Map(voters.map((voter) => [`${voter.id} ${voter.host} ${voter.electionPort}`, voter])).values()]
}

/** Returns the members of the new ensemble, once per local zoo.cfg. */
export const newMembersOf = (local: readonly OldData[]): readonly Member[] =>
  local.flatMap(({ server }) => server.ensemble.members)

/** Returns whether the new ensemble has the old member's address. A line with a wildcard host is compared by its id. */
const isListed = (local: readonly OldData[], old: Member): boolean =>
  newMembersOf(local).some(({ electionPort, host, id }) =>
    isWildcardHost(old.host) ? id === old.id : host === old.host && electionPort === old.electionPort,
  )

/** True if no restore replaces the data of this old voter. */
export const isLeftOut = (local: readonly OldData[], old: Member): boolean =>
  !isListed(local, old) && local.every(({ identity }) => identity.server !== old.id)

/**
 * Describes the first old or new server that seems to run, if any.
 *
 * A server waits for the first byte of a connection, also with TLS, while it loads and while it is paused. A proxy
 * without a server closes the connection at once. However, so does a client port at its connection limit, so a closed
 * client connection counts as stopped only with other evidence of a proxy.
 */
export const findRunning = async (
  network: Pick<Network, 'dial'>,
  local: readonly OldData[],
  oldVoters: readonly Member[],
): Promise<string | undefined> => {
  const outcomes = new Map<string, PortState>()
  const outcomeAt = async (address: Address): Promise<PortState> => {
    const outcome = outcomes.get(showAddress(address)) ?? (await probe(network, address))
    outcomes.set(showAddress(address), outcome)
    return outcome
  }
  for (const { address, election, id } of portsOf(local, oldVoters)) {
    const outcome = await outcomeAt(address)
    const isProxied = election !== undefined && (await outcomeAt(election)) === 'Closed'
    if (outcome === 'Open' || (outcome === 'Closed' && !isProxied))
      return `server ${id} responds at ${showAddress(address)}`
  }
  return undefined
}

interface Port {
  readonly id: ServerId
  readonly address: Address
  /** The election port that shows whether this host is a proxy. Absent for an address that a local server binds. */
  readonly election?: Address
}

/** Returns every port at which an old or new server could be listening. */
const portsOf = (local: readonly OldData[], oldVoters: readonly Member[]): readonly Port[] => {
  const electionPorts = [...newMembersOf(local), ...oldVoters].flatMap((member) =>
    addressesOf(member, 'electionPort').map((address) => ({ id: member.id, address, election: address })),
  )
  // A standalone Apache ZooKeeper server has neither an election port nor a lock.
  const clientPorts = local.flatMap(({ server: { clientAddress, secureClientAddress, self } }) =>
    [clientAddress, secureClientAddress].flatMap((address) => (address === undefined ? [] : { id: self, address })),
  )
  // An old voter may have been restored as a standalone server.
  const oldClientPorts = oldVoters.flatMap(({ clientAddress, electionPort, host, id }) =>
    clientAddress === undefined
      ? []
      : { id, address: { host, port: clientAddress.port }, election: { host, port: electionPort } },
  )
  return [...electionPorts, ...clientPorts, ...oldClientPorts]
}

/** `Closed` means that the other end accepted the connection, and ended it at once without sending anything. */
type PortState = 'Unreachable' | 'Closed' | 'Open'

/** A server that does not accept a connection within this time counts as stopped. It allows for one lost packet. */
const CONNECT_TIMEOUT_MS = 2500
/** A connection that lasts this long is open. This is far below the time for which a server waits for a handshake. */
const OPEN_AFTER_MS = 500

/** Tests whether a connection lasts. It sends nothing, because a server may close it after the first byte. */
const probe = (network: Pick<Network, 'dial'>, address: Address): Promise<PortState> =>
  new Promise((resolve) => {
    if (address.port === 0) return resolve('Unreachable')
    const socket = network.dial(address)
    const end = (outcome: PortState): void => {
      clearTimeout(timer)
      socket.destroy()
      resolve(outcome)
    }
    let timer = setTimeout(() => end('Unreachable'), CONNECT_TIMEOUT_MS)
    socket.on('connect', () => {
      clearTimeout(timer)
      timer = setTimeout(() => end('Open'), OPEN_AFTER_MS)
    })
    socket.on('data', () => end('Open')).on('end', () => end('Closed'))
    socket.on('error', (error) => end(isReset(error) ? 'Closed' : 'Unreachable'))
  })

/** An early reset fails the attempt to connect. A name with several addresses has one error for each. */
const isReset = (error: unknown): boolean =>
  error instanceof AggregateError ? error.errors.some(isReset) : ['ECONNRESET', 'EPIPE'].includes(codeOf(error))
