/** What a learner and its leader say on their connection. */
import type { Either } from 'fp-ts/lib/Either.js'
import { isLeft, left, right } from 'fp-ts/lib/Either.js'
import type { ServerId } from '../../../src/core/configuration.js'
import type { Packet } from '../../../src/server/packet.js'
import * as Databases from '../../../src/service/database.js'
import type { Database } from '../../../src/service/database.js'
import type { SnapshotFold } from '../../../src/service/snapshot.js'
import { showWireError } from '../../../src/wire/error.js'
import { QuorumDecoder } from '../../../src/wire/quorum/decode.js'
import type { Side } from '../tcp/connection.js'

/** Of one string or buffer, in bytes: as much as our own servers take from each other (`limits.longestPacketFieldBytes`). */
const MAXIMUM_LENGTH = 0x1000_0000

/** Of a snapshot only its zxid matters here: none of its nodes is kept. */
const nothing: SnapshotFold<Database> = {
  start: () => undefined,
  add: () => undefined,
  finish: () => right(Databases.empty),
}

export class QuorumStream {
  /** Undefined until it has said who it is; some of Apache's observers never do. */
  learner: ServerId | undefined
  private readonly decoders: Readonly<Record<Side, QuorumDecoder>> = {
    dialler: new QuorumDecoder({ sender: 'learner', maximumLength: MAXIMUM_LENGTH, fold: nothing }),
    listener: new QuorumDecoder({ sender: 'leader', maximumLength: MAXIMUM_LENGTH, fold: nothing }),
  }

  /** Left: in words, why nothing more can be read. */
  feed(from: Side, bytes: Uint8Array): Either<string, readonly Packet[]> {
    const decoded = this.decoders[from].feed(bytes)
    if (isLeft(decoded)) return left(showWireError(decoded.left))
    return right(
      decoded.right.map(({ packet, learner }) => {
        this.learner ??= learner?.id
        return packet
      }),
    )
  }
}
