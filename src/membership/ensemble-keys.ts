/** Parses and renders the `server.N`, `group.N` and `weight.N` keys of zoo.cfg and the configuration text. */
import type { Either } from 'fp-ts/lib/Either.js'
import { left, right } from 'fp-ts/lib/Either.js'
import type { Configuration, Member, ServerId } from '../core/configuration.js'
import type { QuorumGroup, QuorumSystem } from '../core/quorum.js'
import type { Zxid } from '../core/zxid.js'
import type { ConfigurationError } from '../text/configuration-error.js'
import type { Property } from '../text/properties.js'
import { parseId, parseServerLine, renderServerLine } from './server-line.js'

/** Returns whether `parseEnsemble` reads this key. */
export const isEnsembleKey = (key: string): boolean => KEY.test(key)

const KEY = /^(server|group|weight)\.(.*)$/

/** Keeps the total weight of a group exact. A total that is rounded down could admit two disjoint quorums (QUO-2). */
const MAX_WEIGHT = 2 ** 31 - 1

/** One group can have an error for every second character. */
const MAX_ERRORS = 1000

/** A property and the number N in its key. */
interface NumberedProperty {
  readonly number: number
  readonly property: Property
}

/** Parses the members and the quorum system, ignoring unrelated keys. Returns the configuration or all errors. */
export const parseEnsemble = (
  properties: readonly Property[],
  version: Zxid,
  file: string,
): Either<readonly ConfigurationError[], Configuration> => {
  const errors: ConfigurationError[] = []
  const reportError = (property: Property, reason: string, remedy: string): void => {
    if (errors.length < MAX_ERRORS)
      errors.push({ kind: 'Invalid', file, line: property.line, key: property.key, reason, remedy })
  }
  const servers = numberedProperties(properties, 'server', reportError)
  const groups = numberedProperties(properties, 'group', reportError)
  const weights = numberedProperties(properties, 'weight', reportError)
  const members = parseMembers(servers, reportError).toSorted((first, second) => first.id - second.id)
  const quorums = parseQuorums(members, groups, weights, reportError)
  return errors.length > 0 ? left(errors) : right({ version, members, quorums })
}

type ReportError = (property: Property, reason: string, remedy: string) => void

/** Collects the `prefix.N` properties and reports invalid or duplicate numbers. */
const numberedProperties = (
  properties: readonly Property[],
  prefix: string,
  reportError: ReportError,
): readonly NumberedProperty[] => {
  const seen = new Map<number, NumberedProperty>()
  for (const property of properties) {
    const match = KEY.exec(property.key)
    if (match?.[1] !== prefix) continue
    const number = parseId(match[2] ?? '')
    const earlier = number === undefined ? undefined : seen.get(number)
    if (number === undefined)
      reportError(
        property,
        `"${match[2] ?? ''}" is not a valid ${prefix} number`,
        `use ${prefix}.1, ${prefix}.2 and so on`,
      )
    else if (earlier !== undefined)
      reportError(property, `this key is already set on line ${earlier.property.line}`, 'remove one of the two lines')
    else seen.set(number, { number, property })
  }
  return [...seen.values()]
}

const parseMembers = (servers: readonly NumberedProperty[], reportError: ReportError): readonly Member[] =>
  servers.flatMap(({ number, property }) => {
    const member = parseServerLine(number, property.value)
    if (member._tag === 'Right') return [member.right]
    reportError(property, member.left.reason, member.left.remedy)
    return []
  })

/** Builds majority quorums (QUO-1), or hierarchical quorums if groups are configured (QUO-2). */
const parseQuorums = (
  members: readonly Member[],
  groups: readonly NumberedProperty[],
  weights: readonly NumberedProperty[],
  reportError: ReportError,
): QuorumSystem => {
  const voters = members.filter((member) => member.role === 'participant').map((member) => member.id)
  const first = groups[0] ?? weights[0]
  if (first === undefined) return { kind: 'Majority', voters }
  const known: ReadonlySet<ServerId> = new Set(voters)
  const weightOf = parseWeights(weights, known, reportError)
  const groupOf = new Map<ServerId, number>()
  const parsed = groups
    .toSorted((one, other) => one.number - other.number)
    .map((group) => parseGroup(group, known, groupOf, weightOf, reportError))
  for (const voter of voters)
    if (!groupOf.has(voter))
      reportError(first.property, `server ${voter} is not in any group`, 'list every participant in exactly one group')
  if (parsed.every((group) => group.members.every((member) => member.weight === 0)))
    reportError(
      first.property,
      'all weights are 0, so no quorum is possible',
      'give at least one server a weight above 0',
    )
  return { kind: 'Hierarchical', groups: parsed }
}

const parseWeights = (
  weights: readonly NumberedProperty[],
  voters: ReadonlySet<ServerId>,
  reportError: ReportError,
): ReadonlyMap<ServerId, number> =>
  new Map(
    weights.map(({ number, property }) => {
      const weight = parseId(property.value)
      if (weight === undefined || weight > MAX_WEIGHT)
        reportError(property, `"${property.value}" is not a valid weight`, `use an integer from 0 to ${MAX_WEIGHT}`)
      if (!voters.has(number))
        reportError(property, `server ${number} is not a participant`, `remove the line or add server.${number}`)
      return [number, weight ?? 1]
    }),
  )

/** Parses a group of the form `sid:sid:…` and records its members in `groupOf`. */
const parseGroup = (
  { number: id, property }: NumberedProperty,
  voters: ReadonlySet<ServerId>,
  groupOf: Map<ServerId, number>,
  weightOf: ReadonlyMap<ServerId, number>,
  reportError: ReportError,
): QuorumGroup => {
  /** Reports an invalid member, which is left out of the group. */
  const reject = (reason: string, remedy: string): readonly never[] => {
    reportError(property, reason, remedy)
    return []
  }
  const members = property.value.split(':').flatMap((text): QuorumGroup['members'] => {
    const sid = parseId(text.trim())
    if (sid === undefined)
      return reject(`"${text}" is not a valid server number`, 'separate the server numbers with colons')
    const earlier = groupOf.get(sid)
    if (earlier !== undefined)
      return reject(`server ${sid} is already in group ${earlier}`, 'list every participant in exactly one group')
    if (!voters.has(sid))
      return reject(`server ${sid} is not a participant`, `remove it or add server.${sid} as a participant`)
    groupOf.set(sid, id)
    return [{ id: sid, weight: weightOf.get(sid) ?? 1 }]
  })
  return { id, members }
}

/** Returns the `server.N` properties, followed by any groups and weights. This is the inverse of `parseEnsemble`. */
export const ensembleProperties = ({
  members,
  quorums,
}: Configuration): readonly (readonly [key: string, value: string])[] => {
  const servers = members.map((member) => [`server.${member.id}`, renderServerLine(member)] as const)
  switch (quorums.kind) {
    case 'Majority':
      return servers
    case 'Hierarchical': {
      const groups = quorums.groups.map(
        (group) => [`group.${group.id}`, group.members.map((member) => member.id).join(':')] as const,
      )
      const weights = quorums.groups
        .flatMap((group) => group.members)
        .map((member) => [`weight.${member.id}`, String(member.weight)] as const)
      return [...servers, ...groups, ...weights]
    }
  }
}
