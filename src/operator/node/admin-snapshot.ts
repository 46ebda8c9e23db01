/** Downloads a snapshot from the admin server of a running server. */
import type { IncomingMessage } from 'node:http'
import { request } from 'node:http'
import { text } from 'node:stream/consumers'
import { isRight } from 'fp-ts/lib/Either.js'
import * as t from 'io-ts'
import { showAddress } from '../../addresses/host-port.js'
import type { ClientCredential } from '../../client/node/index.js'
import type { Address } from '../../transport/address.js'
import { problemOf } from '../../host/runtime/problem.js'
import type { Transport } from '../../host/transport.js'
import { readJson } from '../../text/json.js'
import { plainLine } from '../../text/plain-text.js'
import type { Source } from '../backup/back-up.js'

/** The address of an admin server and the credential to send to it. */
export interface AdminServer {
  readonly address: Address
  readonly credential: ClientCredential | undefined
  /** Opens a TLS or plaintext connection. */
  readonly dial: Transport['dial']
}

/** Returns the source of a backup that asks an admin server. */
export const adminSource =
  (server: AdminServer): Source =>
  () =>
    requestSnapshot(server)

const MAX_REASON_LENGTH = 500

/** A server may serialize its whole tree before it sends the first byte. */
const IDLE_TIMEOUT_MS = 300_000

/** Advice to append to an error, by HTTP status. */
const REMEDIES: Readonly<Record<number, string>> = {
  401: '. Authenticate with --auth digest:user:password',
  403: ". Authenticate as the superuser with --auth, or pass the server's zoo.cfg instead of its address",
  429: '. Retry later, or use another server',
}

/** Requests a snapshot from an admin server and returns its content. Rejects with advice if the server sends none. */
const requestSnapshot = async ({ address, credential, dial }: AdminServer): Promise<AsyncIterable<Uint8Array>> => {
  const name = showAddress(address)
  const headers = credential === undefined ? {} : { Authorization: authorizationOf(credential) }
  const response = await new Promise<IncomingMessage>((resolve, reject) => {
    const outgoing = request({ ...address, path: '/commands/snapshot', headers, createConnection: () => dial(address) })
    outgoing.setTimeout(IDLE_TIMEOUT_MS, () =>
      outgoing.destroy(new Error(`no response for ${IDLE_TIMEOUT_MS / 1000} s`)),
    )
    outgoing.on('response', resolve).on('error', reject).end()
  }).catch((error: unknown) => {
    const port = 'Use the admin port (admin.serverPort, default 8080), and add --tls-ca if it requires TLS'
    throw new Error(`${name}: ${problemOf(error)}. ${port}`)
  })
  if (response.headers['content-type'] !== 'application/octet-stream')
    throw new Error(
      `${name}: ${plainLine(reasonIn(await text(response)), MAX_REASON_LENGTH)}${REMEDIES[response.statusCode ?? 0] ?? ''}`,
    )
  return download(name, response)
}

/** Passes a response body through. If the transfer fails, the error names the server and a remedy. */
async function* download(name: string, body: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array, void> {
  try {
    yield* body
  } catch (cause) {
    throw new Error(`${name}: the download ended early: ${problemOf(cause)}. Retry, or use another server`, { cause })
  }
}

const errorResponse = t.type({ error: t.string })

/** Returns the `error` field of an admin server's response, or the whole body if it has no such field. */
const reasonIn = (response: string): string => {
  const read = readJson(errorResponse, response)
  return isRight(read) ? read.right.error : response
}

/**
 * Returns the header's value with one character per byte. Apache ZooKeeper reads Latin-1, so only other text is sent as
 * UTF-8. Throws if HTTP would change the password.
 */
const authorizationOf = ({ auth, scheme }: ClientCredential): string => {
  const login = typeof auth === 'string' ? auth : new TextDecoder().decode(auth)
  if (/[^\t -~\u{80}-\u{10ffff}]|[\t ]$/u.test(login))
    throw new Error(
      "HTTP cannot carry a password with a control character or a final space. Pass the server's zoo.cfg instead of its address",
    )
  const isLatin1 = Buffer.from(login, 'latin1').toString('latin1') === login
  return `${scheme} ${isLatin1 ? login : Buffer.from(login).toString('latin1')}`
}
