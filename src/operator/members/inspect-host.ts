/** Looks at the host that `zab member add` names, before it gets a folder. */
import { fourLetter } from '../../client/shell/four-letter.js'
import type { Member } from '../../core/configuration.js'
import type { Host } from '../../host/host.js'
import { waitAtMost } from '../../host/runtime/wait.js'
import { type Address, canonicalHost } from '../../addresses/host-port.js'
import { REPORT_TIMEOUT_MS } from '../survey/access.js'
import { readSummary } from '../survey/survey.js'
import type { HostInspection } from './next-step.js'

/**
 * Finds out whether a server already lives at `address`. DNS reveals an alias of a member, even if that member is down.
 * The client port reveals a running server, even under another IP address.
 */
export const inspectHost = async (
  host: Pick<Host, 'dial' | 'lookup'>,
  address: Address,
  members: readonly Member[],
): Promise<HostInspection> => {
  const [response, own, others] = await Promise.all([
    fourLetter(address, 'srvr', REPORT_TIMEOUT_MS, host.dial),
    resolve(host, address.host),
    Promise.all(members.map((member) => resolve(host, member.host))),
  ])
  const { role, silence } = readSummary(response)
  return {
    neighbours: members.filter((_, index) => others[index]?.some((ip) => own.includes(ip))),
    isResolved: own.length > 1,
    // A closed connection shows no server, because a proxy accepts connections before it has one.
    isOccupied: role !== undefined || silence === 'Untrusted' || silence === 'Expired',
  }
}

/** Returns the name with its IP addresses. It may have none yet, because the operator installs the host later. */
const resolve = async ({ lookup }: Pick<Host, 'lookup'>, name: string): Promise<readonly string[]> => {
  let ips: readonly string[] = []
  await waitAtMost(
    REPORT_TIMEOUT_MS,
    (done) =>
      void lookup(name)
        .then((found) => (ips = found))
        .then(done, done),
  )
  return [name, ...ips].map(canonicalHost)
}
