/** Explains to the operator why a server with an incomplete history waits, and when an override is unsafe (ELEC-10). */
import { isComplete, requirementOf, type Voter } from '../../core/election/incomplete.js'
import { lastZxid } from '../../core/history.js'
import { allVoters, isVotingMember } from '../../core/membership.js'
import { rules } from '../../core/rules.js'
import type { Incomplete, Peer } from '../../core/state.js'
import * as Zxids from '../../core/zxid.js'
import { initializeCommandOf } from '../storage/names.js'

/** If an incomplete history keeps this server from voting, returns the reason and the remedy. */
export const describeIncomplete = (dataDir: string, peer: Peer<unknown>): string | undefined => {
  const { incomplete, role, self } = peer
  if (incomplete === undefined || role.kind !== 'Looking' || !isVotingMember(peer, self)) return undefined
  const requirement = requirementOf(rules, peer, incomplete)
  const command = `run "${initializeCommandOf(dataDir)}" and restart this server`
  const loss = showLoss(peer, incomplete)
  switch (requirement.kind) {
    case 'Delegated':
    case 'Known':
      return undefined
    case 'Unreported':
      return (
        `${loss}, and waits for the voters that may have the data: ${requirement.voters.join(', ')}. Remedy: start them ` +
        `with the same server lines as this server. Only if they are permanently lost, or have never had data, ${command}. ` +
        'That discards writes that only those voters have'
      )
    case 'Unmet': {
      const { best } = requirement
      const lacking = allVoters(peer).filter((id) => id === self || !isComplete(incomplete.reports.get(id) ?? best))
      // All waiting servers name the same one. If the best history is complete, any incomplete server will do.
      const chosen = isComplete(best) ? lacking.reduce((one, other) => Math.min(one, other), self) : best.leader
      const action =
        chosen === self
          ? command
          : `create the file "initialize" in the dataDir of server ${chosen}, not here, and restart that server`
      return (
        `${loss}, and no voter is known to have the data. Incomplete servers: ${lacking.join(', ')}. ` +
        `Server ${best.leader} has the most recent history, up to ${Zxids.show(Zxids.max(best.zxid, Zxids.ZERO))}. ` +
        'Remedy: put back any missing files, and compare the servers with "zab check data --explain". To continue without ' +
        `the missing writes, keep all voters running, ${action}. See docs/troubleshooting.md`
      )
    }
  }
}

/** Describes the range of transactions that the server may lack. */
const showLoss = ({ history }: Voter, { loss }: Incomplete): string => {
  const last = lastZxid(history)
  if (loss.kind === 'Empty') return 'this server is new or has lost all its data'
  return loss.kind === 'Bounded' && Zxids.isAfter(loss.upTo, last)
    ? `this server has lost the transactions after ${Zxids.show(last)}, up to at least ${Zxids.show(loss.upTo)}`
    : `this server may lack transactions after ${Zxids.show(last)}`
}
