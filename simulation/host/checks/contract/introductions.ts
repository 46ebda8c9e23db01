/**
 * Checks the ids that a learner's shell adds to FOLLOWERINFO (RECV-16.5, RECV-16.11). A leader would miss them only if
 * the learner had the data of another ensemble.
 */
import { isLeft } from 'fp-ts/lib/Either.js'
import type { ServerId } from '../../../../src/core/configuration.js'
import type { ServerEffect } from '../../../../src/server/effect.js'
import { confirmedIdOf } from '../../../../src/server/peers/history-id.js'
import { idForLeader } from '../../../../src/server/peers/identity.js'
import { databaseFold } from '../../../../src/service/snapshot.js'
import { type LearnerIdentity, QuorumDecoder } from '../../../../src/wire/quorum.js'
import { describeDifferences } from '../../../world/differences.js'
import type { HostHooks, HostStep } from '../../ensemble/observe.js'
import type { TcpSocket } from '../../system/tcp-socket.js'
import type { Context } from './context.js'

type Introduction = Pick<LearnerIdentity, 'ensembleId' | 'historyId' | 'id'>

export class IntroductionCheck implements HostHooks {
  private step: HostStep | undefined
  /** Defined while the shell executes a Connect. */
  private expected: Introduction | undefined

  constructor(private readonly context: Context) {}

  beforeEffects(step: HostStep): void {
    this.step = step
  }

  beforeEffect(id: ServerId, effect: ServerEffect): void {
    if (effect.kind !== 'Connect' || this.step === undefined) return
    const { after, config } = this.step
    this.expected = { id, ensembleId: idForLeader(config, after, effect.to), historyId: confirmedIdOf(after) }
  }

  afterEffect(): void {
    this.expected = undefined
  }

  /** Reads the first write to the leader. */
  opened(_: ServerId, socket: TcpSocket): void {
    const { expected } = this
    if (expected === undefined) return
    const write = socket.write.bind(socket)
    socket.write = (...first: readonly [Uint8Array]) => {
      socket.write = write
      this.check(expected, first[0])
      return write(...first)
    }
  }

  private check(expected: Introduction, bytes: Uint8Array): void {
    const decoded = new QuorumDecoder({ sender: 'learner', maximumLength: bytes.length, fold: databaseFold }).feed(
      bytes,
    )
    const { ensembleId, historyId, id } = (isLeft(decoded) ? undefined : decoded.right[0]?.learner) ?? {}
    const differences = describeDifferences(expected, { id, ensembleId, historyId })
    if (differences !== undefined) this.context.report('RECV-16', `sends FOLLOWERINFO with wrong ids: ${differences}`)
  }
}
