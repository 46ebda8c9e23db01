/** Combines the zoo.cfg settings and the content of `myid` into one server's configuration. Performs no I/O. */
import type { Either } from 'fp-ts/lib/Either.js'
import { isRight, left, right } from 'fp-ts/lib/Either.js'
import type { Member, ServerId } from '../core/configuration.js'
import { isQuorum } from '../core/quorum.js'
import type { ConfigurationError, ConfigurationWarning } from '../text/configuration-error.js'
import type { Address } from '../addresses/host-port.js'
import { isLoopbackHost, isSameHost, isWildcardHost, showAddress } from '../addresses/host-port.js'
import { allAddressesOf, hasWildcardHost } from '../membership/server-line.js'
import type { Users } from '../service/sasl/server.js'
import { decodeMyId } from '../wire/number-file.js'
import type { KeyFiles, Owner, TlsSettings } from './tls-settings.js'
import { quote } from './codecs.js'
import { PLAINTEXT_KEY } from './keys.js'
import { listenHostsOf } from './listen-hosts.js'
import { whyPeersAreUnverified } from './open-peer-ports.js'
import type { AdminServerSettings, Settings } from './settings.js'
import { shellQuote } from './shell-quote.js'

/** The zoo.cfg settings, resolved for one server. */
export interface ResolvedSettings extends Settings {
  /** This server's id, which is always in `ensemble`. */
  readonly self: ServerId
  /** True if zoo.cfg sets `serverId`, and `myid` is missing or damaged. */
  readonly isMyIdMissing?: boolean
}

/** TLS settings with their keys and certificates loaded. */
export interface TlsWithKeys extends TlsSettings {
  readonly keys: KeyFiles
}

export interface StartConfiguration extends ResolvedSettings {
  readonly clientTls: TlsWithKeys | undefined
  readonly quorumTls: TlsWithKeys | undefined
  readonly adminServer: (AdminServerSettings & { readonly tls: TlsWithKeys | undefined }) | undefined
  /** The absolute path of zoo.cfg, whose server lines follow the committed members. */
  readonly zooCfgToRewrite?: string
  /** Whether zoo.cfg came from `zab init` when the server started. */
  readonly isGenerated?: boolean
  /** The servers whose lines a committed configuration has deleted. */
  readonly removedMembers?: readonly Member[]
  /** The SASL users. Absent if SASL is disabled. */
  readonly saslUsers?: Users
}

/** The `myid` file. `text` is undefined if the file does not exist. */
export interface MyId {
  readonly path: string
  readonly text: string | undefined
}

/** The id of a standalone server that has no `myid` file and no server line. */
const STANDALONE_ID: ServerId = 1

/**
 * Returns the settings with this server's id and client address. Returns an error if the id is unknown or ambiguous,
 * the client addresses conflict, a wildcard host would be committed, or a port violates `plaintextBeyondLoopback`.
 */
export const resolveSettings = (
  settings: Settings,
  file: string,
  myId: MyId,
): Either<readonly ConfigurationError[], ResolvedSettings> => {
  const { serverId } = settings
  const self = serverId === undefined ? readSelf(settings, myId) : checkMyId(serverId, file, myId)
  if (self._tag === 'Left') return left([self.left])
  const id = self.right
  const ensemble = isAmongServers(settings, id) ? settings.ensemble : ensembleOfOne(settings, id)
  const member = ensemble.members.find((one) => one.id === id)
  if (member === undefined) return left([unlistedIdError(id, settings, file, myId)])
  // A line that names the TLS port only advertises it, and must not open a plaintext port.
  const fromLine = member.clientAddress?.port === settings.secureClientAddress?.port ? undefined : member.clientAddress
  const conflict = clientConflict(settings, fromLine, id, file) ?? wildcardConflict(settings, id, file)
  if (conflict !== undefined) return left([conflict])
  const clientAddress = fromLine ?? settings.clientAddress
  const isMyIdMissing = serverId !== undefined && idIn(myId) === undefined
  const configuration = { ...settings, ensemble, self: id, isMyIdMissing, clientAddress }
  const open = forbiddenPorts(configuration)
  return open.length === 0 ? right(configuration) : left([plaintextError(open, file)])
}

/** Returns the error for an id that has no server line. The error points to the source of the id. */
const unlistedIdError = (id: ServerId, settings: Settings, file: string, myId: MyId): ConfigurationError => {
  const source =
    settings.serverId === undefined ? { file: myId.path, line: 1, key: 'myid' } : { file, line: 0, key: 'serverId' }
  const listed = settings.ensemble.members.map((member) => member.id).join(', ')
  return {
    kind: 'Conflict',
    ...source,
    reason: `${file} has no server.${id} line`,
    remedy: `set ${source.key} to one of ${listed}, or add the missing line`,
  }
}

/** Returns whom this server's certificates must name, or undefined if it has no peers. */
export const ownerOf = ({ ensemble, self, standalone }: ResolvedSettings): Owner | undefined => {
  const addresses = ensemble.members.filter(({ id }) => id === self).flatMap(allAddressesOf)
  const hosts = addresses.map(({ host }) => host).filter((host) => !isWildcardHost(host))
  return standalone ? undefined : { id: self, hosts }
}

/** Returns warnings about an ignored server line, a missing client port, plaintext ports and unverified peers. */
export const warningsOf = (
  settings: Settings,
  file: string,
  myId: MyId,
  resolved: ResolvedSettings,
): readonly ConfigurationWarning[] => {
  const { clientAddress, secureClientAddress, self, serverId } = resolved
  const warnings: ConfigurationWarning[] = []
  const warn = (key: string, reason: string): void => void warnings.push({ file, line: 0, key, reason })
  // In the first two cases, Apache ZooKeeper also starts.
  const [only] = settings.ensemble.members
  if (settings.standalone && only !== undefined && only.id !== self)
    warn(
      `server.${only.id}`,
      `no effect: ${serverId === undefined ? myId.path : 'serverId'} sets the server id to ${self}`,
    )
  if (clientAddress === undefined && secureClientAddress === undefined)
    warn(
      'clientPort',
      `clients cannot connect, because neither this key nor server.${self} sets a client port; ` +
        'add a line such as clientPort=2181',
    )
  const open = plaintextPorts(resolved).join(', ')
  if (open !== '')
    warn(
      PLAINTEXT_KEY,
      `plaintext traffic for ${open} can be read and modified in transit; see docs/configuration.md to enable TLS`,
    )
  const [weakKey] = whyPeersAreUnverified(resolved) ?? []
  const isLocal = peerListenAddresses(resolved).every(({ host }) => isLoopbackHost(host))
  // With any other value, such ports prevent the start.
  if (weakKey !== undefined && !isLocal && resolved.plaintextBeyondLoopback === 'yes')
    warn(
      weakKey,
      'a host that reaches the quorum and election ports can impersonate a member and destroy acknowledged writes; ' +
        'use a firewall, or require mutual TLS (sslQuorum=true, portUnification=false, ssl.quorum.clientAuth=need), see SECURITY.md',
    )
  return warnings
}

/**
 * Returns whether the server lines in zoo.cfg apply to this server. A standalone server may have any id, and ignores a
 * server line with a different id.
 */
const isAmongServers = ({ ensemble: { members }, standalone }: Settings, id: ServerId): boolean =>
  standalone ? members.some((member) => member.id === id) : members.length > 0

/** Returns this server's id from `myid`. Without that file, a standalone server uses its server line's id, or 1. */
const readSelf = (settings: Settings, { path, text }: MyId): Either<ConfigurationError, ServerId> => {
  const standaloneId = settings.standalone ? (settings.ensemble.members[0]?.id ?? STANDALONE_ID) : undefined
  const command = `echo 1 > ${shellQuote(path)}`
  const remedy = `set this server's id in zoo.cfg, as in serverId=1, or write it to the file: ${command}`
  if (text === undefined)
    return standaloneId === undefined
      ? left({
          kind: 'Missing',
          file: path,
          line: 0,
          key: 'myid',
          reason: 'an ensemble member needs an id',
          remedy,
        })
      : right(standaloneId)
  const id = decodeMyId(text)
  if (isRight(id)) return id
  const reason = `${quote((text.split('\n', 1)[0] ?? '').trim())} is not a valid server id`
  return left({ kind: 'Invalid', file: path, line: 1, key: 'myid', reason, remedy })
}

/** Returns the id in `myid`, or undefined if that file is missing or damaged. */
const idIn = ({ text = '' }: MyId): ServerId | undefined => {
  const id = decodeMyId(text)
  return isRight(id) ? id.right : undefined
}

/** Returns `serverId`, or an error if `myid` shows that the data belongs to another server. */
const checkMyId = (serverId: ServerId, file: string, myId: MyId): Either<ConfigurationError, ServerId> => {
  const owner = idIn(myId)
  if (owner === undefined || owner === serverId) return right(serverId)
  return left({
    kind: 'Conflict',
    file: myId.path,
    line: 1,
    key: 'myid',
    reason: `this directory belongs to server ${owner}, but ${file} sets serverId=${serverId}`,
    remedy: `check the id, and that the volume with which server ${serverId} last served is mounted. If it is, follow docs/troubleshooting.md#lost-disk`,
  })
}

/** Returns the membership of a standalone server. Its quorum and election ports are never used. */
const ensembleOfOne = (settings: Settings, id: ServerId): Settings['ensemble'] => ({
  version: settings.ensemble.version,
  members: [{ id, role: 'participant', host: '127.0.0.1', quorumPort: 0, electionPort: 0 }],
  quorums: { kind: 'Majority', voters: [id] },
})

/** Returns an error if `clientPort` contradicts the server line. A wildcard `clientPortAddress` matches any host. */
const clientConflict = (
  { clientAddress: fromKey }: Settings,
  fromLine: Address | undefined,
  id: ServerId,
  file: string,
): ConfigurationError | undefined =>
  fromKey === undefined ||
  fromLine === undefined ||
  (fromKey.port === fromLine.port && (isSameHost(fromKey.host, fromLine.host) || isWildcardHost(fromKey.host)))
    ? undefined
    : {
        kind: 'Conflict',
        file,
        line: 0,
        key: 'clientPort',
        reason: `${showAddress(fromKey)} conflicts with ${showAddress(fromLine)} in server.${id}`,
        remedy: 'remove clientPort, or use the same address in both lines',
      }

/**
 * Returns an error if this server, as the first leader, would commit a wildcard host to its peers (RECFG-9). Its own
 * line may have one if it needs a vote, because that vote carries its real address.
 */
export const wildcardConflict = (settings: Settings, self: ServerId, file: string): ConfigurationError | undefined => {
  const { members, quorums } = settings.ensemble
  if (!settings.reconfigEnabled || settings.standalone || members.length === 1) return undefined
  const needsVote = !isQuorum(quorums, (id) => id === self)
  const member = members.find((each) => hasWildcardHost(each) && !(each.id === self && needsVote))
  return (
    member && {
      kind: 'Conflict',
      file,
      line: 0,
      key: `server.${member.id}`,
      reason: 'reconfigEnabled=true would commit this wildcard host, which peers cannot dial',
      remedy: "write that server's host name instead. To listen on all addresses, set quorumListenOnAllIPs=true",
    }
  )
}

/** Returns the exposed plaintext ports grouped by purpose, such as `clients (0.0.0.0:2181)`. */
export const plaintextPorts = (configuration: ResolvedSettings): readonly string[] =>
  Object.entries({
    clients: [configuration.clientAddress],
    'other servers':
      configuration.serversSpeakTls && !configuration.serversMaySpeakEither ? [] : peerListenAddresses(configuration),
    'the admin server':
      configuration.adminServer?.maySpeakPlaintext === true ? [configuration.adminServer.address] : [],
    metrics: [configuration.metricsAddress],
  }).flatMap(([purpose, addresses]) => {
    const open = addresses.flatMap((address) =>
      address === undefined || isLoopbackHost(address.host) ? [] : showAddress(address),
    )
    return open.length === 0 ? [] : `${purpose} (${open.join(', ')})`
  })

/**
 * Returns the plaintext ports that `no` and `metrics` forbid. The default depends on the bound addresses, so only a
 * starting server applies it, with `openPortsRefusal`.
 */
const forbiddenPorts = (configuration: ResolvedSettings): readonly string[] => {
  const allowed = configuration.plaintextBeyondLoopback
  if (allowed === 'yes' || allowed === 'clients') return []
  return plaintextPorts(allowed === 'metrics' ? { ...configuration, metricsAddress: undefined } : configuration)
}

/** Returns the addresses of the quorum port and the election port for each host. A standalone server has neither. */
export const peerListenAddresses = (settings: ResolvedSettings): readonly Address[] => {
  const own = settings.ensemble.members.find(({ id }) => id === settings.self)
  if (settings.standalone || own === undefined) return []
  // A server with several hosts uses the same ports for all of them.
  return listenHostsOf(settings).flatMap((host) => [own.quorumPort, own.electionPort].map((port) => ({ host, port })))
}

/** Returns the error for ports that violate `plaintextBeyondLoopback`. */
const plaintextError = (open: readonly string[], file: string): ConfigurationError => ({
  kind: 'Conflict',
  file,
  line: 0,
  key: PLAINTEXT_KEY,
  reason: `plaintext is not allowed for ${open.join(', ')}`,
  remedy: `enable TLS, listen on 127.0.0.1, or set ${PLAINTEXT_KEY} to metrics, clients (all but the peers' ports) or yes (all ports)`,
})
