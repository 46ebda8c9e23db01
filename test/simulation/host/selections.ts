/** Selections of the checks of whole servers, for tests whose injected bug an earlier check would report. */
import type { HostCheckSelection } from '../../../simulation/host/checks/table.js'

/** Omits the checks that compare a server's messages with those that it has received, so a test may forge packets. */
export const WITHOUT_MESSAGE_CHECKS: HostCheckSelection = { senders: false, knowledge: false }

/** Keeps only the checks of what clients and the operator can see. */
export const FROM_OUTSIDE: HostCheckSelection = {
  ...WITHOUT_MESSAGE_CHECKS,
  contract: false,
  elections: false,
  votes: false,
}
