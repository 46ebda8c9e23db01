/**
 * Enforces the revocations of `zab init --revoke` on all TLS ports of a server. The server also keeps them in its own
 * file beside the trust store, so that installing an older trust store undoes none.
 */
import { open, rename, writeFile } from 'node:fs/promises'
import path from 'node:path'
import type { TLSSocket } from 'node:tls'
import { type Either, isLeft, left, right } from 'fp-ts/lib/Either.js'
import { isGeneratedAuthority } from '../../../configuration/generated.js'
import {
  isRevoked,
  mergeRevocations,
  NO_REVOCATIONS,
  type Revocable,
  revocationBlocksOf,
  type Revocations,
  revocationsBeyond,
  revocationsIn,
  showRevocations,
} from '../../../configuration/revocations.js'
import type { StoredRevocations } from '../../../configuration/tls-settings.js'
import { smallFiles } from '../../../host/node/small-file.js'
import type { EndingLog } from '../../../host/runtime/endings.js'
import { problemOf } from '../../../host/runtime/problem.js'
import { readText } from '../../../host/small-file.js'
import { remoteOf } from '../../listener.js'
import type { StoreProblem } from './store.js'

const revocationsFileOf = (trustStore: string): string => `${trustStore}.revoked`

/** Returns the revocations that a server has ever loaded from this trust store. */
export const readRemembered = async (trustStore: string): Promise<Either<StoreProblem, Revocations>> => {
  const file = revocationsFileOf(trustStore)
  const text = await readText(smallFiles, file)
  if (isLeft(text)) {
    const { code, reason, remedy } = text.left
    return code === 'ENOENT'
      ? right(NO_REVOCATIONS)
      : left({ code: 'Unreadable', reason: `${file}: ${reason}`, remedy })
  }
  const read = revocationsIn(text.right)
  const remedy = `run zab member refresh, install this server's authority.pem from its folder, and then delete ${file}`
  return read !== undefined && read.size > 0
    ? right(read)
    : left({ code: 'Damaged', reason: `${file} is damaged`, remedy })
}

const remember = async (file: string, revocations: Revocations): Promise<void> => {
  await writeFile(`${file}.tmp`, revocationBlocksOf(revocations).join(''), { flush: true, mode: 0o600 })
  await rename(`${file}.tmp`, file)
  const directory = await open(path.dirname(file))
  await directory.sync().finally(() => directory.close())
}

export class RevokedClients {
  /** Only grows. */
  private revocations = NO_REVOCATIONS
  /** The open connections that a revocation could close. */
  private readonly admitted = new Map<TLSSocket, Revocable>()
  /** Orders the writes, because several ports usually load one trust store. */
  private writing = Promise.resolve()

  constructor(private readonly log: EndingLog) {}

  /** The revocations in force. */
  get current(): Revocations {
    return this.revocations
  }

  /** Closes a connection with a revoked certificate, now or later. Returns whether it is still open. */
  admit(socket: TLSSocket): boolean {
    const { issuer, serialNumber = '', subject } = socket.getPeerX509Certificate() ?? {}
    if (!isGeneratedAuthority(issuer)) return true
    const certificate = { issuer, serialNumber, subject }
    socket.once('close', () => this.admitted.delete(socket))
    this.admitted.set(socket, certificate)
    return this.check(socket, certificate)
  }

  /** Adds the revocations of a trust store that has just been loaded. */
  add({ listed, remembered, trustStore }: StoredRevocations): void {
    const { log } = this
    const added = revocationsBeyond(this.revocations, mergeRevocations([listed, remembered]))
    this.revocations = mergeRevocations([this.revocations, added])
    for (const [socket, certificate] of added.size === 0 ? [] : this.admitted) this.check(socket, certificate)
    const missing = revocationsBeyond(listed, remembered)
    if (missing.size > 0)
      log.error(
        `${trustStore} lacks the revocations ${showRevocations(missing)}, which stay in force`,
        'tls.revocation-at-risk',
      )
    const mustWrite = revocationsBeyond(remembered, this.revocations).size > 0
    this.writing = this.writing
      .then(() => (mustWrite ? remember(revocationsFileOf(trustStore), this.revocations) : undefined))
      .catch((error: unknown) =>
        log.error(`cannot record the revocations: ${problemOf(error)}`, 'tls.revocation-at-risk'),
      )
      .then(() => {
        if (added.size > 0) log.info(`refuses the revoked certificates ${showRevocations(added)}`, 'tls.revoked')
      })
  }

  private check(socket: TLSSocket, certificate: Revocable): boolean {
    if (!isRevoked(this.revocations, certificate)) return true
    const reason = { code: 'certificate_revoked', detail: certificate.subject ?? '' } as const
    this.log.ended({ subject: 'tls', name: `connection from ${remoteOf(socket)}`, reason })
    this.admitted.delete(socket)
    socket.destroy()
    return false
  }
}
