/** Where a browser finds the leader's status page. The server lines do not say, so the leader announces it. */
import type { Member } from '../core/configuration.js'
import { isLoopbackHost, isWildcardHost, showAddress } from '../addresses/host-port.js'
import type { StatusAddress } from '../wire/annotations.js'

export type LeaderPage =
  | { readonly kind: 'Reachable'; readonly url: string }
  /** The page listens on loopback, and the leader may be on another machine than this server. */
  | { readonly kind: 'Local'; readonly url: string }
  | { readonly kind: 'Unannounced' }

/** Returns the page of `leader`, given the address on which its admin server listens. */
export const leaderPageOf = (leader: Member, announced: StatusAddress | undefined): LeaderPage => {
  if (announced === undefined) return { kind: 'Unannounced' }
  const { port, scheme } = announced
  const host = isWildcardHost(announced.host) ? leader.host : announced.host
  const kind = isLoopbackHost(host) && !isLoopbackHost(leader.host) ? 'Local' : 'Reachable'
  return { kind, url: `${scheme}://${showAddress({ host, port })}/` }
}
