/**
 * Checks that src/client restores its session on every new connection (CLIENT). Servers keep credentials and watches
 * per connection, so no check of a server can tell that the client forgot one.
 *
 * The client must first resend its credentials, because an ACL may hide the events of its watches. It must then restore
 * exactly the watches that a server has set and that have not fired. Only then may it send other requests.
 */
import type { ClientOperation, Notice } from '../../src/client/protocol.js'
import type { ErrorName } from '../../src/service/error.js'
import { errorNameOf } from '../../src/service/error.js'
import type { Request } from '../../src/service/request.js'
import { kindOfMode, kindsOfType } from '../../src/service/watcher-type.js'
import { fires, watchSetBy } from '../../model/consistency/checkers/watches.js'
import type { Call } from '../../model/consistency/history/history.js'
import { isCompleted } from '../../model/consistency/history/history.js'
import { showRequest, watchListsOf } from '../world/reports/show-request.js'
import type { Report, WorldHooks } from '../world/world-hooks.js'

/** Returns hooks that check the current session of each client. */
export const checkRestoration = (report: Report): WorldHooks => {
  const sessions = new Map<string, SessionCheck>()
  const sessionOf = (client: string): SessionCheck =>
    sessions.getOrInsertComputed(client, () => new SessionCheck((what) => report('CLIENT', `${client} ${what}`)))
  return {
    clientSending: (client, request) => sessionOf(client).sending(request),
    clientNotified: (client, notice, call) => {
      sessionOf(client).onNotice(notice, call)
      if (notice.kind === 'SessionEnded') sessions.delete(client)
    },
  }
}

/** The check of one session. Credentials and watches are stored as their descriptions. */
class SessionCheck {
  /** The credentials that a server has accepted. */
  private readonly credentials = new Set<string>()
  private readonly watches = new Set<string>()
  /** The credentials and watches that the client has yet to send on the current connection. */
  private missing = { credentials: new Set<string>(), watches: new Set<string>() }

  constructor(private readonly report: (what: string) => void) {}

  /** Checks a request that the client is about to send. */
  sending(request: Request): void {
    const { credentials, watches } = this.missing
    if (request.op === 'auth') return void credentials.delete(showRequest(request))
    for (const credential of credentials) this.report(`sends ${request.op} before it has resent ${credential}`)
    if ('relativeZxid' in request) {
      for (const watch of watchListsOf(request).flatMap(([kind, paths]) => paths.map((path) => showWatch(kind, path))))
        if (!watches.delete(watch)) this.report(`restores the ${watch}, which the session does not have`)
    } else for (const watch of watches) this.report(`sends ${request.op} before it has restored the ${watch}`)
  }

  /** Follows the session. `call` is the call of the client history that the notice completes, if any. */
  onNotice(notice: Notice<ClientOperation>, call: Call | undefined): void {
    switch (notice.kind) {
      case 'SessionConnected':
        this.missing = { credentials: new Set(this.credentials), watches: new Set(this.watches) }
        return
      case 'Completed': {
        const watch = call !== undefined && isCompleted(call) ? watchSetBy(call) : undefined
        if (watch !== undefined) this.watches.add(showWatch(watch.kind, watch.path))
        if (notice.outcome.kind === 'Answered') this.onResponse(notice.token, errorNameOf(notice.outcome.reply.error))
        return
      }
      case 'WatchFired': {
        const { type, path } = notice.notification
        for (const kind of ONE_SHOT) if (fires(type, kind)) this.watches.delete(showWatch(kind, path))
        return
      }
      case 'SessionEnded':
        // These clients send only digest credentials, which a server always accepts. NOAUTH must not end a session.
        if (notice.reason === 'AuthenticationFailed')
          this.report('ends its session, although no credential was rejected')
        return
      default:
    }
  }

  /** Records an accepted credential, or a watch that a request has added or removed explicitly. */
  private onResponse(operation: ClientOperation, error: ErrorName): void {
    if (operation.op === 'auth' && error === 'OK') this.credentials.add(showRequest(operation))
    if (operation.op === 'addWatch' && error === 'OK') {
      const kind = kindOfMode(operation.mode)
      if (kind !== undefined) this.watches.add(showWatch(kind, operation.path))
    }
    if (operation.op === 'removeWatches' && (error === 'OK' || error === 'NOWATCHER')) {
      const kinds = kindsOfType(operation.watcherType) ?? []
      // A server stores a watch on a missing node as a data watch.
      for (const kind of kinds.includes('data') ? [...kinds, 'exist'] : kinds)
        this.watches.delete(showWatch(kind, operation.path))
    }
  }
}

const ONE_SHOT = ['data', 'exist', 'child'] as const

const showWatch = (kind: string, path: string): string => `${kind} watch on ${path}`
