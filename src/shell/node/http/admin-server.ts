/** Routes of the admin server: JSON commands, health probes and the status page. src/admin implements them. */
import { hash } from 'node:crypto'
import type { AdminTarget, Whitelist } from '../../../admin/commands.js'
import { ALL_COMMANDS, commandOf, needsSuperuser, NOT_SERVING } from '../../../admin/commands.js'
import { readinessOf, showReadiness } from '../../../admin/ensemble.js'
import type { JsonObject } from '../../../admin/json.js'
import { jsonChunks } from '../../../admin/json.js'
import type { Rates } from '../../../admin/recent-rates.js'
import { statusPage } from '../../../admin/status-page.js'
import { STATUS_SCRIPT } from '../../../admin/status-script.js'
import { isCrossSite } from './guard.js'
import type { HttpResponse, HttpRequest } from './http-port.js'
import { text } from './http-port.js'
import { type Authenticate, checkSuperuser } from './superuser.js'
import { pluralize } from '../../../text/quantities.js'

export interface AdminServerHost {
  readonly server: AdminTarget
  readonly commandUrl: string
  readonly rates: () => readonly Rates[]
  readonly whitelist: Whitelist
  readonly authenticate: Authenticate
  /** Handles the `snapshot` command, which sends the whole database. */
  readonly snapshot: () => HttpResponse | Promise<HttpResponse>
}

/** Returns the request handler of the admin server. Unknown paths get status 404. */
export const makeAdminHandler =
  (host: AdminServerHost) =>
  (request: HttpRequest): HttpResponse | Promise<HttpResponse> => {
    const { commandUrl, rates, server } = host
    const { path } = request
    if (path === '/') return page(statusPage(server.view(), rates(), commandUrl))
    if (path === '/livez') return text(200, 'ok\n')
    if (path === '/readyz') {
      const checks = readinessOf(server.view())
      return text(checks.every(({ holds }) => holds) ? 200 : 503, showReadiness(checks))
    }
    if (path === commandUrl || path === `${commandUrl}/`) return commandList(commandUrl)
    if (path.startsWith(`${commandUrl}/`)) return handleCommand(host, request, path.slice(commandUrl.length + 1))
    return text(
      404,
      `Not found. Commands are at ${commandUrl}. Metrics use a separate port (see docs/monitoring.md).\n`,
    )
  }

/** These headers forbid external resources, every script but that of the status page, and embedding in a frame. */
export const PAGE_HEADERS = {
  'Content-Security-Policy':
    `default-src 'none'; script-src 'sha256-${hash('sha256', STATUS_SCRIPT, 'base64')}'; connect-src 'self'; ` +
    "style-src 'unsafe-inline'; frame-ancestors 'none'; base-uri 'none'",
  'Referrer-Policy': 'no-referrer',
}

const page = (body: string): HttpResponse => ({
  status: 200,
  type: 'text/html; charset=utf-8',
  headers: PAGE_HEADERS,
  body,
})

const commandList = (commandUrl: string): HttpResponse =>
  page(ALL_COMMANDS.map(({ names: [name] }) => `<a href="${commandUrl}/${name}">${name}</a>\n<br/>\n`).join(''))

const RESTORE_UNSUPPORTED =
  'Restoring into a running ensemble is not supported. Stop all servers and run zab restore, ' +
  'or copy a subtree with zab cli dump and zab cli load. See docs/runbook.md#restore and docs/troubleshooting.md#recover-a-subtree.'

/** Runs the admin command with this name or alias. An unknown, forbidden or unavailable command gets a JSON error. */
const handleCommand = (
  host: AdminServerHost,
  request: HttpRequest,
  name: string,
): HttpResponse | Promise<HttpResponse> => {
  if (name === 'restore' || name === 'rest') return failure('restore', RESTORE_UNSUPPORTED, 501)
  const named = ALL_COMMANDS.find(({ names }) => names.includes(name))
  if (named === undefined) return failure(name, `Unknown command: ${name}`)
  const [primary] = named.names
  const refusal = needsSuperuser(named, host.whitelist) ? checkSuperuser(host.authenticate, request) : undefined
  if (refusal !== undefined) return failure(primary, refusal.reason, refusal.status)
  // Only `snapshot` has no JSON form.
  const command = commandOf(name)
  if (command === undefined) return host.snapshot()
  if (command.isMutating === true && isCrossSite(request.headers))
    return failure(name, 'cross-site requests may not run commands that change state', 403)
  const view = host.server.view()
  if (view.metrics.mode === 'not serving' && command.isAlwaysAvailable !== true) return failure(primary, NOT_SERVING)
  const result = command.json(view, host.server, request.query)
  return typeof result === 'string' ? failure(primary, result) : json(result, primary, null)
}

/** Returns an error response. As in ZooKeeper, the default status is 200 and the `error` field reports the failure. */
export const failure = (command: string, reason: string, status = 200): HttpResponse =>
  json({}, command, reason, status)

/** Returns a command's JSON response. If the size limit truncates it, the `error` field reports that instead. */
const json = (fields: JsonObject, command: string, error: string | null, status = 200): HttpResponse => ({
  status,
  type: 'application/json',
  body: jsonChunks(fields, (omitted) => ({
    command,
    error:
      omitted === 0
        ? error
        : `${pluralize(omitted, 'entry', 'entries')} omitted because the response reached its size limit`,
  })),
})
