/** What the clients of a run lose. The tests compare these facts with the run's frames. */
import type { ServerId } from '../../../../src/core/configuration.js'

export type ClientLoss =
  /** The final leader lacks this number of acknowledged writes. */
  | { readonly kind: 'writes'; readonly count: number }
  /** The create was acknowledged, but a later sync and read on the server does not find the node. */
  | { readonly kind: 'missing'; readonly path: string; readonly server: ServerId }
  /** A read on `first` finds the node, and a later sync and read on `second` does not. No client deletes it. */
  | { readonly kind: 'reverted'; readonly path: string; readonly first: ServerId; readonly second: ServerId }
  /** The last write gets no acknowledgement for at least this long. */
  | { readonly kind: 'outage'; readonly seconds: number }
  /** An ephemeral node outlives its session, so another client cannot create it. */
  | { readonly kind: 'orphaned-lock'; readonly path: string }
  /** Two live sessions have both created the same ephemeral node. */
  | { readonly kind: 'two-owners'; readonly path: string }
  /** The run breaks a rule, but harms no client. */
  | { readonly kind: 'none'; readonly risk: string }

/** Describes the loss in one or two sentences. */
export const describeLoss = (loss: ClientLoss): string => {
  switch (loss.kind) {
    case 'writes':
      return loss.count === 1
        ? 'The client received an acknowledgement for a write that the new leader does not have.'
        : `The client received acknowledgements for ${loss.count} writes that the new leader does not have.`
    case 'missing':
      return (
        `The creation of ${loss.path} was acknowledged. ` +
        `A client of server ${loss.server} cannot find that node, even after a sync.`
      )
    case 'reverted':
      return (
        `A client read ${loss.path} on server ${loss.first}. ` +
        `Its next read, on server ${loss.second}, finds no such node, although no client deleted it.`
      )
    case 'outage':
      return (
        `The client could not write for more than ${loss.seconds} seconds. ` +
        'Correct servers complete the same write within one second.'
      )
    case 'orphaned-lock':
      return (
        `The session that held ${loss.path} has ended, but the node remains. ` +
        'The second client cannot acquire the lock.'
      )
    case 'two-owners':
      return (
        `Both clients created the ephemeral node ${loss.path}, and both sessions are alive. ` +
        'Each client acts as the only owner of the lock.'
      )
    case 'none':
      return `No client loses anything in this run. ${loss.risk}`
  }
}
