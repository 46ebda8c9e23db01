/** Validates the schedules in replay tokens, and the variants that shrinking tries. */
import * as t from 'io-ts'
import { arrayOf, oneOf, optional, record, taggedUnion, textUpTo, wholeNumber } from '../../../src/text/json.js'
import { hostFaultGroups } from '../../world/faults.js'
import { MAX_NUMBER, serverFaultFields, sessionTimeouts, timeouts } from '../../world/scenario/command-codec.js'
import { smallLimits } from '../system/small-limits.js'
import {
  type Colleague,
  type CommandFault,
  type Damage,
  type Edit,
  EDITS,
  type FinalConditions,
  type HostCommand,
  type HostSchedule,
  type Interruption,
  MAX_WRITE_BYTES,
  MEMBER_ACTIONS,
  type MemberTask,
  MOMENTS,
  RECIPES,
  type Repetition,
  RUNBOOK_STEPS,
} from './schedule.js'

const { cut, isolate, partition, slowLink, heal, reset, pause, slowDisk, failDisk, repair } = serverFaultFields
const sharedFields = { cut, isolate, partition, slowLink, heal, reset, pause, slowDisk, failDisk, repair }

const MAX_SERVERS = 31
export const number = wholeNumber(0, MAX_NUMBER)
const positive = optional(wholeNumber(1, MAX_NUMBER))
const flag = optional(oneOf(true))
export const server = wholeNumber(1, MAX_SERVERS)
const servers = arrayOf(server, 'a list of servers')
const listOf = <A>(codec: t.Type<A>, name: string) =>
  t.refinement(arrayOf(codec), ({ length }) => length > 0, `a list of one or more ${name}`)

const commandFault = record<CommandFault>('a fault of a command', {
  command: oneOf('backup', 'restore'),
  server: optional(server),
  how: oneOf('kill', 'powerCut', 'fullDisk'),
  effects: wholeNumber(1, MAX_NUMBER),
})

const repetition = record<Repetition>('a repeated restore', {
  server,
  stops: optional(oneOf('own', 'all')),
  isWiped: flag,
})

export const damage = record<Damage>('a damaged file', {
  how: oneOf('zero', 'shorten', 'empty', 'delete', 'flip', 'spoil'),
  family: optional(t.union([textUpTo(100), number], 'a name or a number')),
  age: positive,
  permille: optional(wholeNumber(0, 999)),
  isConfiguration: flag,
})

const moment = oneOf(...MOMENTS)
const interruption = record<Interruption>('an interruption', {
  after: moment,
  effects: positive,
  ms: positive,
  isPowerCut: flag,
})
const interruptions = optional(listOf(interruption, 'interruptions'))

const taskFields = {
  action: oneOf(...MEMBER_ACTIONS),
  old: optional(server),
  host: optional(server),
  slip: optional(oneOf('alias', 'typo')),
  // The time limit of the check that the command finishes allows for this delay.
  installMs: optional(wholeNumber(1, 30_000)),
  interruptions,
}

const colleague = record<Colleague>('a colleague', {
  task: optional(record<MemberTask>('a task', taskFields)),
  after: optional(moment),
  hasCopy: flag,
})

export const hostCommand = taggedUnion<HostCommand, 'kind'>('a command', 'kind', {
  ...sharedFields,
  // The time limits of the checks allow for a pause of this length.
  pause: { server, ms: wholeNumber(0, 60_000) },
  pauseUntilTimer: { server, ms: wholeNumber(0, 30_000) },
  pauseInTurn: { server, ms: wholeNumber(0, 30_000) },
  sync: { count: wholeNumber(1, 200) },
  deposeLeader: {},
  readSlowly: { ms: wholeNumber(0, 1000) },
  isolateLeader: { count: wholeNumber(1, 200) },
  awaitJoin: { server, count: wholeNumber(1, MAX_NUMBER), unit: oneOf('disk operation', 'byte') },
  failFile: { server, part: textUpTo(100) },
  operate: {
    runbook: oneOf(...hostFaultGroups.runbooks),
    server,
    hasSlip: flag,
    omits: optional(oneOf(...RUNBOOK_STEPS)),
    operations: positive,
    commandFaults: optional(listOf(commandFault, 'faults')),
    repetition: optional(repetition),
    isMoved: flag,
    interruptions,
  },
  member: {
    ...taskFields,
    lost: optional(listOf(server, 'servers')),
    hidden: optional(server),
    keepsOld: flag,
    colleague: optional(colleague),
    edits: optional(listOf(record<Edit>('an edit', { kind: oneOf(...EDITS), server, isDiscarded: flag }), 'edits')),
  },
  awaitMoment: { moment },
  installElsewhere: {},
  settle: {},
  killLeader: {},
  setTimeouts: { server, timeouts },
  saveImage: { server },
  revertDisk: { server },
  diverge: { server },
  flood: { server },
  advance: { ms: number },
  start: { group: listOf(server, 'servers') },
  stop: { group: listOf(server, 'servers'), how: optional(oneOf('kill', 'powerCut')), operations: positive },
  write: { count: wholeNumber(1, 200), bytes: wholeNumber(1, MAX_WRITE_BYTES), isBackground: flag },
  roam: { count: wholeNumber(1, 200) },
  check: { orStartAll: flag },
  slowDns: { ms: wholeNumber(1, 10_000) },
  failDns: {},
  // These bounds keep the links sufficient, and the heartbeats more frequent than the firewall's limit.
  relocate: { server, ms: wholeNumber(0, 20), bytesPerSecond: optional(wholeNumber(1_000_000, MAX_NUMBER)) },
  firewall: { idleMs: wholeNumber(10_000, MAX_NUMBER) },
  narrowLinks: { server, bytesPerSecond: optional(wholeNumber(100, MAX_NUMBER)) },
  setMembers: { voters: servers, observers: servers },
  damage: { server, files: listOf(damage, 'files'), isLive: flag },
  replaceData: { server, foreignEpoch: optional(wholeNumber(1, 100)), peer: optional(server), isReinstalled: flag },
})

const finalConditions = record<FinalConditions>('the conditions of the final phase', {
  hasSlowDisks: flag,
  hasSlowLinks: flag,
  hasNarrowLinks: flag,
  lacksDns: flag,
  stop: optional(oneOf('signal', 'powerCut')),
})

export const hostSchedule = record<HostSchedule>('a schedule', {
  level: oneOf('host'),
  seed: number,
  voters: wholeNumber(1, 9),
  observers: wholeNumber(0, 9),
  joiners: optional(wholeNumber(1, 13)),
  settings: arrayOf(textUpTo(1000), 'a list of settings'),
  hasEarlyJoiners: flag,
  isGenerated: flag,
  initInterruptions: interruptions,
  lacksId: flag,
  hasDynamicFile: flag,
  hasLocks: flag,
  sessionTimeoutsMs: optional(sessionTimeouts),
  networkMicros: optional(wholeNumber(1, 50_000)),
  syncMicros: optional(wholeNumber(1, 50_000)),
  slowDiskOf: optional(server),
  firstCut: positive,
  isDeclared: flag,
  tearsSectors: flag,
  copyPercent: optional(wholeNumber(1, 100)),
  memoryKiB: optional(wholeNumber(1024, MAX_NUMBER)),
  limits: optional(smallLimits),
  commands: arrayOf(hostCommand, 'a list of commands'),
  final: optional(finalConditions),
  recipes: optional(listOf(oneOf(...RECIPES), 'recipes')),
  losesResponses: flag,
  triesPorts: flag,
  soloStarts: optional(wholeNumber(1, 1000)),
  fingerprint: optional(number),
})
