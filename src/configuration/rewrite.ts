/**
 * Decides what a server does if its server lines differ from the committed members (RECFG-9). A configuration that is
 * new to the server changes the lines. In a hand-written zoo.cfg, any other difference may be the operator's edit, and
 * only causes a warning. The lines of a dynamic file, or of a zoo.cfg from `zab init`, belong to the server.
 */
import { type Either, isLeft, isRight, left, right } from 'fp-ts/lib/Either.js'
import { type Configuration, isReplicated, type Member } from '../core/configuration.js'
import { areSame, votersOf } from '../core/quorum.js'
import * as Zxids from '../core/zxid.js'
import { hasSameAddresses, hasWildcardHost } from '../membership/server-line.js'
import { type DynamicFile, dynamicFileName, versionOfName } from './dynamic-file.js'
import { isGeneratedZooCfg } from './generated.js'
import { DYNAMIC_FILE_KEY } from './keys.js'
import { isReconfigurable, showConfiguration } from './membership.js'
import { lineOf, memberOf, membersIn, removedMembersIn, valueIn, withMembers, withValue } from './server-lines.js'
import { shellQuote } from './shell-quote.js'
import { type StartConfiguration, wildcardConflict } from './start-configuration.js'
import { parse } from './zoo-cfg.js'

/** A server sets this key to false in a generated file, so that the ensemble can have only one first start. */
const AUTOCREATE = 'db.autocreate'

/** The path and text of zoo.cfg, and the dynamic file that it names. */
export interface ConfigurationFiles {
  readonly path: string
  readonly text: string
  readonly dynamic: DynamicFile | undefined
}

export interface Rewrite {
  /** The new content, or undefined if the files stay as they are. */
  readonly files: ConfigurationFiles | undefined
  /** Describes a difference that no request explains. */
  readonly warning: string | undefined
}

/**
 * Returns what a committed configuration means for the files, or why they cannot list it.
 * @param previous the members that the server has last recorded, unless its disk was empty
 * @param known all present and past members that the server knows
 */
export const rewriteOf = (
  settings: StartConfiguration,
  files: ConfigurationFiles,
  previous: Configuration | undefined,
  committed: Configuration,
  known: readonly Member[] = [],
): Either<string, Rewrite> => {
  const { dynamic } = files
  const isGenerated = isGeneratedZooCfg(files.text)
  const isRecorded = previous !== undefined && Zxids.equals(previous.version, committed.version)
  // The start has already warned about an edit.
  if (isRecorded && dynamic === undefined && !isGenerated) return right({ files: undefined, warning: undefined })
  const listed = membersIn((dynamic ?? files).text)
  if (listed === undefined) return left('the server lines are invalid')
  const own = memberOf(committed, settings.self)
  // A joining or removed server keeps its files, because it cannot start without its own line.
  if (own === undefined) return right({ files: undefined, warning: undefined })
  const hasVersion = dynamic === undefined || Zxids.equals(versionOfName(dynamic.path), committed.version)
  // The operator may have deleted the line of a removed server before the request.
  const recorded = removedMembersIn((dynamic ?? files).text).map(({ id }) => id)
  // A generated file gets a line only for a member, so any other line is that of a removed server.
  const former = isGenerated ? distinct([...known, ...listed.members]) : (previous ?? listed).members
  const leavers = former.filter(({ id }) => !memberOf(committed, id) && !recorded.includes(id))
  // The lines of other voters have kept this server from founding a new ensemble on an empty disk.
  const hasBecomeSole = votersOf(committed.quorums).length === 1 && votersOf((previous ?? listed).quorums).length > 1
  const isGuarded = !isGenerated || valueIn(files.text, AUTOCREATE) === 'false'
  if (hasVersion && isGuarded && leavers.length === 0 && isCurrent(listed, committed))
    return right({ files: undefined, warning: undefined })
  const relisted = edit(files, withMembers((dynamic ?? files).text, listed, committed, leavers), committed, own)
  const edited =
    isGenerated || hasBecomeSole ? { ...relisted, text: withValue(relisted.text, AUTOCREATE, 'false') } : relisted
  if (!canStart(settings, files, edited, committed)) return left('this server could not start with the new lines')
  return right({
    files: edited,
    warning:
      previous !== undefined && isCurrent(listed, previous)
        ? undefined
        : describeDifference({ ...settings, ensemble: listed, isGenerated }, committed),
  })
}

const distinct = (members: readonly Member[]): readonly Member[] => [
  ...new Map(members.map((member) => [member.id, member])).values(),
]

const edit = (files: ConfigurationFiles, lines: string, committed: Configuration, own: Member): ConfigurationFiles => {
  const dynamic = files.dynamic && { path: dynamicFileName(files.path, committed), text: lines }
  const listing = dynamic === undefined ? lines : withValue(files.text, DYNAMIC_FILE_KEY, dynamic.path)
  // Apache ZooKeeper reads this key after a rollback.
  const typed = valueIn(listing, 'peerType') === undefined ? listing : withValue(listing, 'peerType', own.role)
  if (votersOf(committed.quorums).length > 1) return { ...files, dynamic, text: typed }
  // A sole voter would otherwise restart standalone, and ignore the members in its log.
  return { ...files, dynamic, text: withValue(typed, 'standaloneEnabled', 'false') }
}

/** True if the edit has the intended members, and adds no error. Files that need Java options never parse here. */
const canStart = (
  settings: StartConfiguration,
  before: ConfigurationFiles,
  after: ConfigurationFiles,
  committed: Configuration,
): boolean => {
  const ensemble = membersIn((after.dynamic ?? after).text)
  const read = ({ dynamic, path, text }: ConfigurationFiles) => parse(text, path, dynamic)
  return (
    ensemble !== undefined &&
    isCurrent(ensemble, committed) &&
    wildcardConflict({ ...settings, ensemble }, settings.self, after.path) === undefined &&
    (isRight(read(after)) || isLeft(read(before)))
  )
}

// --- Differences

/** Returns the members that lack a line. An observer with a wildcard host cannot have one. */
const unlisted = (listed: Configuration, { members }: Configuration): readonly Member[] =>
  members.filter((member) => !memberOf(listed, member.id) && !(member.role === 'observer' && hasWildcardHost(member)))

/** Returns the lines whose server is no member, or has another role. */
const uncommitted = ({ members }: Configuration, committed: Configuration): readonly Member[] =>
  members.filter(({ id, role }) => memberOf(committed, id)?.role !== role)

const isCurrent = (listed: Configuration, committed: Configuration): boolean =>
  areSame(listed.quorums, committed.quorums) &&
  unlisted(listed, committed).length + uncommitted(listed, committed).length === 0

/**
 * Returns whether the lines of a hand-written file are outdated. They may list the next server before its request, as
 * the chart does. A higher id than any in `known` identifies that server.
 */
export const isOutdated = (listed: Configuration, committed: Configuration, known: readonly Member[]): boolean => {
  const [extra, ...more] = uncommitted(listed, committed)
  const isNext = extra !== undefined && more.length === 0 && known.every(({ id }) => id < extra.id)
  return isNext ? unlisted(listed, committed).length > 0 : !isCurrent(listed, committed)
}

/**
 * Returns a warning if the listed ids, roles or quorums are not the committed ones. The server cannot tell an edit from
 * an outdated file, and `committed` may itself be outdated at a start, so the remedy must be safe in each case.
 */
export const describeDifference = (
  settings: StartConfiguration,
  committed: Configuration | undefined,
): string | undefined => {
  if (committed === undefined || !isReplicated(committed) || !isReconfigurable(settings)) return undefined
  // A joining or removed server must list itself, and its lines say nothing about the operator's intention.
  if (!memberOf(committed, settings.self) || isCurrent(settings.ensemble, committed)) return undefined
  if (settings.isGenerated === true)
    return (
      `the server lines differ from configuration ${showConfiguration(committed)}, which decides who votes. The server ` +
      'corrects them by itself while it serves. Remedy: only if you meant to change the members, run "zab member"'
    )
  const change = describeChange(settings, committed)
  return (
    change &&
    `the server lines differ from configuration ${showConfiguration(committed)}, which decides who votes. After a disk ` +
      'loss, wrong lines could start a second ensemble. Remedy: list the members that /zookeeper/config has on the ' +
      `leader; no restart is needed. Only if you have edited the lines to change the members, ${change}`
  )
}

/**
 * Returns the first step toward the listed members. Removals come first, because an unlisted voter may be dead. The
 * request names the version, so at most one succeeds if several servers print different ones.
 */
const describeChange = (
  { ensemble, removedMembers = [], serversSpeakTls }: StartConfiguration,
  committed: Configuration,
): string | undefined => {
  if ([ensemble, committed].some(({ quorums }) => quorums.kind !== 'Majority'))
    return areSame(ensemble.quorums, committed.quorums)
      ? 'send all server, group and weight lines with "reconfig -members"'
      : 'follow docs/hand-written.md#changes-that-need-a-restore'
  const send = (change: string): string =>
    `send one request per server, beginning with "reconfig -v ${Zxids.toBigInt(committed.version).toString(16)} ${change}"`
  const [leaver] = unlisted(ensemble, committed)
  if (leaver !== undefined) return send(`-remove ${leaver.id}`)
  const [joiner] = uncommitted(ensemble, committed)
  if (joiner === undefined) return undefined
  if (removedMembers.some((old) => old.id === joiner.id && !hasSameAddresses(old, joiner)))
    return `give server ${joiner.id} a new id, because its old host could vote`
  const known = memberOf(committed, joiner.id)
  // With TLS, only a sole voter admits a server that no request has added (EDGE-1).
  const mustObserve = serversSpeakTls && known === undefined && votersOf(committed.quorums).length > 1
  const member = { ...joiner, ...known, role: mustObserve ? 'observer' : joiner.role }
  return send(`-add ${shellQuote(lineOf(member) + (member.clientAddress ? '' : ';CLIENT_PORT'))}`)
}
