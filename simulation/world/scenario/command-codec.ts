/** Validates commands parsed from JSON. A command without a codec is a compile error. */
import * as t from 'io-ts'
import { serverTimers } from '../../../src/server/event.js'
import type { Acl, Id } from '../../../src/service/acl.js'
import type { MultiReadOperation } from '../../../src/service/request.js'
import { arrayOf, oneOf, optional, record, taggedUnion, textUpTo, wholeNumber } from '../../../src/text/json.js'
import type { ClientAction, Command } from '../command.js'
import { libraries, milestones, rawConnectModes } from '../command.js'
import type { RawData, RawOperation, RawRequest } from '../raw-request.js'
import { saslAttempts } from '../sasl-logins.js'
import type { Timeouts } from '../timeouts.js'

export const MAX_NUMBER = 0xffff_ffff
const MAX_PATH = 1000
const MAX_DATA_BYTES = 1 << 16
const MAX_CHILDREN = 10_000

const number = wholeNumber(0, MAX_NUMBER)
const server = wholeNumber(1, MAX_NUMBER)
const servers = arrayOf(server, 'a list of servers')
/** UTF-8 cannot encode half of a surrogate pair, so no client could send one. */
const text = t.refinement(
  textUpTo(MAX_PATH),
  (each) => !/\p{Cs}/u.test(each),
  `valid Unicode of at most ${MAX_PATH} characters`,
)
const path = text
const flag = optional(oneOf(true))

const withValue = { path, value: number }
const reading = { path, watch: flag }

const persistentWatch = { path, recursive: flag }

const action = taggedUnion<ClientAction, 'op'>('a request', 'op', {
  create: withValue,
  createEphemeral: withValue,
  createSequential: withValue,
  setData: withValue,
  multi: withValue,
  setQuota: withValue,
  createContainer: withValue,
  createMortal: withValue,
  delete: { path },
  setACL: { path },
  getChildren2: { path },
  getACL: { path },
  getEphemerals: { path },
  getAllChildrenNumber: { path },
  survey: { path },
  exists: reading,
  getData: reading,
  getChildren: reading,
  addWatch: persistentWatch,
  checkWatch: persistentWatch,
  removeWatch: persistentWatch,
  setDataIf: { ...withValue, version: wholeNumber(-1, MAX_NUMBER) },
  sync: {},
  auth: { value: number },
  whoAmI: {},
  closeSession: {},
})

const int32 = wholeNumber(-(2 ** 31), 2 ** 31 - 1)
const version = optional(int32)
const paths = arrayOf(path, 'a list of paths')
const bytes = t.refinement(textUpTo(MAX_DATA_BYTES), (each) => !/[\u0100-\uffff]/.test(each), 'one character per byte')
const data = optional<RawData>(t.union([bytes, t.null], 'a string or null'))

const id = record<Id>('an identity', { scheme: text, id: text })
const acl = optional(arrayOf(record<Acl>('an ACL entry', { permissions: int32, id }), 'an ACL'))

const newNode = { path, data, acl, flags: optional(int32) }
const writes = {
  create: newNode,
  create2: newNode,
  createContainer: newNode,
  createTTL: { ...newNode, ttlMs: wholeNumber(0, Number.MAX_SAFE_INTEGER) },
  setData: { path, data, version },
  delete: { path, version },
}
const rawOperation = taggedUnion<RawOperation, 'op'>('an operation', 'op', { ...writes, check: { path, version } })
const readOperation = record<MultiReadOperation>('a read', { op: oneOf('getData', 'getChildren'), path })
const children = { path, count: wholeNumber(1, MAX_CHILDREN) }
const rawRead = { path, watch: optional(t.boolean) }
const oneShotWatches = { dataWatches: paths, existWatches: paths, childWatches: paths }

const rawRequest = taggedUnion<RawRequest, 'op'>('a request', 'op', {
  ...writes,
  multi: { operations: arrayOf(rawOperation, 'a list of operations') },
  createChildren: children,
  deleteChildren: children,
  setACL: { path, acl, version },
  exists: rawRead,
  getData: rawRead,
  getChildren: rawRead,
  getChildren2: rawRead,
  getACL: { path },
  getAllChildrenNumber: { path },
  deleteContainer: { path },
  sync: { path },
  getEphemerals: { prefix: path },
  multiRead: { operations: arrayOf(readOperation, 'a list of reads') },
  setWatches: oneShotWatches,
  setWatches2: { ...oneShotWatches, persistentWatches: paths, recursiveWatches: paths },
  addWatch: { path, mode: int32 },
  checkWatches: { path, watcherType: int32 },
  removeWatches: { path, watcherType: int32 },
  auth: { scheme: text, credential: text },
  sasl: { attempt: oneOf(...saslAttempts) },
  whoAmI: {},
  ping: {},
  closeSession: {},
  malformed: { opcode: int32 },
  unimplemented: { opcode: int32 },
})

/** A shorter tick would be too close to the delays of healthy links and disks. */
export const timeouts = record<Timeouts>('the timeouts of zoo.cfg', {
  tickTimeMs: wholeNumber(200, 10_000),
  initLimit: wholeNumber(5, 100),
  syncLimit: wholeNumber(2, 100),
})

/** The fields of the commands that damage or repair a server or its links. */
export const serverFaultFields = {
  crash: {
    server,
    effect: optional(number),
    at: optional(oneOf('unsynced', 'synced', 'rename', 'truncation')),
    loss: optional(oneOf('all', 'none', 'scattered')),
  },
  restart: { server },
  replaceDisk: { server, lost: optional(number) },
  pause: { server, ms: number },
  cut: { from: server, to: server, port: optional(oneOf('election', 'quorum')) },
  isolate: { server, direction: optional(oneOf('in', 'out')) },
  partition: { group: servers },
  slowLink: { from: server, to: server, factor: number },
  heal: {},
  reset: { first: server, second: server, partial: flag },
  halfOpen: { first: server, second: server },
  slowDisk: { server, factor: number },
  failDisk: { server, error: oneOf('EIO', 'ENOSPC') },
  flip: { server, where: oneOf('log', 'snapshot'), restorable: flag },
  drift: { server, permille: number },
  jump: { server, ms: wholeNumber(-MAX_NUMBER, MAX_NUMBER) },
  stallTimers: { server, ms: number },
  repair: { server },
}

export const command = taggedUnion<Command, 'kind'>('a command', 'kind', {
  advance: { ms: number },
  next: { count: number, of: optional(oneOf(...milestones)), server: optional(server) },
  arrive: { from: server, to: server, port: oneOf('election', 'quorum') },
  delay: { from: server, to: server, port: oneOf('election', 'quorum'), ms: number },
  lose: { from: server, to: server },
  flush: { server },
  fire: { server, timer: oneOf(...serverTimers) },
  request: { client: number, action },
  move: { client: number, server, abrupt: flag },
  drop: { client: number },
  cache: { library: oneOf(...libraries), server: optional(server), paths: optional(paths), cutAfter: optional(number) },
  rawConnect: { slot: number, server, timeoutMs: number, mode: oneOf(...rawConnectModes) },
  rawSend: { slot: number, request: rawRequest },
  storm: { path, count: wholeNumber(1, 1000) },
  reconfigure: {
    client: number,
    voters: servers,
    observers: servers,
    leaving: optional(servers),
    version: optional(oneOf('last', 'unknown')),
  },
  setTimeouts: { server, timeouts },
  shutDown: { server },
  crashAtWrite: { server, write: number },
  disorder: { percent: wholeNumber(0, 100) },
  ...serverFaultFields,
})

/** The session timeouts that the clients of a schedule ask for, in milliseconds. */
export const sessionTimeouts = t.refinement(
  arrayOf(wholeNumber(1, 600_000)),
  ({ length }) => length > 0,
  'a list of one or more session timeouts',
)
