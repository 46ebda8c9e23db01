/** With TLS, a peer's id and a certificate from `zab init` connect only while that server is a member (EDGE-1). */
import { PassThrough } from 'node:stream'
import { expect, it } from 'vitest'
import { ensembleOf } from '../../src/operator/folders/server-specs.js'
import type { MembershipView } from '../../src/server/peers/admission.js'
import type { Socket } from '../../src/host/socket.js'
import { plaintextTransports } from '../../src/host/transport.js'
import { MemberCertificates } from '../../src/transport/member-certificates.js'
import { looking } from '../server/reports/waiting-peer.js'
import { recordingLog } from './support.js'

const membersOf = (ids: readonly number[]) =>
  ensembleOf(ids.map((id) => ({ id, role: 'participant', host: `host${id}`, client: 1, quorum: 2, election: 3 })))

type State = Pick<MembershipView, 'peer'>

const stateOf = (isServing: boolean, committed: readonly number[], lastSeen = committed): State => ({
  peer: {
    self: 1,
    role: looking([]),
    service: isServing ? { kind: 'Leader', epoch: 1 } : { kind: 'NotServing' },
    configuration: { committed: membersOf(committed), lastSeen: membersOf(lastSeen) },
  },
})

/** Starts a server whose zoo.cfg lists servers 1 to 3. Every connection has a certificate for `id` and `host`. */
const start = (state: State, id?: number, host = `host${id}`, admitsOnlyMembers = true) => {
  const makeSocket = () => Object.assign(new PassThrough(), { bytesRead: 0, bytesWritten: 0 })
  const plain = plaintextTransports((_, ready) => makeSocket().once('connect', () => ready?.()))
  const isValidForHost = (name: string) => name === host
  const peer = {
    serverCertificate: () => (id === undefined ? undefined : { id, isValidForHost }),
    subject: () => '',
    hasCertificate: () => true,
    isValidForHost,
  }
  const transports = { ...plain, servers: { ...plain.servers, tlsPeerOf: () => peer } }
  const rules = { listed: membersOf([1, 2, 3]), admitsOnlyMembers }
  const log = recordingLog()
  const guard = new MemberCertificates(transports, rules, () => state, log)
  /** Dials once, and accepts a connection on every transport. Returns the admitted sockets. */
  const connect = () => {
    const { admin, clients, secureClients, servers } = guard.transports()
    const admitted: Socket[] = []
    const dialled = servers.dial({ host, port: 2 }, () => void admitted.push(dialled))
    dialled.emit('connect')
    for (const { accept } of [admin, clients, secureClients, servers])
      accept(makeSocket(), (socket) => admitted.push(socket))
    return admitted
  }
  const poll = (next = state): void => {
    state = next
    guard.poll()
  }
  /** Opens a connection with a peer that claims an id. Returns the reasons for which it is closed. */
  const watch = (server: number): readonly string[] => {
    const codes: string[] = []
    guard.quorum.watch({ socket: makeSocket(), close: ({ code }) => void codes.push(code) }, server)
    return codes
  }
  return { codes: log.codes, connect, guard, poll, watch }
}

const electing = stateOf(false, [1, 2])
const hinted = {
  ...electing,
  peer: { ...electing.peer, role: { ...looking([]), hints: new Map([[2, membersOf([2, 4])]]) } },
}

it.each([
  ['a server that is not added yet', 0, start(stateOf(true, [1, 2, 3]), 4)],
  ['a client', 5, start(stateOf(true, [1, 2]))],
  ['a member', 5, start(stateOf(true, [1, 4]), 4)],
  ['a proposed member', 5, start(stateOf(true, [1, 2], [1, 2, 4]), 4)],
  ['a server for which a voter has vouched', 5, start(hinted, 4)],
  ['a listed server, before this server has joined', 5, start(stateOf(false, [1, 2]), 3)],
  ['a listed server, at a sole voter', 5, start(stateOf(true, [1]), 2)],
  ['a removed server that is still listed', 0, start(stateOf(true, [1, 2]), 3)],
  ["a removed server on a member's host", 0, start(stateOf(false, [1, 2]), 4, 'host2')],
  ['a removed server whose id another host has', 0, start(stateOf(true, [1, 2]), 2, 'old')],
])('admits %s on %i paths', (_, paths, { connect }) => {
  expect(connect()).toHaveLength(paths)
})

it('closes the connections of a removed server at the second poll, and refuses it during later elections', () => {
  const { connect, poll } = start(stateOf(true, [1, 2, 3]), 3)
  const sockets = connect()
  poll()
  poll(stateOf(false, [1, 2]))
  expect(sockets.filter(({ destroyed }) => destroyed)).toHaveLength(0)
  expect(connect()).toEqual([])
  poll()
  expect(sockets.filter(({ destroyed }) => destroyed)).toHaveLength(5)
})

it('logs each connection that it closes, and forgets those that have closed by themselves', () => {
  const { codes, connect, poll } = start(stateOf(true, [1, 2, 3]), 3)
  for (const socket of connect().slice(1)) socket.emit('close')
  for (const _ of [1, 2, 3]) poll(stateOf(true, [1, 2]))
  expect(codes).toEqual(['certificate_of_non_member'])
})

it.each([
  ['a member', ['election', 'quorum'], stateOf(true, [1, 2]), 2],
  ['a proposed member', ['election', 'quorum'], stateOf(true, [1, 2], [1, 2, 4]), 4],
  ['a server for which a voter has vouched', ['election'], hinted, 4],
  ['a listed server, before this server has joined', ['election'], electing, 3],
  ['an unlisted server', [], electing, 4],
  ['a removed server that is still listed', [], stateOf(true, [1, 2]), 3],
  ['no server', [], electing, undefined],
])('admits the id of %s on the ports %j, and on both without TLS', (_, ports, state, server) => {
  const admitting = (hasTls: boolean) => {
    const { guard } = start(state, undefined, '', hasTls)
    return (['election', 'quorum'] as const).filter((port) => guard[port].refusalOf(server) === undefined)
  }
  expect([admitting(true), admitting(false)]).toEqual([ports, ['election', 'quorum']])
})

it('keeps the connection to a leader that only a hint names', () => {
  const { poll, watch } = start(hinted)
  const codes = watch(4)
  poll()
  poll()
  expect(codes).toEqual([])
})

it.each([
  [true, ['peer_refused']],
  [false, []],
])('closes the connection with a removed id at the second poll (TLS: %s)', (hasTls, codes) => {
  const { poll, watch } = start(stateOf(true, [1, 2, 3]), undefined, '', hasTls)
  const [kept, removed] = [watch(2), watch(3)]
  poll(stateOf(true, [1, 2]))
  expect(removed).toEqual([])
  poll()
  poll()
  expect([kept, removed]).toEqual([[], codes])
})
