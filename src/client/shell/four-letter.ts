/** A client for ZooKeeper's four-letter commands. */
import type { Either } from 'fp-ts/lib/Either.js'
import { left, right } from 'fp-ts/lib/Either.js'
import type { Address } from '../../addresses/host-port.js'
import { problemOf } from '../../host/runtime/problem.js'
import type { Dial } from '../../host/socket.js'
import { limits } from '../../configuration/limits.js'

/** The maximum response size. It is large enough for a server's longest listing, even with multi-byte characters. */
const MAX_RESPONSE_BYTES = 4 * limits.listingCharacters

/** The error message for a server that closes the connection without responding. */
export const CLOSED_WITHOUT_RESPONSE =
  'connection closed without a response. Remedy: if the port uses TLS, set ZAB_CLIENT, or add --tls-ca and --tls-key. The server logs a refused certificate'

/** Returns true if the server rejected the command because it is not on the whitelist. */
export const isNotOnWhitelist = (response: string): boolean =>
  / is not executed because it is not in the whitelist\.\n?$/.test(response)

/** Sends a four-letter command. Resolves within `timeoutMs` to the full response, or to Left with an error message. */
export const fourLetter = (
  { host, port }: Address,
  word: string,
  timeoutMs: number,
  dial: Dial,
): Promise<Either<string, string>> =>
  new Promise((resolve) => {
    const parts: Buffer[] = []
    let bytes = 0
    const socket = dial({ host, port })
    const end = (result: Either<string, string>): void => {
      clearTimeout(timer)
      socket.destroy()
      resolve(result)
    }
    // A plaintext server may ignore a TLS handshake, which causes a timeout.
    const remedy = 'encrypted' in socket ? '. If the port does not use TLS, connect without it' : ''
    let cause = ''
    const timer = setTimeout(() => end(left(`timed out after ${timeoutMs} ms${cause}`)), timeoutMs)
    socket
      .on('connect', () => {
        cause = `, although the port is open. The server may be loading its data, or be frozen${remedy}`
        socket.write(word)
      })
      .on('data', (part: Buffer) => {
        parts.push(part)
        bytes += part.length
        if (bytes > MAX_RESPONSE_BYTES) end(left(`the response exceeds ${MAX_RESPONSE_BYTES} bytes`))
      })
      .on('end', () => end(right(Buffer.concat(parts).toString())))
      .on('error', (error) => end(left(problemOf(error))))
  })
