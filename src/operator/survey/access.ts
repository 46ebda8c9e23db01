/** Reaches the client ports of an ensemble from the operator's machine. */
import type { Report } from '../../admin/report.js'
import type { Client } from '../../client/api/client.js'
import type { ClientCredential } from '../../client/api/options.js'
import { fourLetter } from '../../client/shell/four-letter.js'
import { establish, transportOver } from '../../client/shell/transport.js'
import type { Host } from '../../host/host.js'
import { globalClock } from '../../host/runtime/clock.js'
import type { Address } from '../../addresses/host-port.js'
import { type Access, type Membership, survey } from './survey.js'

/** For an ensemble with TLS, `dial` performs the handshake. */
export type SurveyHost = Pick<Host, 'dial' | 'lookup' | 'reset' | 'randomBytes'>

/** The credentials and the time limits of a short session. */
export interface SessionOptions {
  readonly credentials: readonly ClientCredential[]
  readonly connectTimeoutMs: number
  readonly requestTimeoutMs: number
}

/** Opens a session at the first of the servers that grants one. Rejects with a ZooKeeperError. */
export const openClient = (host: SurveyHost, servers: readonly Address[], options: SessionOptions): Promise<Client> => {
  // The client reports only the errors of callbacks here, and the operator's sessions have none.
  const reportError = (error: unknown): never => {
    throw error
  }
  const { randomBytes } = host
  const transport = transportOver({ network: host, clock: globalClock, randomBytes, reportError }, servers, options)
  return establish(transport, '', options)
}

/** Returns the ways to ask any server. Only Apache ZooKeeper may need the credentials. */
export const accessFrom = (
  host: SurveyHost,
  timeoutMs: number,
  credentials: SessionOptions['credentials'] = [],
): Access => ({
  send: (address, word) => fourLetter(address, word, timeoutMs, host.dial),
  readMembership: (address) =>
    openClient(host, [address], { credentials, connectTimeoutMs: timeoutMs, requestTimeoutMs: timeoutMs })
      .then((client) => readMembership(client).finally(() => client.close()))
      .catch(() => undefined),
})

/** The top byte of a session id is the id of the server that has issued it. */
const readMembership = async (client: Client): Promise<Membership> => ({
  id: Number(BigInt.asUintN(8, client.sessionId >> 56n)),
  text: (await client.config()).text,
})

/** A command that needs only reports waits this long for a host that is down. */
export const REPORT_TIMEOUT_MS = 2000

/** Returns the reports of the servers at these addresses, and of the members that they list. It opens no session. */
export const askForReports = async (
  { dial }: Pick<Host, 'dial'>,
  addresses: readonly Address[],
): Promise<readonly Report[]> => {
  const results = await survey(addresses, {
    send: (address, word) => fourLetter(address, word, REPORT_TIMEOUT_MS, dial),
    readMembership: () => Promise.resolve(undefined),
  })
  return results.flatMap(({ report }) => report ?? [])
}
