/** The stat that applications see. It differs from the server's, whose zxids are objects that `<` cannot compare. */
import type { Zxid } from '../../core/zxid.js'
import { toBigInt } from '../../core/zxid.js'
import type { Stat as ServerStat } from '../../service/stat.js'
import type { JsonWritable } from './json.js'
import { withJson } from './json.js'

/**
 * A node's metadata, as in ZooKeeper's `Stat`. A zxid is the signed 64-bit integer `epoch << 32 | counter`, as in the
 * Java client and kazoo, so a later transaction has a greater zxid.
 */
export interface Stat extends Omit<ServerStat, 'czxid' | 'mzxid' | 'pzxid'>, JsonWritable {
  /** The zxid of the transaction that created the node. */
  readonly czxid: bigint
  /** The zxid of the last change of its data, or of its creation. */
  readonly mzxid: bigint
  /** The zxid of the last creation or deletion of a child, or of its own creation. */
  readonly pzxid: bigint
}

export const statOf = (stat: ServerStat): Stat =>
  withJson({ ...stat, czxid: signed(stat.czxid), mzxid: signed(stat.mzxid), pzxid: signed(stat.pzxid) })

/** A stat without the fields that change without a watch event for the node, which a cache cannot keep current. */
export type CachedStat = Omit<Stat, 'pzxid' | 'cversion' | 'childCount' | 'aversion'>

/** Converts the stat in a response for a cache. */
export const cachedStatOf = (stat: ServerStat): CachedStat => {
  const { ctimeMs, mtimeMs, version, ephemeralOwner, dataLength } = stat
  const [czxid, mzxid] = [signed(stat.czxid), signed(stat.mzxid)]
  return withJson({ czxid, mzxid, ctimeMs, mtimeMs, version, ephemeralOwner, dataLength })
}

/** `toBigInt` is unsigned, but the other clients read a zxid as a signed long. */
const signed = (zxid: Zxid): bigint => BigInt.asIntN(64, toBigInt(zxid))
