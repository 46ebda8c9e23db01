/** Derives a server's zoo.cfg from the source. Pure. */
import path from 'node:path'
import { isLeft, right } from 'fp-ts/lib/Either.js'
import { GENERATED_HEADER } from '../../configuration/generated.js'
import { lineOf, removalOf, removedMembersIn, withLines, withoutLines } from '../../configuration/server-lines.js'
import type { Settings } from '../../configuration/settings.js'
import { parse } from '../../configuration/zoo-cfg.js'
import type { Member } from '../../core/configuration.js'
import { showError } from '../../text/configuration-error.js'
import { FILES } from './layout.js'
import { type OrRefusal, refuse } from './refusal.js'
import { type KnownServer, overlaps, type Roster, serversWith } from './roster.js'
import { serverValuesOf, valuesIn, withValues } from './settings.js'
import type { Source } from './source.js'
import { STAMP, stampOf } from './stamp.js'

/** The stamp of release 0.2.0. */
export const OLD_STAMP = '# Checksums, by which zab finds your edits:'

/**
 * Returns a server's zoo.cfg.
 * @param layout the text in its folder. It contributes no value, but its comments, order and line ends remain.
 */
export const zooCfgOf = ({ ensemble, settings }: Source, server: KnownServer, layout = ''): string => {
  const values = new Map(serverValuesOf(settings, server, ensemble))
  if (ensemble.ensembleId !== undefined) values.set('ensembleId', ensemble.ensembleId)
  if (!ensemble.founders.includes(server.member.id)) values.set('db.autocreate', 'false')
  const isDerived = (comment: string): boolean =>
    [STAMP, OLD_STAMP].some((stamp) => comment.trim().startsWith(stamp)) || removedMembersIn(comment).length > 0
  const kept = withoutLines(valuesIn(layout).size > 0 ? layout : GENERATED_HEADER, ({ source }) => isDerived(source))
  const removed = serversWith(ensemble, 'dropped', 'removed').filter((other) => other !== server)
  const lines = [...membersFor(server, ensemble).map(lineOf), ...ensemble.groups]
  const text = withLines(withValues(kept, values), [...lines, ...removed.map(({ member }) => removalOf(member))])
  return withLines(text, [stampOf(valuesIn(text))])
}

/** A server that is no member lists itself as an observer, as it does when it joins. */
const membersFor = (server: KnownServer, roster: Roster): readonly Member[] => {
  const members = serversWith(roster, 'member')
  if (server.standing === 'member') return members.map(({ member }) => member)
  const staying = members.filter((other) => other.member.id !== server.replaces && !overlaps(server, other))
  return [...staying.map(({ member }) => member), { ...server.member, role: 'observer' }]
}

/** Returns what a server reads from its derived zoo.cfg, or the fault of settings.cfg. */
export const settingsOf = (source: Source, server: KnownServer): OrRefusal<Settings> => {
  const [file, { id }] = [path.join(source.ensemble.out, FILES.settings), server.member]
  const parsed = parse(zooCfgOf(source, server), file)
  if (isLeft(parsed)) return refuse('unusable', parsed.left.map((error) => showError({ ...error, line: 0 })).join('\n'))
  const { secureClientAddress, serverId = id, superDigest } = parsed.right.settings
  if (secureClientAddress === undefined || superDigest === undefined)
    return refuse(
      'unusable',
      `${file} gives server ${id} no superDigest or secureClientPort. Restore it from your copy`,
    )
  const harm = 'and two hosts with one id can lose writes'
  return serverId === id
    ? right(parsed.right.settings)
    : refuse('unusable', `server ${id} would get serverId=${serverId}, ${harm}. Delete that line from ${file}`)
}
