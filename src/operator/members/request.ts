/** Sends one change of the members to the ensemble. */
import { type Either, left, right } from 'fp-ts/lib/Either.js'
import type { ClientCredential } from '../../client/api/options.js'
import { isError } from '../../client/error.js'
import { lineOf } from '../../configuration/server-lines.js'
import type { Member, ServerId } from '../../core/configuration.js'
import { toBigInt } from '../../core/zxid.js'
import { openClient, REPORT_TIMEOUT_MS, type SurveyHost } from '../survey/access.js'
import { type LiveEnsemble, healthOf } from './live-ensemble.js'

/** The member to add or update, and the one to remove. */
export interface MemberRequest {
  readonly joining?: Member | undefined
  readonly leaving?: ServerId | undefined
}

const REQUEST_TIMEOUT_MS = 10_000

/**
 * Sends a request that is conditional on the version of `live.configuration`, because the decision holds only for those
 * members. Left means failed or unknown.
 */
export const sendRequest = async (
  host: SurveyHost,
  credentials: readonly ClientCredential[],
  live: LiveEnsemble,
  { joining, leaving }: MemberRequest,
): Promise<Either<string, void>> => {
  const ready = live.configuration.members.filter((member) => healthOf(live, member) === 'Ready')
  const options = { credentials, connectTimeoutMs: REPORT_TIMEOUT_MS, requestTimeoutMs: REQUEST_TIMEOUT_MS }
  const openAt = (members: readonly Member[]) => openClient(host, members.flatMap(clientAddressOf), options)
  try {
    // At the leader, the admin's certificate suffices even if the password file is outdated. But with `leaderServes=no`,
    // the leader accepts no client.
    const client = await openAt(ready.filter(({ id }) => id === live.leader.id)).catch(() => openAt(ready))
    const change = {
      joining: joining && [lineOf(joining)],
      leaving: leaving === undefined ? undefined : [leaving],
      version: toBigInt(live.configuration.version),
    }
    await client.reconfig(change).finally(() => client.close())
    return right(undefined)
  } catch (error) {
    if (!isError(error)) throw error
    return left(error.message)
  }
}

/** Uses the host of the server line, because that is the name in the member's certificate. */
const clientAddressOf = ({ clientAddress, host }: Member) => (clientAddress ? [{ host, port: clientAddress.port }] : [])
