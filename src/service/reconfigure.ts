/**
 * Converts a reconfig request into the transaction that writes /zookeeper/config (RECFG-1, RECFG-2). The checks run in
 * ZooKeeper's order, so clients get the same errors.
 */
import * as E from 'fp-ts/lib/Either.js'
import * as Zxids from '../core/zxid.js'
import { votersOf } from '../core/quorum.js'
import { permission } from './acl.js'
import { isAllowed } from './access/authorization.js'
import { decodeConfiguration, encodeConfiguration } from './configuration-node.js'
import { canonicalHost } from '../addresses/host-port.js'
import {
  allAddressesOf,
  hasSameAddresses,
  hasWildcardHost,
  parseId,
  parseMemberLine,
} from '../membership/server-line.js'
import {
  MAX_MEMBERS,
  MAX_PROPOSED_TEXT_BYTES,
  parseConfigurationText,
  renderConfigurationText,
} from '../membership/configuration-text.js'
import { errorCode } from './error.js'
import { CONFIGURATION_PATH } from './path.js'
import { sessionError } from './session.js'
import { find } from './tree.js'
import type { SessionValidity } from './session.js'
import type { Either } from 'fp-ts/lib/Either.js'
import type { Configuration, Member } from '../core/configuration.js'
import type { Zxid } from '../core/zxid.js'
import type { Id } from './acl.js'
import type { Database } from './database.js'
import type { ErrorCode } from './error.js'
import type { ReconfigRequest } from './request.js'
import type { SimpleRecord } from './transaction.js'

/** The leader's view of the ensemble. */
export interface EnsembleView {
  /** The committed configuration, which the request modifies. */
  readonly committed: Configuration
  /** Whether an earlier reconfig is in progress (RECFG-1). */
  readonly isPending: boolean
  /** Returns the error if the change is unsafe (RECFG-1), or if its voters are not in sync (RECFG-2). */
  readonly check: (proposed: Configuration) => ErrorCode | undefined
}

export interface ReconfigurationContext {
  /** The zxid of the transaction, which is also the version of the new configuration. */
  readonly zxid: Zxid
  readonly ids: readonly Id[]
  readonly session: SessionValidity
  /** Absent if reconfiguration is disabled. */
  readonly ensemble?: EnsembleView
}

type ReconfigRecord = Extract<SimpleRecord, { readonly type: 'setData' | 'reconfig' }>

/** ZooKeeper always sets the znode's version to −1. The configuration version is part of the text. */
const NODE_VERSION = -1

/** Validates a reconfig request. Returns its transaction record or the first error. */
export const reconfiguration = (
  database: Database,
  { ensemble, ids, session, zxid }: ReconfigurationContext,
  request: ReconfigRequest,
): Either<ErrorCode, ReconfigRecord> => {
  // RECONFIGDISABLED takes precedence over session errors.
  if (ensemble === undefined) return E.left(errorCode.RECONFIGDISABLED)
  const problem = sessionError(session)
  if (problem !== undefined) return E.left(problem)
  // Only one reconfiguration may be in progress (RECFG-1).
  const { committed, check, isPending } = ensemble
  if (isPending) return E.left(errorCode.RECONFIGINPROGRESS)
  // Reject a request that is based on a stale configuration. Version −1, the value of UNTRUSTED, skips this check.
  const { fromConfig } = request
  if (!Zxids.equals(fromConfig, Zxids.UNTRUSTED) && !Zxids.equals(fromConfig, committed.version))
    return E.left(errorCode.BADVERSION)
  const proposed = proposedConfiguration(committed, request, zxid)
  if (E.isLeft(proposed)) return proposed
  const refusal = check(proposed.right)
  if (refusal !== undefined) return E.left(refusal)
  // ZooKeeper checks the permission last.
  const node = find(database.tree, CONFIGURATION_PATH)
  if (node === undefined) return E.left(errorCode.NONODE)
  if (!isAllowed(node.acl, permission.WRITE, ids)) return E.left(errorCode.NOAUTH)
  return E.right(reconfigRecordOf(proposed.right))
}

/** Returns the record that writes the configuration to /zookeeper/config. */
export const reconfigRecordOf = (configuration: Configuration): ReconfigRecord => ({
  type: 'reconfig',
  path: CONFIGURATION_PATH,
  data: encodeConfiguration(configuration),
  version: NODE_VERSION,
})

/** Returns the configuration that results from the request, with version `zxid`. Fails with BADARGUMENTS. */
export const proposedConfiguration = (
  committed: Configuration,
  { joining, leaving, newMembers }: ReconfigRequest,
  zxid: Zxid,
): Either<ErrorCode, Configuration> => {
  // ZooKeeper ignores `joining` and `leaving` if `newMembers` is set. This implementation rejects the combination.
  const isBoth = newMembers !== null && itemsOf(joining).length + itemsOf(leaving).length > 0
  const wanted = newMembers === null ? applyIncremental(committed, joining, leaving) : parseNewMembers(newMembers)
  if (isBoth || wanted === undefined) return E.left(errorCode.BADARGUMENTS)
  const proposed: Configuration = { ...wanted, version: zxid }
  return isValidConfiguration(proposed) && isMultiAddressCompatible(committed, proposed)
    ? E.right(proposed)
    : E.left(errorCode.BADARGUMENTS)
}

/** Splits a comma-separated list and trims the items. Skips empty items, as ZooKeeper does. */
const itemsOf = (list: string | null): readonly string[] =>
  (list ?? '')
    .split(',')
    .map((item) => item.trim())
    .filter((item) => item !== '')

/**
 * Applies an incremental reconfig, which requires majority quorums. Removals come first, so a server in both lists
 * remains a member with its new definition.
 */
const applyIncremental = (
  { members, quorums, version }: Configuration,
  joining: string | null,
  leaving: string | null,
): Configuration | undefined => {
  const leavers = itemsOf(leaving)
  const joiningLines = itemsOf(joining)
  // The lists are untrusted, so check their length before parsing the items.
  if (leavers.length > MAX_MEMBERS || joiningLines.length > MAX_MEMBERS) return undefined
  const leavingIds = leavers.map(parseId)
  const joiners = joiningLines.map(parseMemberLine)
  if (quorums.kind !== 'Majority' || leavingIds.includes(undefined) || !joiners.every(E.isRight)) return undefined
  const joiningMembers = joiners.map(({ right }) => right)
  if (!joiningMembers.every(hasClientAddress)) return undefined
  const left = new Set(leavingIds)
  const next = new Map(
    [...members.filter(({ id }) => !left.has(id)), ...joiningMembers].map((member) => [member.id, member]),
  )
  const all = [...next.values()].toSorted((first, second) => first.id - second.id)
  const voters = all.filter(({ role }) => role === 'participant').map(({ id }) => id)
  return { version, members: all, quorums: { kind: 'Majority', voters } }
}

/** Parses a complete configuration whose lines are separated by commas or newlines. The caller ignores its version. */
const parseNewMembers = (newMembers: string): Configuration | undefined => {
  const parsed = parseConfigurationText(newMembers.replaceAll(',', '\n'))
  return E.isRight(parsed) && parsed.right.members.every(hasClientAddress) ? parsed.right : undefined
}

/** Every member needs a client address, because its peers cannot read `clientPort` from its zoo.cfg. */
const hasClientAddress = ({ clientAddress }: Member): boolean => clientAddress !== undefined

/** Checks that the configuration has a voter, has dialable voters and distinct addresses, and survives serialization. */
const isValidConfiguration = (proposed: Configuration): boolean => {
  // An observer opens its own connections, and kazoo's tests add one with a wildcard host.
  if (proposed.members.some((member) => member.role === 'participant' && hasWildcardHost(member))) return false
  const addresses = proposed.members.flatMap(listenersOf)
  return votersOf(proposed.quorums).length > 0 && new Set(addresses).size === addresses.length && canRoundTrip(proposed)
}

/** The normalized wildcard and loopback hosts, which do not identify a machine. */
const LOCAL_HOSTS: ReadonlySet<string> = new Set(['0.0.0.0', '::', '127.0.0.1', '::1', 'localhost'].map(canonicalHost))

/**
 * Returns the addresses that a member listens on. If the client address is a wildcard or loopback address, the member's
 * host is used instead.
 */
const listenersOf = (member: Member): readonly string[] => {
  const own = allAddressesOf(member).flatMap(({ electionPort, host, quorumPort }) => [
    `${quorumPort} ${canonicalHost(host)}`,
    `${electionPort} ${canonicalHost(host)}`,
  ])
  const { clientAddress } = member
  if (clientAddress === undefined) return own
  const host = canonicalHost(clientAddress.host)
  return [...own, `${clientAddress.port} ${LOCAL_HOSTS.has(host) ? canonicalHost(member.host) : host}`]
}

/**
 * Checks that encoding and decoding leave the configuration unchanged. The leader uses the original object, but its
 * peers parse the text. A newline in a host name could otherwise give them different configurations.
 */
const canRoundTrip = (proposed: Configuration): boolean => {
  const data = encodeConfiguration(proposed)
  const read = data.length > MAX_PROPOSED_TEXT_BYTES ? undefined : decodeConfiguration(data)
  return read !== undefined && renderConfigurationText(read) === renderConfigurationText(proposed)
}

/**
 * Returns a proposed member whose id is known only at other quorum and election addresses. A wildcard matches any.
 * Unlike in ZooKeeper, a request cannot move a server, because its old host could vote too (RECFG-1).
 * @param listed the leader's zoo.cfg. A wildcard there is only a listen address, and does not count.
 */
export const movedMemberOf = (
  known: readonly Member[],
  listed: Configuration,
  proposed: Configuration,
): Member | undefined =>
  proposed.members.find((member) => {
    const lines = [...known, ...listed.members.filter((line) => !hasWildcardHost(line))].filter(
      ({ id }) => id === member.id,
    )
    return lines.length > 0 && !lines.some((line) => hasWildcardHost(line) || hasSameAddresses(line, member))
  })

/**
 * Allows multiple addresses per server only if the committed configuration already uses them. Apache ZooKeeper parses
 * such server lines only with `multiAddress.enabled`. The operator must therefore first configure the addresses in
 * every server's zoo.cfg.
 */
const isMultiAddressCompatible = (committed: Configuration, proposed: Configuration): boolean =>
  committed.members.some(hasMultipleAddresses) || !proposed.members.some(hasMultipleAddresses)

const hasMultipleAddresses = ({ otherAddresses }: Member): boolean => otherAddresses !== undefined
