/** The procedures of an operator that take several steps. */
import { configurationFrom } from '../../../src/membership/configuration-text.js'
import { CONFIGURATION_PATH } from '../../../src/service/path.js'
import type { Network } from '../../../src/host/host.js'
import { areCompatible, type Timeouts } from '../../world/timeouts.js'
import { Client } from '../clients/clients.js'
import { isMinority, replaceData } from '../ensemble/damage.js'
import type { Ensemble } from '../ensemble/ensemble.js'
import type { Excuse } from '../ensemble/excuses.js'
import type { Membership } from '../ensemble/installation.js'
import {
  ADMIN,
  firstTimeoutsOf,
  isListed,
  membersOf,
  PORTS,
  readTimeouts,
  serverLinesOf,
  writeTimeouts,
} from '../ensemble/installation.js'
import type { HostHooks } from '../ensemble/observe.js'
import type { HostCommand } from '../schedule/schedule.js'
import type { Server } from '../ensemble/server.js'

/** The longest wait for a number of disk operations. */
const OPERATIONS_LIMIT_MS = 2000
/** A server exits within 10 s of SIGTERM, but it may be paused. */
const EXIT_LIMIT_MS = 120_000

/** Stops servers, and waits until their processes have ended. */
export const stop = async (
  ensemble: Ensemble,
  { group, how, operations }: Omit<Extract<HostCommand, { readonly kind: 'stop' }>, 'kind'>,
): Promise<void> => {
  const { loop, log } = ensemble
  const servers = ensemble.select(group)
  let remaining = operations ?? 0
  const stopNow = (): void => {
    remaining = 0
    for (const server of servers) {
      server.machine.onOperation.delete(countDown)
      server.stop(how)
    }
  }
  const countDown = (): void => {
    remaining -= 1
    if (remaining === 0) stopNow()
  }
  for (const { machine } of servers) machine.onOperation.add(countDown)
  if (remaining === 0 || !(await loop.waitFor(() => remaining === 0, OPERATIONS_LIMIT_MS))) stopNow()
  // The operator of `zab member` may start a server again before this function sees that it has stopped.
  const processes = servers.map(({ machine }) => machine.process)
  for (const [index, server] of servers.entries()) {
    // Recovery has no timeout, so its disk must be fast until the server has exited.
    const { diskSlowdown } = server.machine
    if (server.isRunning && server.isStarting) server.machine.diskSlowdown = 1
    if (!(await loop.waitFor(() => processes[index]?.isDead !== false, EXIT_LIMIT_MS)))
      log.report('NO-EXIT', `server ${server.id} still runs ${EXIT_LIMIT_MS / 1000} s after SIGTERM`)
    server.machine.diskSlowdown = diskSlowdown
  }
}

/** Resolves directly after the disk operation or the packet with which a server's join has advanced far enough. */
export const awaitJoin = async (
  ensemble: Ensemble,
  { server: id, count, unit }: Extract<HostCommand, { readonly kind: 'awaitJoin' }>,
): Promise<void> => {
  const { hooks, loop } = ensemble
  const [server] = ensemble.select([id])
  if (server === undefined) return
  let remaining = count
  let finish = (): void => undefined
  const advance = (amount: number): void => {
    if (remaining > 0 && (remaining -= amount) <= 0) loop.schedule(loop.main, 0, finish)
  }
  const onOperation = (): void => advance(Number(unit === 'disk operation' && !server.isStarting))
  const opened: HostHooks['opened'] = (owner, socket) => {
    if (unit === 'byte' && owner === id && socket.port === PORTS.quorum)
      socket.on('data', ({ length }: Uint8Array) => advance(length))
  }
  const watcher = { opened }
  hooks.push(watcher)
  server.machine.onOperation.add(onOperation)
  await new Promise<void>((resolve) => loop.schedule(loop.main, OPERATIONS_LIMIT_MS, (finish = resolve)))
  hooks.splice(hooks.indexOf(watcher), 1)
  server.machine.onOperation.delete(onOperation)
}

/** Edits the timeouts of a stopped server, unless they would not suit another one. Returns whether it has done so. */
export const setTimeouts = (ensemble: Ensemble, server: Server, timeouts: Timeouts): boolean => {
  // A runbook installs a server with the first timeouts again.
  const others = [firstTimeoutsOf(ensemble.schedule), ...ensemble.servers.map((each) => each.timeouts)]
  if (server.isRunning || server.needsOperator || readTimeouts(server.machine) === undefined) return false
  if (!others.every((other) => areCompatible(other, timeouts))) return false
  writeTimeouts(server.machine, timeouts)
  server.timeouts = timeouts
  ensemble.hasChangedTimeouts = true
  return true
}

/** Returns whether the operator may request this membership now. */
export const canReconfigure = (ensemble: Ensemble, wanted: Membership): boolean => {
  const members = membersOf(wanted)
  if (ensemble.schedule.isGenerated || ensemble.requested.length > 0 || wanted.voters.length < 3) return false
  if (ensemble.select(members).length < members.length) return false
  const excuse = excuseForMembers(ensemble, wanted)
  return excuse === undefined || !ensemble.log.excuse(excuse)
}

const excuseForMembers = (ensemble: Ensemble, wanted: Membership): Excuse | undefined => {
  if (ensemble.servers.some(({ needsOperator }) => needsOperator)) return 'needsOperator'
  return stepsOf(ensemble.membership, wanted).every((each) => isMinority(ensemble, each))
    ? undefined
    : 'damagedMajority'
}

/** Splits a change into requests that each add or remove at most one voter (RECFG-1). Additions come first. */
const stepsOf = (current: Membership, wanted: Membership): readonly Membership[] => {
  const [id, ...later] = [
    ...wanted.voters.filter((each) => !current.voters.includes(each)),
    ...current.voters.filter((each) => !wanted.voters.includes(each)),
  ]
  if (id === undefined || later.length === 0) return [wanted]
  const voters = current.voters.includes(id) ? current.voters.filter((each) => each !== id) : [...current.voters, id]
  const next = { voters, observers: current.observers.filter((each) => each !== id) }
  return [next, ...stepsOf(next, wanted)]
}

/** Follows docs/hand-written.md: starts the new servers, repeats each request, and updates the non-members. */
export const reconfigure = async (ensemble: Ensemble, network: Network, wanted: Membership): Promise<void> => {
  const { loop, log } = ensemble
  ensemble.requested = [...stepsOf(ensemble.membership, wanted)]
  for (const server of ensemble.select(membersOf(wanted))) if (!ensemble.members().includes(server)) server.start()
  for (const step of ensemble.requested) {
    while (!(await tryToReconfigure(ensemble, network, step))) await loop.sleep(500)
    log.note('helpful', `the voters are now ${step.voters.join(', ')}`)
  }
  ensemble.adopt(wanted)
  // A member updates its own server lines.
  for (const server of ensemble.servers) if (!ensemble.members().includes(server)) await ensemble.install(server)
}

/** Returns true if the ensemble has the membership. The request is conditional, so a delayed one has no effect. */
const tryToReconfigure = async (ensemble: Ensemble, network: Network, wanted: Membership): Promise<boolean> => {
  const lines = serverLinesOf(wanted, ensemble.domain, ensemble.hosts())
  const client = new Client(network, { servers: ensemble.members(), sessionTimeoutMs: 10_000 })
  void client.request({ op: 'auth', scheme: 'digest', auth: new TextEncoder().encode(ADMIN) })
  const body = (await client.request({ op: 'getData', path: CONFIGURATION_PATH, watch: false }))?.body
  const current = configurationFrom(new TextDecoder().decode((body?.op === 'getData' && body.data) || undefined))
  const request = { op: 'reconfig', joining: null, leaving: null, newMembers: lines.join() } as const
  const isDone =
    isListed(wanted, current) ||
    (current !== undefined && (await client.request({ ...request, fromConfig: current.version }))?.body !== undefined)
  client.close()
  return isDone
}

/** Repairs what no server can: it restores a damaged configuration, and wipes foreign data. */
export const intervene = async ({ log }: Ensemble, server: Server): Promise<void> => {
  if (!server.needsOperator) return
  const action = server.hasForeignData ? 'wipes' : 'restores the configuration of'
  log.note('essential', `the operator ${action} server ${server.id}`)
  server.stop('kill')
  if (server.hasForeignData) await replaceData(server)
  for (const [path, content] of server.lostConfiguration) server.machine.disk.put(path, content)
  server.machine.disk.writeBack()
  server.hasForeignData = false
  server.lostConfiguration.clear()
  server.start()
}
