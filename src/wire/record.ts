/** The small records that requests, responses, transactions and snapshots share. */
import type { Acl, Id } from '../service/acl.js'
import type { PersistedStat, Stat } from '../service/stat.js'
import type { Writer } from './jute.js'
import { Codec, string, vector } from './jute.js'

/** The encoded size of an Id with two empty strings, in bytes. */
export const MINIMUM_ID_SIZE = 8
/** The encoded size of an ACL entry with an empty Id, in bytes. */
export const MINIMUM_ACL_SIZE = 12

// These records are written field by field. Most writes have an ACL, and most replies and every snapshot node a stat.
// Such code is several times faster than `struct`, whose property accesses V8 cannot specialize.

/**
 * An identity. A null scheme or id yields an empty scheme, which leads to INVALIDACL as in ZooKeeper. The `auth` scheme
 * may have a null id, because it needs no id and kazoo sends empty strings as null.
 */
export const identity = new Codec<Id>(
  (reader) => {
    const scheme = reader.nullableString('scheme')
    const id = reader.nullableString('id')
    return { scheme: id === null && scheme !== 'auth' ? '' : (scheme ?? ''), id: id ?? '' }
  },
  (writer, { scheme, id }) => {
    writer.string(scheme)
    writer.string(id)
  },
)

export const aclEntry = new Codec<Acl>(
  (reader) => ({ permissions: reader.int('permissions'), id: identity.read(reader, 'id') }),
  (writer, { permissions, id }) => {
    writer.int(permissions)
    identity.write(writer, id)
  },
)

export const nullableAcl = vector(aclEntry, MINIMUM_ACL_SIZE)

export const nullableStrings = vector(string, 4)

/** Writes the fields that both stat records start with. */
const writeStatPrefix = (writer: Writer, stat: PersistedStat): void => {
  writer.zxid(stat.czxid)
  writer.zxid(stat.mzxid)
  writer.longFromNumber(stat.ctimeMs)
  writer.longFromNumber(stat.mtimeMs)
  writer.int(stat.version)
  writer.int(stat.cversion)
  writer.int(stat.aversion)
  writer.long(stat.ephemeralOwner)
}

/** The 68-byte Stat record that clients receive. */
export const stat = new Codec<Stat>(
  (reader) => ({
    czxid: reader.zxid('czxid'),
    mzxid: reader.zxid('mzxid'),
    ctimeMs: reader.longAsNumber('ctimeMs'),
    mtimeMs: reader.longAsNumber('mtimeMs'),
    version: reader.int('version'),
    cversion: reader.int('cversion'),
    aversion: reader.int('aversion'),
    ephemeralOwner: reader.long('ephemeralOwner'),
    dataLength: reader.int('dataLength'),
    childCount: reader.int('childCount'),
    pzxid: reader.zxid('pzxid'),
  }),
  (writer, stat) => {
    writeStatPrefix(writer, stat)
    writer.int(stat.dataLength)
    writer.int(stat.childCount)
    writer.zxid(stat.pzxid)
  },
)

/** The 60-byte StatPersisted record that snapshots store. */
export const persistedStat = new Codec<PersistedStat>(
  (reader) => ({
    czxid: reader.zxid('czxid'),
    mzxid: reader.zxid('mzxid'),
    ctimeMs: reader.longAsNumber('ctimeMs'),
    mtimeMs: reader.longAsNumber('mtimeMs'),
    version: reader.int('version'),
    cversion: reader.int('cversion'),
    aversion: reader.int('aversion'),
    ephemeralOwner: reader.long('ephemeralOwner'),
    pzxid: reader.zxid('pzxid'),
  }),
  (writer, stat) => {
    writeStatPrefix(writer, stat)
    writer.zxid(stat.pzxid)
  },
)
