/** The admin server: commands as JSON, probes, and a page for people. What is asked is answered by src/shell/admin. */
import type { AdminCommand } from '../admin/commands.js'
import { ALL_COMMANDS, commandOf, SNAPSHOT } from '../admin/commands.js'
import type { Administered } from '../admin/four-letter-words.js'
import { NOT_SERVING } from '../admin/four-letter-words.js'
import type { Rates } from '../admin/recent-rates.js'
import type { Field } from '../admin/json.js'
import { jsonPieces } from '../admin/json.js'
import { readinessOf, showReadiness } from '../admin/readiness.js'
import { statusPage } from '../admin/status-page.js'
import { isFromOtherSite } from './guard.js'
import type { HttpAnswer, HttpRequest } from './http-port.js'
import { text } from './http-port.js'

export interface AdminServerHost {
  readonly server: Administered
  readonly commandUrl: string
  readonly rates: () => readonly Rates[]
  /** `snapshot`: the whole state as a file, for who may have it. */
  readonly snapshot: (request: HttpRequest) => HttpAnswer | Promise<HttpAnswer>
}

export const answerAdmin =
  (host: AdminServerHost) =>
  (request: HttpRequest): HttpAnswer | Promise<HttpAnswer> => {
    const { commandUrl, rates, server } = host
    const { path } = request
    if (path === '/')
      return {
        status: 200,
        type: 'text/html; charset=utf-8',
        headers: PAGE_HEADERS,
        body: statusPage(server.view(), rates(), commandUrl),
      }
    if (path === '/livez') return text(200, 'ok\n')
    if (path === '/readyz') {
      const checks = readinessOf(server.view())
      return text(checks.every(({ holds }) => holds) ? 200 : 503, showReadiness(checks))
    }
    if (path === commandUrl || path === `${commandUrl}/`) return commandList(commandUrl)
    if (path.startsWith(`${commandUrl}/`)) return answerCommand(host, request, path.slice(commandUrl.length + 1))
    return text(
      404,
      `there is nothing here; the commands are at ${commandUrl}, metrics at a port of their own (docs/monitoring.md)\n`,
    )
  }

// --- parts

/** The page asks for nothing, and is shown in no other. */
const PAGE_HEADERS = {
  'Content-Security-Policy': "default-src 'none'; style-src 'unsafe-inline'; frame-ancestors 'none'; base-uri 'none'",
  'Referrer-Policy': 'no-referrer',
}

const commandList = (commandUrl: string): HttpAnswer => ({
  status: 200,
  type: 'text/html; charset=utf-8',
  headers: PAGE_HEADERS,
  body: ALL_COMMANDS.map(({ names: [name] }) => `<a href="${commandUrl}/${name}">${name}</a>\n<br/>\n`).join(''),
})

const RESTORE_UNSUPPORTED =
  'Restoring into a running ensemble is not supported. Stop all servers and run zab restore, ' +
  'or copy a subtree with zab dump and zab load. See docs/operate.md.'

const answerCommand = (host: AdminServerHost, request: HttpRequest, name: string): HttpAnswer | Promise<HttpAnswer> => {
  if (SNAPSHOT.names.includes(name)) return host.snapshot(request)
  if (name === 'restore' || name === 'rest') return failure('restore', RESTORE_UNSUPPORTED, 501)
  const command = commandOf(name)
  if (command?.isChange === true && isFromOtherSite(request.headers))
    return failure(name, 'this changes something, and is not done for a page of another site', 403)
  if (command === undefined) return failure(name, `Unknown command: ${name}`)
  const [primary] = command.names
  const answer = run(command, host.server, request.query)
  return typeof answer === 'string' ? failure(primary, answer) : success(primary, answer)
}

const run = (command: AdminCommand, server: Administered, query: URLSearchParams): readonly Field[] | string => {
  const view = server.view()
  return view.metrics.mode === 'not serving' && command.isAlwaysAnswered !== true
    ? NOT_SERVING
    : command.answer(view, server, (name) => query.get(name) ?? undefined)
}

/** With ZooKeeper most errors have the status of a success; the field tells. */
export const failure = (command: string, reason: string, status = 200): HttpAnswer => json([], command, reason, status)

export const success = (command: string, fields: readonly Field[]): HttpAnswer => json(fields, command, null)

const json = (fields: readonly Field[], command: string, error: string | null, status = 200): HttpAnswer => ({
  status,
  type: 'application/json',
  body: jsonPieces(fields, (leftOut) => [
    ['command', command],
    ['error', leftOut === 0 ? error : `${leftOut} entries are left out: this is as long as an answer gets`],
  ]),
})
