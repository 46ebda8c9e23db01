/** The HTTP interface of `zab sandbox`. See docs/testing.md. */
import type { IncomingMessage, Server } from 'node:http'
import { createServer } from 'node:http'
import type { Injection } from '../../../simulation/testing/injector.js'
import { isArmedOrDone } from '../../../simulation/testing/injector.js'
import type { Tree } from '../../../simulation/testing/report.js'
import { reportOf, treeOf } from '../../../simulation/testing/report.js'
import { areAllServing, leaderOf, roleOf } from '../../../simulation/testing/servers.js'
import { waitFor } from '../../../simulation/testing/simulation.js'
import { isError } from '../../../src/client/error.js'
import { showSessionId } from '../../../src/service/session.js'
import { isAllowedHost, isCrossSite } from '../../../src/shell/node/http/guard.js'
import { problemOf } from '../../../src/host/runtime/problem.js'
import type { Round, Sandbox } from './sandbox.js'

/** An HTTP status, with a body that is plain text or becomes JSON. */
type HttpResponse = readonly [status: number, body: string | object]

/** `argument` is the part of the path that follows the route's name. */
type Route = (sandbox: Sandbox, body: string, argument: string) => HttpResponse | Promise<HttpResponse>

const MAX_BODY_BYTES = 1 << 16
const MAX_WAIT_MS = 30_000

const failure = (status: number, error: string): HttpResponse => [status, { error }]

/** Starts the HTTP server on a free loopback port. */
export const openControl = (sandbox: Sandbox): Server =>
  createServer((request, response) => {
    const send = ([status, body]: HttpResponse): void => {
      const [type, text] = typeof body === 'string' ? ['text/plain', body] : ['application/json', JSON.stringify(body)]
      response.writeHead(status, { 'Content-Type': `${type}; charset=utf-8` }).end(`${text}\n`)
    }
    respond(sandbox, request).then(send, (error: unknown) =>
      send(isError(error, 'BADARGUMENTS') ? failure(400, error.message) : failure(500, problemOf(error))),
    )
  }).listen(0, '127.0.0.1')

const respond = async (sandbox: Sandbox, request: IncomingMessage): Promise<HttpResponse> => {
  const { method, url = '', headers } = request
  if (!isAllowedHost(headers.host, '127.0.0.1') || isCrossSite(headers))
    return failure(403, 'requests from web pages and for other hosts are not allowed')
  const [, name, argument = ''] = url.replace(/\?.*/s, '').split('/')
  const route = routes.get(`${method} /${name}${argument === '' ? '' : '/ID'}`)
  if (route === undefined) return failure(404, `unknown request. Use ${[...routes.keys()].join(', ')}`)
  let body = ''
  for await (const chunk of request.setEncoding('utf8')) if (body.length <= MAX_BODY_BYTES) body += String(chunk)
  if (body.length > MAX_BODY_BYTES) return failure(413, `the body exceeds ${MAX_BODY_BYTES} bytes`)
  return route(sandbox, body, argument)
}

/** Responds with `view()` once the condition holds. Fails after a time limit, or if the ensemble is reset meanwhile. */
const respondWhen = async (
  round: Round,
  condition: () => boolean,
  what: string,
  view: () => object,
): Promise<HttpResponse> => {
  const hasHeld = await Promise.race([waitFor(round, condition, MAX_WAIT_MS), round.stopped])
  if (hasHeld === undefined) return failure(409, `the ensemble was reset while waiting for ${what}`)
  return hasHeld ? [200, view()] : failure(504, `still waiting for ${what} after ${MAX_WAIT_MS} ms. See GET /summary`)
}

const viewOf = ({ fault, state }: Injection, id: number): object => ({ id, fault, state })

const statusOf = ({ ports, round }: Sandbox): object => {
  const { world, injector, injections, seed, hasChaos } = round()
  return {
    connectString: ports.addresses.join(','),
    seed,
    chaos: hasChaos(),
    leader: leaderOf(world) ?? null,
    servers: world.servers.map((id, index) => ({ id, address: ports.addresses[index], role: roleOf(world, id) })),
    clients: injector.gateway.clients.map(({ number, sessionId, connection }) => ({
      client: number,
      session: showSessionId(sessionId),
      server: connection?.server ?? null,
    })),
    faults: injections.map(viewOf),
  }
}

const inject: Route = (sandbox, body) => {
  const round = sandbox.round()
  let fault: unknown
  try {
    fault = JSON.parse(body)
  } catch {
    return failure(400, 'the body is not JSON. Send a fault, such as {"kind":"loseResponse"}')
  }
  const injection = round.injector.prepare(fault)
  if (injection.isRequired)
    return failure(400, 'only zab/testing checks a required fault. Omit the field, and wait with GET /faults/ID')
  const id = round.injections.push(injection) - 1
  round.injector.submit(injection)
  return respondWhen(
    round,
    () => isArmedOrDone(injection),
    `fault ${id}`,
    () => viewOf(injection, id),
  )
}

const awaitFault: Route = (sandbox, _body, id) => {
  const round = sandbox.round()
  const injection = /^\d+$/.test(id) ? round.injections[Number(id)] : undefined
  if (injection === undefined)
    return failure(404, 'no such fault. Use an id that POST /inject has returned since the last reset')
  const hasEnded = (): boolean => injection.state === 'done' || injection.state === 'cancelled'
  return respondWhen(round, hasEnded, `fault ${id}`, () => viewOf(injection, Number(id)))
}

const heal: Route = (sandbox) => {
  const round = sandbox.round()
  round.setChaos(false)
  round.injector.heal()
  return respondWhen(
    round,
    () => areAllServing(round.world),
    'all servers to serve',
    () => statusOf(sandbox),
  )
}

const chaos: Route = (sandbox) => {
  sandbox.round().setChaos(true)
  return [200, statusOf(sandbox)]
}

/** Writes each owner in hexadecimal, like the sessions in the status. */
const treeJson = (tree: Tree): object =>
  Object.fromEntries(
    Object.entries(tree).map(([path, { owner, ...node }]) => [
      path,
      owner === undefined ? node : { ...node, owner: showSessionId(owner) },
    ]),
  )

const routes: ReadonlyMap<string, Route> = new Map<string, Route>([
  ['POST /inject', inject],
  ['GET /faults/ID', awaitFault],
  ['POST /heal', heal],
  ['POST /chaos', chaos],
  ['POST /reset', (sandbox) => sandbox.reset().then(() => [200, statusOf(sandbox)])],
  ['GET /status', (sandbox) => [200, statusOf(sandbox)]],
  ['GET /tree', ({ round }) => [200, treeJson(treeOf(round()))]],
  ['GET /summary', ({ round }) => [200, reportOf(round(), true)]],
])
