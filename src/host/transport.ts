/** Hides the difference between plaintext and TLS. A port receives a socket once it is ready for its data. */
import type { Expiry } from '../admin/view.js'
import type { Revocations } from '../configuration/revocations.js'
import type { ServerCertificate } from '../server/peers/admission.js'
import type { Dial, Socket } from './socket.js'

export interface Transport {
  /**
   * Calls `ready` with the socket to use once any handshake completes. If the handshake fails or times out, closes the
   * connection without calling `ready`.
   * @param isUseful while it returns false, the transport may briefly postpone an expensive handshake
   */
  readonly accept: (accepted: Socket, ready: (socket: Socket) => void, isUseful?: () => boolean) => void
  readonly dial: Dial
  /** Returns the peer of a TLS socket, or undefined for a plaintext socket. */
  readonly tlsPeerOf?: (socket: Socket) => TlsPeer | undefined
}

/** The remote end of a TLS connection. It may have no verified certificate. */
export interface TlsPeer {
  /** Returns whether the peer has presented a trusted certificate. */
  readonly hasCertificate: () => boolean
  /** Returns the subject of the verified certificate in the format that ACLs use, or undefined if there is none. */
  readonly subject: () => string | undefined
  /** Returns a verified server certificate from `zab init`, or undefined for any other certificate. */
  readonly serverCertificate: () => ServerCertificate | undefined
  /** Returns whether a verified certificate names the host. */
  readonly isValidForHost: (host: string) => boolean
}

/** Returns the transport without a handshake. */
export const plaintextOver = (dial: Dial): Transport => ({ accept: (accepted, ready) => ready(accepted), dial })

/** The transports of a server's ports. */
export interface Transports {
  /** The transport for quorum and election connections. */
  readonly servers: Transport
  /** The transport for `clientPort`. */
  readonly clients: Transport
  /** The transport for `secureClientPort`, if configured. */
  readonly secureClients: Transport
  /** The transport for the admin server. */
  readonly admin: Pick<Transport, 'accept'>
  /** Returns the expiry times of all certificates in use, without duplicates. */
  readonly expiries: () => readonly Expiry[]
  /** Returns the revocations in force, or undefined without TLS. */
  readonly revocations: () => Revocations | undefined
  readonly stop: () => void
}

/** Returns the transports of a server without TLS. */
export const plaintextTransports = (dial: Dial): Transports => {
  const plain = plaintextOver(dial)
  const ports = { servers: plain, clients: plain, secureClients: plain, admin: plain }
  return { ...ports, expiries: () => [], revocations: () => undefined, stop: () => undefined }
}
