/** Formats values as zkCli.sh text and as JSON. */
import type { NodeContent, Stat } from '../../../src/client/api/index.js'
import { showAcl, showPermissions } from '../../../src/client/acl-text.js'
import { fromBigInt, show, toHex } from '../../../src/core/zxid.js'
import type { Acl } from '../../../src/service/acl.js'
import { showSessionId } from '../../../src/service/session.js'
import { plainValue } from '../../../src/text/plain-text.js'

/** Formats a stat with one field per line. */
export const showStat = (stat: Stat): string =>
  [
    `cZxid = ${toHex(fromBigInt(stat.czxid))}`,
    `ctime = ${showTime(stat.ctimeMs)}`,
    `mZxid = ${toHex(fromBigInt(stat.mzxid))}`,
    `mtime = ${showTime(stat.mtimeMs)}`,
    `pZxid = ${toHex(fromBigInt(stat.pzxid))}`,
    `cversion = ${stat.cversion}`,
    `dataVersion = ${stat.version}`,
    `aclVersion = ${stat.aversion}`,
    `ephemeralOwner = ${showSessionId(stat.ephemeralOwner)}`,
    `dataLength = ${stat.dataLength}`,
    `numChildren = ${stat.childCount}`,
  ].join('\n')

/** Formats Unix milliseconds in the local time zone, as in `Tue Dec 22 11:22:32 UTC 2026`. */
export const showTime = (timeMs: number): string => {
  const time = new Date(timeMs)
  // A server can send a timestamp outside the range of `Date`.
  if (Number.isNaN(time.getTime())) return `${timeMs} ms`
  const [weekday, month, day] = time.toDateString().split(' ')
  const [clock] = time.toTimeString().split(' ')
  const zone = new Intl.DateTimeFormat('en-US', { timeZoneName: 'short' })
    .formatToParts(time)
    .find(({ type }) => type === 'timeZoneName')?.value
  return `${weekday} ${month} ${day} ${clock} ${zone} ${time.getFullYear()}`
}

/** Decodes node data as UTF-8. */
export const showData = ({ data, isNull }: Pick<NodeContent, 'data' | 'isNull'>): string =>
  isNull ? 'null' : new TextDecoder().decode(data)

/** Formats names as `[a, b]`. */
export const showNames = (names: readonly string[]): string => `[${names.map(plainValue).join(', ')}]`

/** Formats an ACL as `getAcl` prints it, with two lines per entry. */
export const showAcls = (acls: readonly Acl[]): string =>
  acls
    .map(({ id, permissions }) => `'${plainValue(id.scheme)},'${plainValue(id.id)}\n: ${showPermissions(permissions)}`)
    .join('\n')

/** Appends the stat to `text` if the user passed `-s`. */
export const withStat = (text: string, stat: Stat, includesStat: boolean): string =>
  includesStat ? `${text}${text === '' ? '' : '\n'}${showStat(stat)}` : text

/** Converts a stat to JSON, with zxids as `epoch:counter`. */
export const statJson = (stat: Stat): unknown => ({
  ...stat,
  czxid: show(fromBigInt(stat.czxid)),
  mzxid: show(fromBigInt(stat.mzxid)),
  pzxid: show(fromBigInt(stat.pzxid)),
  ephemeralOwner: showSessionId(stat.ephemeralOwner),
})

/** Returns one `scheme:id:perm` string per ACL entry. */
export const aclJson = (acls: readonly Acl[]): readonly string[] => acls.map(showAcl)
