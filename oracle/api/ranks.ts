/** Orders differences by the harm that they do to an application. */
import type { Difference } from './result.js'

/** The server crashes, or a client waits forever. */
const UNAVAILABLE = /^(?:crash|hang)\.|\.no-response\/timeout$|^clients\/(?:crash|unavailable|missing-reply)$/

/** Data, a session or its ephemeral nodes are lost, stale or left behind, or an ACL does not protect them. */
const LOSS = [
  /^(?:session\.|sequence\.not|write-after-setACL|ephemeral\.|sync\.(?!fails)|getData\.data|getChildren\.children|reply\.stale)/,
  /^(?:\w+\.fails\/NONODE|err\.(?:NONODE|NODEEXISTS|BADVERSION|NOTEMPTY|NOAUTH)\/OK)$/,
  /^clients\/(?:results|sync|early-expiry|replaced-session)$/,
]

/** Few applications depend on these fields of a stat, or on which of two errors they get. */
const COSMETIC =
  /^(?:clients\/)?stat\.(?!version|ephemeralOwner)|^err\.\w+\/(?!OK$)|^data\.null-or-empty|^multi\.header/

/** All other differences, such as a missing watch event, come between the losses and the cosmetic ones. */
const rankOf = (id: string): number => {
  if (UNAVAILABLE.test(id)) return 1
  if (LOSS.some((pattern) => pattern.test(id))) return 2
  return COSMETIC.test(id) ? 4 : 3
}

/** Sorts the most serious difference first. */
export const byRank = (one: Difference, other: Difference): number => rankOf(one.id) - rankOf(other.id)
