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

/** Converts the stat in a response. */
export const statOf = (stat: ServerStat): Stat =>
  withJson({ ...stat, czxid: signed(stat.czxid), mzxid: signed(stat.mzxid), pzxid: signed(stat.pzxid) })

/** `toBigInt` is unsigned, but the other clients read a zxid as a signed long. */
const signed = (zxid: Zxid): bigint => BigInt.asIntN(64, toBigInt(zxid))
