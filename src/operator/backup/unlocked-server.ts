/** Apache ZooKeeper takes no lock, so a backup asks its client port whether it runs without a quorum. */
import { exists, isLeft } from 'fp-ts/lib/Either.js'
import { REPORT_WORD } from '../../admin/report.js'
import { fourLetter } from '../../client/shell/four-letter.js'
import type { LockOwner } from '../../host/lock.js'
import type { Dial } from '../../host/socket.js'
import { type Address, showAddress } from '../../addresses/host-port.js'
import { REPORT_TIMEOUT_MS } from '../survey/access.js'
import { readSummary } from '../survey/survey.js'

/**
 * Returns the problem of a server at the client address of a directory that has no lock, or `None` if there is none.
 * A Zab server would have locked its directory, so one that responds uses another.
 */
export const askUnlockedServer = async (dial: Dial, address: Address): Promise<LockOwner> => {
  const send = (word: string) => fourLetter(address, word, REPORT_TIMEOUT_MS, dial)
  const response = await send('srvr')
  const { role } = readSummary(response)
  const where = `at ${showAddress(address)}`
  if (role === undefined)
    return isLeft(response) && response.left.includes('ECONNREFUSED')
      ? { kind: 'None' }
      : { kind: 'Unknown', reason: `a server may run ${where}, but does not respond to srvr in plaintext` }
  if (role !== 'not serving' && role !== 'read-only') return { kind: 'None' }
  const isZab = exists((report: string) => report.startsWith('{'))(await send(REPORT_WORD))
  return isZab ? { kind: 'None' } : { kind: 'NotReady', reason: `Apache ZooKeeper ${where} has no quorum` }
}
