/** Describes commands and settings in reports. */
import type { ServerId } from '../../../src/core/configuration.js'
import { pluralize } from '../../../src/text/quantities.js'
import { showCommand } from '../../world/command.js'
import {
  type Colleague,
  type CommandFault,
  type HostCommand,
  type HostSchedule,
  type Interruption,
  type MemberCommand,
  type MemberTask,
  type Operation,
  type Repetition,
  STEADY_SLOW_SYNC_MS,
} from './schedule.js'

/** Formats ids, as in `server 1` or `servers 1, 3`. */
export const showServers = (ids: readonly ServerId[]): string =>
  `${ids.length === 1 ? 'server' : 'servers'} ${ids.join(', ')}`

export const STOPS = { signal: 'stop', kill: 'kill', powerCut: 'cut the power of' } as const

/** Returns a one-line description of a command. A run describes damage itself, because it selects the files. */
export const showHostCommand = (command: HostCommand): string => {
  switch (command.kind) {
    case 'start':
      return `start ${showServers(command.group)}`
    case 'stop': {
      const { how = 'signal', group, operations } = command
      const delay = operations === undefined ? '' : ` after ${pluralize(operations, 'disk operation')}`
      return `${STOPS[how]} ${showServers(group)}${delay}`
    }
    case 'write': {
      const { count, bytes, isBackground } = command
      return `write ${pluralize(count, 'node')} of ${pluralize(bytes, 'byte')}${isBackground ? ' in the background' : ''}`
    }
    case 'operate': {
      const { hasSlip, omits, operations, runbook } = command
      const omission = omits === undefined ? '' : `, but omit the step "${omits}"`
      const cuts = operations === undefined ? '' : `, with power cuts after ${pluralize(operations, 'disk operation')}`
      return `follow the runbook ${runbook} for server ${command.server}${hasSlip ? ', with its slip' : ''}${omission}${cuts}${showTrouble(command)}`
    }
    case 'roam':
      return `a client reconnects during ${pluralize(command.count, 'write')}`
    case 'check':
      return `read from every running server${command.orStartAll ? ', and start all if none serves' : ''}`
    case 'readSlowly':
      return `a client leaves large responses unread for ${command.ms} ms`
    case 'isolateLeader':
      return `isolate the leader, whose client then sends ${pluralize(command.count, 'write')}`
    case 'sync':
      return `a client of each server sends ${pluralize(command.count, 'sync')} in the background`
    case 'deposeLeader':
      return 'cut the leader off, so that only its followers notice'
    case 'pauseInTurn':
      return `pause server ${command.server} for ${command.ms} ms within its next turn`
    case 'awaitJoin':
      return `let the join of server ${command.server} advance by ${pluralize(command.count, command.unit)}`
    case 'pauseUntilTimer':
      return `pause server ${command.server} until its first timer after ${command.ms} ms`
    case 'failFile':
      return `server ${command.server} has no space for files named *${command.part}*`
    case 'flood':
      return `flood the ports of server ${command.server} with connections`
    case 'diverge':
      return `change the tree in the memory of server ${command.server}`
    case 'slowDns':
      return `every DNS lookup takes ${command.ms} ms until the links heal`
    case 'failDns':
      return 'every DNS lookup fails until the links heal'
    case 'relocate': {
      const bandwidth =
        command.bytesPerSecond === undefined ? '' : ` and carry ${command.bytesPerSecond} bytes per second`
      return `the links of server ${command.server} take ${command.ms} ms longer${bandwidth} from now on`
    }
    case 'narrowLinks':
      return `the links of server ${command.server} carry ${command.bytesPerSecond ?? 'the fewest supported'} bytes per second until they heal`
    case 'firewall':
      return `for the rest of the run, firewalls forget connections that are idle for ${command.idleMs} ms`
    case 'setMembers':
      return `reconfigure to voters ${command.voters.join(', ')} and observers ${command.observers.join(', ') || 'none'}`
    case 'member':
      return showMemberCommand(command)
    case 'awaitMoment':
      return `let zab member reach ${command.moment}`
    case 'installElsewhere':
      return 'install the folders on empty machines in another network'
    case 'settle':
      return 'end all faults, and wait until every member serves'
    case 'killLeader':
      return 'kill the leader'
    case 'saveImage':
      return `save an image of the disk of server ${command.server}`
    case 'revertDisk':
      return `cut the power of server ${command.server}, and revert its disk to the image`
    case 'damage':
      return `damage files of server ${command.server}`
    case 'replaceData':
      if (command.isReinstalled) return `reinstall server ${command.server} from its folder`
      if (command.peer !== undefined)
        return `give server ${command.server} a copy of the data of server ${command.peer}`
      return command.foreignEpoch === undefined
        ? `wipe the data of server ${command.server}`
        : `give server ${command.server} the data of another ensemble, which is in epoch ${command.foreignEpoch}`
    default:
      return showCommand(command)
  }
}

/** Describes a fault of `zab backup` or `zab restore`, without its machine. */
export const showCommandFault = ({ command, effects, how }: CommandFault): string =>
  `${how === 'fullDisk' ? 'fill the disk of' : STOPS[how]} zab ${command} after ${pluralize(effects, 'effect')}`

const showTrouble = ({ commandFaults = [], interruptions = [], isMoved, repetition }: Operation): string =>
  [
    ...(isMoved ? ['replace its host'] : []),
    ...interruptions.map(showInterruption),
    ...commandFaults.map((fault) => showCommandFault(fault) + (fault.server ? ` on server ${fault.server}` : '')),
    ...(repetition === undefined ? [] : [showRepetition(repetition)]),
  ]
    .map((part) => `, ${part}`)
    .join('')

const showRepetition = ({ isWiped, server, stops }: Repetition): string => {
  const state = stops === undefined ? 'running' : isWiped ? 'wiped' : 'stopped'
  return `repeat the restore on the ${state} server ${server}${stops === 'all' ? ' while all are stopped' : ''}`
}

const showMemberCommand = (command: MemberCommand): string => {
  const { colleague, edits = [], hidden, keepsOld, lost } = command
  return listed([
    lost && `lose ${showServers(lost)}`,
    hidden && `hide server ${hidden} from the workstations`,
    ...edits.map(
      ({ isDiscarded, kind, server }) => `${isDiscarded ? 'try' : 'make'} the edit ${kind} for server ${server}`,
    ),
    showTask(command),
    keepsOld && 'keep a removed host',
    colleague && showColleague(colleague),
  ])
}

const listed = (parts: readonly unknown[]): string => parts.filter((part) => typeof part === 'string').join(', ')

const showTask = (task: MemberTask): string => {
  const { host, installMs, interruptions = [], slip } = task
  return listed([
    showAction(task),
    host && `use the ${slip === 'alias' ? 'IP address' : 'name'} of server ${host}`,
    slip === 'typo' && 'first mistype the name',
    installMs && `install a new host after ${installMs} ms`,
    ...interruptions.map(showInterruption),
  ])
}

const showAction = ({ action, old }: MemberTask): string => {
  if (action === 'renew') return 'renew the certificates'
  if (action === 'add' || action === 'addObserver')
    return `add ${action === 'add' ? 'a voter' : 'an observer'}${old ? ` in place of server ${old}` : ''} with zab member`
  return `${action === 'remove' && old ? `remove server ${old}` : 'refresh the folders'} with zab member`
}

const showInterruption = ({ after, effects, isPowerCut, ms = 0 }: Interruption): string =>
  `${isPowerCut ? 'cut the power' : 'interrupt'} ${effects ? `${pluralize(effects, 'effect')} and ` : ''}${ms} ms after ${after}`

const showColleague = ({ after = 'start', hasCopy, task }: Colleague): string =>
  `after ${after}, let a colleague in ${hasCopy ? 'a copy of the' : 'the same'} directory ${task ? showTask(task) : 'do the same'}`

/** Returns one line per setting that differs from the default. */
export const describeHostSettings = (schedule: HostSchedule): readonly string[] => {
  const { settings, joiners, hasDynamicFile, hasLocks, networkMicros, syncMicros, memoryKiB, final } = schedule
  return [
    ...settings.map((pairs) => `zoo.cfg has ${pairs.replaceAll(/\b(\w+)=(?= |$)/g, '(no $1)')}`),
    joiners && `${pluralize(joiners, 'server')} outside the initial configuration`,
    schedule.hasEarlyJoiners && 'the joiners start together with the founders',
    schedule.isGenerated && 'zab init writes the files',
    schedule.initInterruptions && `during zab init, ${listed(schedule.initInterruptions.map(showInterruption))}`,
    schedule.lacksId && 'zoo.cfg has no ensembleId',
    hasDynamicFile && 'the server lines are in a dynamicConfigFile',
    hasLocks && 'clients hold and compete for locks',
    schedule.sessionTimeoutsMs &&
      `those clients ask for session timeouts of ${schedule.sessionTimeoutsMs.join(', ')} ms`,
    networkMicros && `a packet takes about ${networkMicros / 1000} ms`,
    syncMicros && `an fsync takes about ${syncMicros / 1000} ms`,
    schedule.slowDiskOf && `an fsync of server ${schedule.slowDiskOf} takes about ${STEADY_SLOW_SYNC_MS} ms`,
    schedule.isDeclared && 'the first start uses the file initialize',
    schedule.firstCut &&
      `a power cut interrupts the first start after ${pluralize(schedule.firstCut, 'disk operation')}`,
    schedule.tearsSectors && 'a power cut keeps any sectors of an unfinished write',
    memoryKiB && `each server has ${memoryKiB} KiB of memory`,
    final && 'a final phase heals one quorum, and times its writes and a failover',
    final?.hasSlowDisks && 'the final phase has slow disks',
    final?.hasSlowLinks && 'the final phase has slow links',
    final?.hasNarrowLinks && 'the final phase fills narrow links with writes',
    final?.lacksDns && 'DNS fails during the final failover',
    final?.stop && `the final phase stops the leader with ${final.stop === 'signal' ? 'SIGTERM' : 'a power cut'}`,
    schedule.recipes && `at the end, applications use the client's ${schedule.recipes.join(', ')}`,
    schedule.losesResponses && 'their requests and responses get delayed or lost',
    schedule.soloStarts && `first, storage runs alone for ${pluralize(schedule.soloStarts, 'start')}`,
    schedule.triesPorts && 'afterwards, unusual connections try the ports of a new ensemble with small limits',
    ...Object.entries(schedule.limits ?? {}).map(([name, value]) => `the limit ${name} is ${value}`),
  ].filter((line) => typeof line === 'string')
}
