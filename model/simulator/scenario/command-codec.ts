/** Validates commands parsed from JSON. A command without a codec is a compile error. */
import * as t from 'io-ts'
import { serverTimers } from '../../../src/server/event.js'
import { oneOf, optional, taggedUnion, textUpTo, wholeNumber } from '../../../src/wire/json.js'
import type { ClientAction, Command } from '../command.js'
import { rawConnectModes } from '../command.js'
import { rawOps } from '../raw-requests.js'

export const MAX_NUMBER = 0xffff_ffff
const MAX_PATH = 1000

const number = wholeNumber(0, MAX_NUMBER)
const server = wholeNumber(1, MAX_NUMBER)
const servers = t.readonlyArray(server, 'a list of servers')
const path = textUpTo(MAX_PATH)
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

export const command = taggedUnion<Command, 'kind'>('a command', 'kind', {
  advance: { ms: number },
  next: { count: number },
  arrive: { from: server, to: server, port: oneOf('election', 'quorum') },
  delay: { from: server, to: server, port: oneOf('election', 'quorum'), ms: number },
  lose: { from: server, to: server },
  flush: { server },
  fire: { server, timer: oneOf(...serverTimers) },
  request: { client: number, action },
  move: { client: number, server, abrupt: flag },
  drop: { client: number },
  rawConnect: { slot: number, server, timeoutMs: number, mode: oneOf(...rawConnectModes) },
  rawSend: { slot: number, op: oneOf(...rawOps), path, seed: number },
  storm: { path, count: wholeNumber(1, 1000) },
  reconfigure: {
    client: number,
    voters: servers,
    observers: servers,
    leaving: optional(servers),
    version: optional(oneOf('last', 'unknown')),
  },
  crash: {
    server,
    effect: optional(number),
    at: optional(oneOf('unsynced', 'synced', 'rename')),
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
  flip: { server, where: oneOf('log', 'snapshot') },
  drift: { server, permille: number },
  jump: { server, ms: wholeNumber(-MAX_NUMBER, MAX_NUMBER) },
  stallTimers: { server, ms: number },
  repair: { server },
})
