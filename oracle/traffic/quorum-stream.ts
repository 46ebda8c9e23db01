/** Decodes a connection between a learner and its leader. */
import type { Either } from 'fp-ts/lib/Either.js'
import { isLeft, left, right } from 'fp-ts/lib/Either.js'
import type { ServerId } from '../../src/core/configuration.js'
import type { Packet } from '../../src/server/packet.js'
import * as Databases from '../../src/service/database.js'
import type { Database } from '../../src/service/database.js'
import type { SnapshotFold } from '../../src/service/snapshot.js'
import { showWireError } from '../../src/wire/error.js'
import { QuorumDecoder } from '../../src/wire/quorum.js'
import type { Side } from './connection.js'

/** The maximum size of a string or buffer in bytes. Matches the server's limit for fields of quorum packets. */
const MAXIMUM_LENGTH = 0x1000_0000

/** Discards the nodes of a snapshot, because the checker needs only its zxid. */
const discardSnapshot: SnapshotFold<Database> = {
  start: () => undefined,
  add: () => undefined,
  finish: () => right(Databases.empty),
}

export class QuorumStream {
  /** Undefined until the learner identifies itself. */
  learner: ServerId | undefined
  private readonly decoders: Readonly<Record<Side, QuorumDecoder>> = {
    dialler: new QuorumDecoder({ sender: 'learner', maximumLength: MAXIMUM_LENGTH, fold: discardSnapshot }),
    listener: new QuorumDecoder({ sender: 'leader', maximumLength: MAXIMUM_LENGTH, fold: discardSnapshot }),
  }

  /** Returns the decoded packets, or a fatal stream error. */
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
