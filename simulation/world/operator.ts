/** Executes the commands of a schedule. */
import type { ServerId } from '../../src/core/configuration.js'
import type { Zxid } from '../../src/core/zxid.js'
import * as Zxids from '../../src/core/zxid.js'
import { renderServerLine } from '../../src/membership/server-line.js'
import type { ReconfigRequest } from '../../src/service/request.js'
import type { Client } from './clients/client.js'
import type { ClientAction, Command, Reconfiguration } from './command.js'
import { requestOf } from './command.js'
import { crashAt, flushNow } from './disks/disk-queue.js'
import type { MachineNode } from './machines/node.js'
import * as Nodes from './machines/node.js'
import { shutDown } from './machines/shutdown.js'
import { impair } from './network/links.js'
import * as Networks from './network/network.js'
import { reconfigurableMemberOf } from './options.js'
import type { WorldState } from './state.js'
import { advance, runNext } from './state.js'
import { areCompatible } from './timeouts.js'

/** Executes one command on the simulated world. */
export const perform = (world: WorldState, command: Command): void => {
  const { network } = world
  switch (command.kind) {
    case 'advance':
      advance(world, command.ms)
      return
    case 'next':
      // `runNext` does the work, and returns false once no event can run.
      for (let left = command.count; left > 0 && runNext(world); left -= 1);
      return
    case 'crashAtWrite':
    case 'disorder':
      // Only nodes have these faults.
      return
    case 'arrive':
      Networks.deliverNow(network, command.from, command.to, command.port)
      return
    case 'delay':
      Networks.delay(network, command.from, command.to, command.port, command.ms)
      return
    case 'lose':
      Networks.dropNotification(network, command.from, command.to)
      return
    case 'request':
    case 'move':
    case 'drop':
    case 'reconfigure': {
      // The index wraps around, so that a schedule is valid for any number of clients.
      const client = world.clients[command.client % Math.max(1, world.clients.length)]
      if (client !== undefined) performOnClient(world, client, command)
      return
    }
    case 'cache':
      return world.caches.get(command.library)?.run(command)
    case 'rawConnect':
      return world.rawClients[command.slot]?.connect(command)
    case 'rawSend':
      return world.rawClients[command.slot]?.send(command)
    case 'storm':
      storm(world.clients, command.path, command.count)
      return
    case 'setTimeouts': {
      const node = nodeToEdit(world, command)
      if (node !== undefined) node.timeouts = command.timeouts
      return
    }
    case 'cut':
    case 'isolate':
    case 'partition':
    case 'slowLink':
      return impair(network.links, world.servers, command)
    case 'heal':
      Networks.healAll(network)
      return
    case 'reset':
      Networks.reset(network, command.first, command.second, command.partial)
      return
    case 'halfOpen':
      Networks.halfOpen(network, command.first, command.second)
      return
    default: {
      // All remaining commands address one machine.
      const node = world.nodes.get(command.server)
      if (node !== undefined) performOnMachine(node, command)
    }
  }
}

/** Returns the machine that gets these timeouts, or undefined if the command is ignored. */
const nodeToEdit = (
  { nodes }: WorldState,
  { server, timeouts }: Extract<Command, { readonly kind: 'setTimeouts' }>,
): MachineNode | undefined => {
  const node = nodes.get(server)
  const suitsAll = nodes.values().every((other) => other === node || areCompatible(other.timeouts, timeouts))
  return node !== undefined && !Nodes.isUp(node) && suitsAll ? node : undefined
}

type ClientCommand = Extract<Command, { readonly kind: 'request' | 'move' | 'drop' | 'reconfigure' }>

/** Executes a command that addresses one simulated client. */
const performOnClient = (world: WorldState, client: Client, command: ClientCommand): void => {
  switch (command.kind) {
    case 'request':
      client.request(requestOf(command.action))
      return
    case 'move':
      client.session().moveTo(command.server, command.abrupt === true)
      return
    case 'drop':
      client.session().drop()
      return
    case 'reconfigure':
      client.request(requestOfReconfiguration(command, committedVersionOf(world)))
  }
}

/** The commands that name a server, except for those that affect its links or clients. */
type MachineCommand = Exclude<
  Extract<Command, { readonly server: ServerId }>,
  { readonly kind: 'isolate' | 'move' | 'rawConnect' | 'crashAtWrite' | 'setTimeouts' }
>

/** Executes a command that affects the process, disk or clock of one machine. */
const performOnMachine = (node: MachineNode, command: MachineCommand): void => {
  switch (command.kind) {
    case 'crash':
      crash(node, command)
      return
    case 'shutDown':
      shutDown(node)
      return
    case 'restart':
      Nodes.start(node)
      return
    case 'replaceDisk':
      Nodes.replaceDisk(node, command.lost)
      return
    case 'flush':
      flushNow(node.queue)
      return
    case 'fire':
      node.timers.fireNow(command.timer)
      return
    case 'pause':
      Nodes.pauseFor(node, command.ms)
      return
    case 'slowDisk':
      node.queue.factor = command.factor
      return
    case 'failDisk':
      node.queue.failure = command.error
      return
    case 'flip':
      if (command.restorable === true) Nodes.flipRestorably(node, command.where)
      else Nodes.flip(node, command.where)
      return
    case 'drift':
      node.clock.drift(command.permille)
      return
    case 'jump':
      node.clock.jump(command.ms)
      return
    case 'stallTimers':
      node.timers.stallFor(command.ms)
      return
    case 'repair':
      Nodes.repair(node)
  }
}

/** Crashes the machine at a later disk operation (`at`), within a later step (`effect`), or otherwise now. */
const crash = (node: MachineNode, { effect, at, loss }: Extract<Command, { readonly kind: 'crash' }>): void => {
  if (at !== undefined) crashAt(node.queue, at, loss)
  else if (effect !== undefined) node.crashing = { effect, loss }
  else Nodes.crash(node, loss)
}

/** Floods the servers with watches: every client sends `count` rounds of the three reads that watch `path`. */
const storm = (clients: readonly Client[], path: string, count: number): void => {
  const actions: readonly ClientAction[] = [
    { op: 'exists', path, watch: true },
    { op: 'getChildren', path, watch: true },
    { op: 'getData', path, watch: true },
  ]
  for (const client of clients)
    for (let round = 0; round < count; round += 1) for (const action of actions) client.request(requestOf(action))
}

/** Returns whether to record the command in the journal. Omits waits, machine repairs and commands with no effect. */
export const isNoteworthy = (world: WorldState, command: Command): boolean => {
  /** Returns undefined for an unknown server, on which neither a crash nor a restart has any effect. */
  const isUp = (id: ServerId): boolean | undefined => {
    const node = world.nodes.get(id)
    return node === undefined ? undefined : Nodes.isUp(node)
  }
  switch (command.kind) {
    case 'advance':
    case 'next':
    case 'repair':
      return false
    case 'restart':
      return isUp(command.server) === false
    case 'setTimeouts':
      return nodeToEdit(world, command) !== undefined
    case 'replaceDisk':
      return world.nodes.get(command.server)?.host.canLoseDisk(command.server) === true
    case 'crash':
    case 'shutDown':
    case 'pause':
      return isUp(command.server) === true
    case 'cut':
    case 'slowLink':
      return command.from !== command.to
    case 'reset':
    case 'halfOpen':
      return command.first !== command.second
    case 'slowDisk':
      return world.nodes.get(command.server)?.queue.factor !== command.factor
    case 'heal':
      return world.network.links.hasFaults()
    default:
      return true
  }
}

/** Returns the latest configuration version that a running server has committed. */
const committedVersionOf = ({ nodes }: WorldState): Zxid =>
  [...nodes.values()]
    .flatMap(({ process }) => process?.server.peer.configuration.committed.version ?? [])
    .reduce(Zxids.max, Zxids.ZERO)

/** No configuration ever has this version. */
const UNKNOWN_VERSION: Zxid = { epoch: 0x7fffffff, counter: 1 }

const lineOf =
  (role: 'participant' | 'observer') =>
  (id: ServerId): string =>
    `server.${id}=${renderServerLine(reconfigurableMemberOf(id, role))}`

/**
 * Builds an incremental or full reconfig request. `last` is the last committed configuration version. `UNTRUSTED` is
 * ZooKeeper's version -1, which makes the request unconditional.
 */
const requestOfReconfiguration = (command: Reconfiguration, last: Zxid): ReconfigRequest => {
  const { voters, observers, leaving, version } = command
  const members = [...voters.map(lineOf('participant')), ...observers.map(lineOf('observer'))].join(',')
  const requiredVersion = version === 'last' ? last : UNKNOWN_VERSION
  const fromConfig = version === undefined ? Zxids.UNTRUSTED : requiredVersion
  return leaving === undefined
    ? { op: 'reconfig', joining: null, leaving: null, newMembers: members, fromConfig }
    : { op: 'reconfig', joining: members, leaving: leaving.join(','), newMembers: null, fromConfig }
}
