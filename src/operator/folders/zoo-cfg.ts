/**
 * Derives a server's zoo.cfg from the source. Its last line is a *stamp*: a comment with checksums of what was derived.
 * So the next command can tell an edit, which it must keep, from an outdated file, which it must overwrite. Pure.
 */
import { GENERATED_HEADER } from '../../configuration/generated.js'
import { lineOf, removalOf, removedMembersIn, withLines, withoutLines } from '../../configuration/server-lines.js'
import type { Member } from '../../core/configuration.js'
import { type KnownServer, overlaps, type Roster, serversWith } from './roster.js'
import { isRosterKey, serverValuesOf, type Values, valuesIn, withValues } from './settings.js'
import { checksumOf, type Source } from './source.js'

export const STAMP = '# Checksums, by which zab finds your edits:'

/** The checksums of a zoo.cfg's two parts. */
export interface Stamp {
  readonly settings: string
  /** Covers the keys of the roster, and the comments about removed servers. */
  readonly roster: string
}

const checksumsIn = (text: string): readonly string[] => {
  const line = text.split(/[\r\n]/).findLast((each) => each.startsWith(STAMP))
  return line?.slice(STAMP.length).trim().split(' ') ?? []
}

/** Returns the stamp that the text carries, if any. */
export const stampIn = (text: string): Stamp | undefined => {
  const [settings, roster] = checksumsIn(text)
  return settings === undefined || roster === undefined ? undefined : { settings, roster }
}

/** Returns whether a zoo.cfg was derived together with this trust store. The third checksum of its stamp records that. */
export const wasDerivedWith = (blocks: readonly string[], text: string): boolean =>
  checksumsIn(text)[2] === checksumOfBlocks(blocks)

const checksumOfBlocks = (blocks: readonly string[]): string => checksumOf(blocks.toSorted().join(''))

/** Returns the stamp that matches the text. */
export const stampOf = (text: string): Stamp => {
  const listed = [...valuesIn(text)].filter(([key]) => isRosterKey(key))
  const removed = removedMembersIn(text).map((member) => [removalOf(member), ''] as const)
  return { settings: checksumOfValues(settingsIn(text)), roster: checksumOfValues(new Map([...listed, ...removed])) }
}

/** Returns a checksum that does not depend on the order of the values. */
export const checksumOfValues = (values: Values): string =>
  checksumOf(
    [...values]
      .map((entry) => JSON.stringify(entry))
      .toSorted()
      .join(),
  )

/** Returns the values of a zoo.cfg that the operator may edit. */
export const settingsIn = (text: string): Values => new Map([...valuesIn(text)].filter(([key]) => !isRosterKey(key)))

/**
 * Returns a server's zoo.cfg.
 * @param present the text in its folder, whose comments and order remain
 * @param isFounding true while `zab init` creates the ensemble
 */
export const zooCfgOf = (source: Source, server: KnownServer, present?: string, isFounding = false): string => {
  const { ensemble, settings } = source
  const values = new Map(serverValuesOf(settings, server, ensemble))
  if (ensemble.ensembleId !== undefined) values.set('ensembleId', ensemble.ensembleId)
  // Only a founder's original file allows a first start. One that is written again may replace a lost disk.
  const isOriginal = isFounding || (present !== undefined && !ensemble.hasStarted)
  const autocreate = isOriginal ? valuesIn(present ?? '').get('db.autocreate') : 'false'
  if (autocreate !== undefined) values.set('db.autocreate', autocreate)
  const isDerived = (comment: string): boolean => comment.startsWith(STAMP) || removedMembersIn(comment).length > 0
  const body = withValues(
    withoutLines(present ?? GENERATED_HEADER, ({ source: line }) => isDerived(line)),
    values,
  )
  const removed = serversWith(ensemble, 'dropped', 'removed').filter((other) => other !== server)
  const lines = [...membersFor(server, ensemble).map(lineOf), ...ensemble.groups]
  const text = withLines(body, [...lines, ...removed.map(({ member }) => removalOf(member))])
  const stamp = stampOf(text)
  return withLines(text, [`${STAMP} ${stamp.settings} ${stamp.roster} ${checksumOfBlocks(source.trusted)}`])
}

/** A server that is no member lists itself as an observer, as it does when it joins. */
const membersFor = (server: KnownServer, roster: Roster): readonly Member[] => {
  const members = serversWith(roster, 'member')
  if (server.standing === 'member') return members.map(({ member }) => member)
  const staying = members.filter((other) => other.member.id !== server.replaces && !overlaps(server, other))
  return [...staying.map(({ member }) => member), { ...server.member, role: 'observer' }]
}
