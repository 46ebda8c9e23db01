/** Edits the text of zoo.cfg or of a dynamic file. Comments and unaffected lines stay as the operator wrote them. */
import { isRight } from 'fp-ts/lib/Either.js'
import { rights } from 'fp-ts/lib/ReadonlyArray.js'
import type { Configuration, Member, ServerId } from '../core/configuration.js'
import { areSame } from '../core/quorum.js'
import { ZERO } from '../core/zxid.js'
import { ensembleProperties, isEnsembleKey, parseEnsemble } from '../membership/ensemble-keys.js'
import { logicalLinesOf, parseProperties, type Property, renderProperty } from '../text/properties.js'
import { hasWildcardHost, parseId, parseMemberLine, renderServerLine } from '../membership/server-line.js'

/** Begins the comment that replaces a deleted server line, so that no request gives its id to another host (RECFG-1). */
const REMOVED = '# removed: '

/** Returns the servers whose lines a server has deleted from this text. */
export const removedMembersIn = (text: string): readonly Member[] =>
  rights(
    text
      .split(/[\r\n]/)
      .flatMap((line) => (line.startsWith(REMOVED) ? parseMemberLine(line.slice(REMOVED.length)) : [])),
  )

/** Formats the comment that records a removed server. */
export const removalOf = (member: Member): string => REMOVED + lineOf(member)

/** Returns the members that the text lists, or undefined if it has none or is invalid. The last of equal keys counts. */
export const membersIn = (text: string): Configuration | undefined => {
  const latest = new Map(propertiesIn(text).map((property) => [property.key, property]))
  const parsed = parseEnsemble([...latest.values()], ZERO, '')
  return isRight(parsed) && parsed.right.members.length > 0 ? parsed.right : undefined
}

/** Returns the member with this id, if there is one. */
export const memberOf = ({ members }: Configuration, server: ServerId | undefined): Member | undefined =>
  members.find(({ id }) => id === server)

/** Formats a whole `server.N` line. */
export const lineOf = (member: Member): string => `server.${member.id}=${renderServerLine(member)}`

/**
 * Gives a text that lists `listed` the ids, roles and quorums of `committed`. A listed member keeps its addresses
 * (RECFG-9). A member with a wildcard host gets no line, because the server would refuse to start with it.
 * @param leavers the servers to record as removed. The line of any other non-member becomes an ordinary comment.
 */
export const withMembers = (
  text: string,
  listed: Configuration,
  committed: Configuration,
  leavers: readonly Member[],
): string => {
  const keepsGroups = areSame(listed.quorums, committed.quorums)
  const added = committed.members.filter((member) => !memberOf(listed, member.id) && !hasWildcardHost(member))
  const groups = keepsGroups ? [] : ensembleProperties({ ...committed, members: [] }).map((entry) => entry.join('='))
  const edit = ({ key, source }: Line): readonly string[] => {
    if (key === undefined) return removedMembersIn(source).some(({ id }) => memberOf(committed, id)) ? [] : [source]
    const member = memberOf(listed, parseId(/^server\.(.*)/.exec(key)?.[1] ?? ''))
    if (member === undefined) return keepsGroups || !isEnsembleKey(key) ? [source] : []
    const role = memberOf(committed, member.id)?.role
    if (role === undefined)
      return [leavers.some(({ id }) => id === member.id) ? removalOf(member) : `# ${lineOf(member)}`]
    return [role === member.role ? source : lineOf({ ...member, role })]
  }
  const lines = linesIn(text)
  const end = lines.findLastIndex(({ key = '' }) => isEnsembleKey(key)) + 1
  return joinLike(text, [
    ...lines.slice(0, end).flatMap(edit),
    ...added.map(lineOf),
    ...leavers.filter(({ id }) => !memberOf(listed, id)).map(removalOf),
    ...groups,
    ...lines.slice(end).flatMap(edit),
  ])
}

/** Returns the value of a key, if the text sets it. */
export const valueIn = (text: string, key: string): string | undefined =>
  propertiesIn(text).findLast((property) => property.key === key)?.value

/** Sets a key in its present place, or else at the end. */
export const withValue = (text: string, key: string, value: string): string => {
  const present = valueIn(text, key)
  if (present === value) return text
  const setting = renderProperty(key, value)
  const lines = linesIn(text).map((line) => (line.key === key ? setting : line.source))
  return joinLike(text, present === undefined ? [...lines, setting] : lines)
}

/** Appends lines, with the line ends of the text. */
export const withLines = (text: string, added: readonly string[]): string =>
  added.length === 0 ? text : joinLike(text, [...linesIn(text).map(({ source }) => source), ...added])

/** Deletes the properties, comments and blank lines for which `isDeleted` holds. */
export const withoutLines = (text: string, isDeleted: (line: Line) => boolean): string => {
  const lines = linesIn(text)
  const kept = lines.filter((line) => !isDeleted(line)).map(({ source }) => source)
  return kept.length === lines.length ? text : joinLike(text, kept)
}

/** A property with its continuation lines. A comment or a blank line has no key. */
export interface Line {
  readonly key: string | undefined
  readonly source: string
}

const propertiesIn = (text: string): readonly Property[] => rights([parseProperties(text, '')]).flat()

const linesIn = (text: string): readonly Line[] => {
  const keys = new Map(propertiesIn(text).map(({ key, line }) => [line, key]))
  const newline = newlineOf(text)
  const lines = Array.from(logicalLinesOf(text), ({ line, source }) => ({
    key: keys.get(line),
    source: source.replaceAll(/\r\n?|\n/g, newline),
  }))
  return lines.at(-1)?.source === '' ? lines.slice(0, -1) : lines
}

const newlineOf = (text: string): string => (text.includes('\r\n') ? '\r\n' : '\n')

const joinLike = (text: string, lines: readonly string[]): string => [...lines, ''].join(newlineOf(text))
