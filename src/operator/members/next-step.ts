/**
 * Decides the next step of `zab member`. It depends on nothing that the process remembers, so a command can be repeated
 * after an interruption at any point.
 *
 * A new server joins as an observer, and is promoted once it is in sync. A dead voter that it replaces is removed just
 * before the promotion, because a promotion needs all voters (RECFG-2). A live one is removed afterwards.
 */
import { isReplicated, type Member, type ServerId } from '../../core/configuration.js'
import { type Address, isSameHost } from '../../addresses/host-port.js'
import { driftOf } from '../survey/drift.js'
import { isCurrent, type LiveEnsemble, memberIn, reportOf, healthOf, votersBesides } from './live-ensemble.js'
import type { Refusal } from './refusal.js'

export interface Addition {
  readonly kind: 'Add'
  /** The host and client port of the new server, by which a repeated command finds it. */
  readonly address: Address
  /** Default: the first free ports on that host. */
  readonly quorumPort?: number | undefined
  readonly electionPort?: number | undefined
  readonly role: Member['role']
  readonly replaces: ServerId | undefined
}

/** What the operator has asked for. `Refresh` changes no member. */
export type Change = Addition | { readonly kind: 'Remove'; readonly id: ServerId } | { readonly kind: 'Refresh' }

/** The decision that the server `successor` takes the place of `old`. The members alone do not show it. */
export interface Replacement {
  readonly old: ServerId
  readonly successor: ServerId
}

/** What the operator's machine finds at the address of a server that is no member yet. */
export interface HostInspection {
  /** The members whose names resolve to an IP address of that host. */
  readonly neighbours: readonly Member[]
  /** Whether the host has an IP address. */
  readonly isResolved: boolean
  /** Whether any server responds at the client port. */
  readonly isOccupied: boolean
}

/** What an addition needs to know besides the members. */
export interface Evidence {
  /** The replacements that commands in this directory have begun. */
  readonly replacements: readonly Replacement[]
  /** Undefined once the new server is a member. */
  readonly inspection: HostInspection | undefined
}

export type ChangeStep =
  /** Add the new server as an observer. The same request removes the dead member whose address it takes. */
  | { readonly kind: 'Enlist'; readonly addition: Addition; readonly leaving: Member | undefined }
  /** Wait for the operator to install or repair the new server. `problem` is undefined if it does not seem to run. */
  | { readonly kind: 'Await'; readonly newcomer: Member; readonly problem: string | undefined }
  | { readonly kind: 'Promote'; readonly newcomer: Member }
  | { readonly kind: 'Remove'; readonly member: Member; readonly isDown: boolean }
  | { readonly kind: 'Refuse'; readonly refusal: Refusal }
  /** `missed` lists the members that may lack the last change. */
  | { readonly kind: 'Done'; readonly missed: readonly Member[] }

/** Fewer voters tolerate no failure. */
const MIN_VOTERS = 3

/** Returns what to do next. A request must be conditional on the version of `live.configuration`. */
export const nextStep = (change: Change, live: LiveEnsemble, evidence: Evidence): ChangeStep => {
  if (!isReplicated(live.configuration) || live.configuration.quorums.kind !== 'Majority')
    return refuse({ code: 'not-reconfigurable' })
  switch (change.kind) {
    case 'Add':
      return addStep(change, live, evidence)
    case 'Remove': {
      const member = memberIn(live, change.id)
      return member === undefined ? finalStep(live) : removeStep(member, live)
    }
    case 'Refresh':
      return { kind: 'Done', missed: [] }
  }
}

/** Returns the member that an addition has already created, if any. */
export const newcomerOf = (change: Change, { configuration }: LiveEnsemble): Member | undefined =>
  change.kind === 'Add'
    ? configuration.members.find((member) => member.id !== change.replaces && isAt(member, change.address))
    : undefined

/** Returns the id that the command names for removal, if any. */
export const removedBy = (change: Change): ServerId | undefined =>
  change.kind === 'Remove' ? change.id : change.kind === 'Add' ? change.replaces : undefined

/**
 * Returns whether a recorded replacement is over once this change is complete. An addition of the successor without
 * `--replace` keeps both servers.
 */
export const isReplacementOver = ({ old, successor }: Replacement, change: Change, live: LiveEnsemble): boolean =>
  memberIn(live, old) === undefined ||
  successor === (change.kind === 'Remove' ? change.id : newcomerOf(change, live)?.id)

const isAt = ({ host, clientAddress }: Member, address: Address): boolean =>
  isSameHost(host, address.host) && clientAddress?.port === address.port

const refuse = (refusal: Refusal): ChangeStep => ({ kind: 'Refuse', refusal })

// --- Adding

const addStep = (addition: Addition, live: LiveEnsemble, { replacements, inspection }: Evidence): ChangeStep => {
  const [newcomer, old] = [newcomerOf(addition, live), memberIn(live, addition.replaces)]
  const mistake =
    checkAddition(addition, newcomer, old, live) ??
    (newcomer === undefined ? checkHost(addition, inspection, old, live) : checkSuccessor(newcomer, old, replacements))
  if (mistake !== undefined) return refuse(mistake)
  const staying = votersBesides(live, old?.id)
  const awaited = newcomer?.role === 'observer' ? awaitStep(newcomer, staying, live) : undefined
  if (awaited !== undefined) return awaited
  const obstacle = checkVoters(staying, live)
  if (obstacle !== undefined) return refuse(obstacle)
  if (newcomer === undefined) return enlistStep(addition, old, live)
  if (newcomer.role === addition.role) return old === undefined ? finalStep(live) : removeStep(old, live)
  const difference = checkSettings(newcomer, staying, live)
  if (difference !== undefined) return refuse(difference)
  return old !== undefined && healthOf(live, old) === 'Down' ? removeStep(old, live) : { kind: 'Promote', newcomer }
}

/** Returns why the addition could not be completed, even if all servers were ready. */
const checkAddition = (
  { replaces, role }: Addition,
  newcomer: Member | undefined,
  old: Member | undefined,
  live: LiveEnsemble,
): Refusal | undefined => {
  // No step removes the old member before the new one has joined, so an unknown id is a mistake.
  if (replaces !== undefined && old === undefined && newcomer === undefined) return { code: 'not-member', id: replaces }
  if (old !== undefined && old.role !== role) return { code: 'other-role', old }
  const voters = votersBesides(live).length
  if (newcomer?.role === 'participant' && role === 'observer') return { code: 'already-member', member: newcomer }
  if (newcomer !== undefined && old !== undefined) {
    // A replacement has a higher id than its predecessor, and is an extra voter until that one is removed.
    const isExtra = newcomer.role === 'observer' || voters > MIN_VOTERS
    if (newcomer.id < old.id || !isExtra) return { code: 'already-member', member: newcomer }
  }
  if (role === 'observer' || newcomer?.role === 'participant') return undefined
  if (voters === 1) return { code: 'sole-voter' }
  return old !== undefined && voters < MIN_VOTERS ? { code: 'too-few-voters', member: old } : undefined
}

/**
 * Refuses to finish a replacement that this directory has not begun. A member that already has the old one's role may
 * be a host that the operator has named by mistake, and the removal would then shrink the ensemble.
 */
const checkSuccessor = (
  member: Member,
  old: Member | undefined,
  replacements: readonly Replacement[],
): Refusal | undefined =>
  old?.role === member.role && !replacements.some((each) => each.old === old.id && each.successor === member.id)
    ? { code: 'not-successor', member, old }
    : undefined

/** Refuses a host that already has a server, because the operator would install the new folder over its files. */
const checkHost = (
  { address }: Addition,
  inspection: HostInspection | undefined,
  old: Member | undefined,
  live: LiveEnsemble,
): Refusal | undefined => {
  // `enlistStep` decides whether the old member may give up its address.
  if (inspection === undefined || (old !== undefined && isAt(old, address))) return undefined
  // Under a member's own name, the new server gets other ports, and the layout decides whether it may share the host.
  const isNamed = inspection.neighbours.some(({ host }) => isSameHost(host, address.host))
  // A new machine may have the IP address of the dead one that it replaces.
  const member = inspection.neighbours.find((each) => each.id !== old?.id || healthOf(live, each) !== 'Down')
  if (member !== undefined && !isNamed) return { code: 'alias', member }
  return inspection.isOccupied ? { code: 'address-in-use', address } : undefined
}

/**
 * Refuses to promote a server that has a setting which no voter shares, because it could become the leader and apply
 * that setting to all. This happens if its folder comes from an outdated copy of the init directory.
 */
const checkSettings = (newcomer: Member, voters: readonly Member[], live: LiveEnsemble): Refusal | undefined => {
  const configuredOf = ({ id }: Member) => ({ id, settings: reportOf(live, id)?.settings })
  const drift = driftOf(configuredOf(newcomer), voters.map(configuredOf))
  return drift.length === 0 ? undefined : { code: 'other-settings', member: newcomer, drift }
}

/** Adds the new server as an observer. It may take the address of the old member only if that member is down. */
const enlistStep = (addition: Addition, old: Member | undefined, live: LiveEnsemble): ChangeStep => {
  if (old === undefined || !isAt(old, addition.address)) return { kind: 'Enlist', addition, leaving: undefined }
  return healthOf(live, old) === 'Down'
    ? { kind: 'Enlist', addition, leaving: old }
    : refuse({ code: 'name-in-use', old })
}

/** Waits until the observer is in sync, and until it and the ready voters have reached each other's election ports. */
const awaitStep = (newcomer: Member, voters: readonly Member[], live: LiveEnsemble): ChangeStep | undefined => {
  const wait = (problem: string | undefined): ChangeStep => ({ kind: 'Await', newcomer, problem })
  const own = reportOf(live, newcomer.id)
  const health = healthOf(live, newcomer)
  if (health === 'Silent') return wait('it runs, but its client port does not respond to this machine')
  if (health === 'Down') return wait(own && (own.problem ?? 'it is synchronizing'))
  const [problem] = voters
    .filter((voter) => healthOf(live, voter) === 'Ready')
    .flatMap((voter) => [[voter, newcomer] as const, [newcomer, voter] as const])
    .flatMap(([from, to]) => {
      const path = pathOf(live, from, to)
      return path === undefined ? `server ${from.id} is testing its path to server ${to.id}` : (path.problem ?? [])
    })
  return problem === undefined ? undefined : wait(problem)
}

/** Returns the result of the last test of a path, or undefined before the first. */
const pathOf = (live: LiveEnsemble, from: Member, to: Member) => {
  const path = reportOf(live, from.id)?.paths.find((each) => each.to === to.id)
  return path && { problem: path.problem && `server ${from.id} cannot reach server ${to.id}: ${path.problem}` }
}

// --- Removing

/**
 * Removes a member if enough voters remain. An observer needs no check. A dead voter needs only a ready majority,
 * because the ensemble already runs without it. A live one needs all remaining voters.
 */
const removeStep = (member: Member, live: LiveEnsemble): ChangeStep => {
  const isDown = healthOf(live, member) === 'Down'
  const check = isDown ? checkMajority : checkReadyRemoval
  const refusal = member.role === 'observer' ? undefined : check(member, live)
  return refusal === undefined ? { kind: 'Remove', member, isDown } : refuse(refusal)
}

/** Requires a ready majority of the remaining voters. The leader's own check may count one that has just failed. */
const checkMajority = (member: Member, live: LiveEnsemble): Refusal | undefined => {
  const staying = votersBesides(live, member.id)
  const ready = staying.filter((voter) => healthOf(live, voter) === 'Ready')
  return 2 * ready.length > staying.length ? undefined : checkVoters(staying, live)
}

/**
 * Requires three or more remaining voters, all ready and connected. One that is down would miss the removal, and might
 * never find the others again.
 */
const checkReadyRemoval = (member: Member, live: LiveEnsemble): Refusal | undefined => {
  const staying = votersBesides(live, member.id)
  if (staying.length < MIN_VOTERS) return { code: 'too-few-voters', member }
  const [problem] = staying.flatMap((from) => staying.flatMap((to) => pathOf(live, from, to)?.problem ?? []))
  return checkVoters(staying, live) ?? (problem === undefined ? undefined : { code: 'broken-path', problem })
}

// --- Both

/** Returns a refusal unless all these voters are ready, and have recorded the last change. */
const checkVoters = (voters: readonly Member[], live: LiveEnsemble): Refusal | undefined => {
  const down = voters.find((voter) => healthOf(live, voter) === 'Down')
  if (down !== undefined) return { code: 'voter-down', member: down }
  const silent = voters.find((voter) => healthOf(live, voter) === 'Silent')
  return silent === undefined ? checkRecorded(voters, live) : { code: 'voter-silent', member: silent }
}

/** Returns a refusal unless each of these members has the last change, both in its history and in its zoo.cfg. */
const checkRecorded = (members: readonly Member[], live: LiveEnsemble): Refusal | undefined =>
  members
    .flatMap((member): readonly Refusal[] => {
      const own = reportOf(live, member.id)
      const writing = own?.isWritingLines === true ? 'it is still writing its zoo.cfg' : undefined
      const problem = isCurrent(live, member) ? (own?.linesProblem ?? writing) : 'it lags behind the leader'
      return problem === undefined ? [] : [{ code: 'unrecorded', member, problem }]
    })
    .at(0)

/** Ends the command once every ready member has recorded the last change. */
const finalStep = (live: LiveEnsemble): ChangeStep => {
  const { members } = live.configuration
  const ready = members.filter((member) => healthOf(live, member) === 'Ready')
  const refusal = checkRecorded(ready, live)
  // A member may have the change in its history, but it writes its zoo.cfg only while it serves.
  const missed = members.filter((member) => !ready.includes(member))
  return refusal === undefined ? { kind: 'Done', missed } : refuse(refusal)
}
