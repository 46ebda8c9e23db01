/** Building blocks for executions of the abstract system. A set of servers is a string of digits, such as `12`. */
import type { FiniteInstance } from '../../../proofs/induction/finite-instances.js'
import { EMPTY, threeServers } from '../../../proofs/induction/finite-instances.js'
import type { Script } from '../../../proofs/induction/script.js'
import { deliver, propose } from '../../../proofs/induction/violations.js'

const each = (servers: string, script: (server: string) => Script): Script => [...servers].flatMap(script)

/** The servers replace their logs with the history of the epoch up to `point`, and sync them. */
export const store = (servers: string, epoch: string, point: string): Script =>
  each(servers, (server) => [
    { action: 'synchronize', of: { server, epoch, point } },
    { action: 'flush', of: { server, point } },
  ])

export const promise = (servers: string, leader: string, epoch: string): Script =>
  each(servers, (server) => [{ action: 'promise', of: { server, leader, epoch } }])

/** The servers store the initial history, which ends at `last`, and adopt the epoch. */
export const adopt = (servers: string, epoch: string, last: string): Script =>
  each(servers, (server) => [...store(server, epoch, last), { action: 'adopt', of: { server, epoch } }])

/** The servers join an epoch that has already started. */
export const join = (servers: string, leader: string, epoch: string, last: string): Script => [
  ...promise(servers, leader, epoch),
  ...adopt(servers, epoch, last),
]

/** The quorum is named in ascending order. */
const nameOf = (servers: string): string => [...servers].sort().join('')

/** The first server starts the epoch with its own log, and with the promises of all the servers. */
export const start = (epoch: string, servers: string): Script => {
  const leader = servers.charAt(0)
  return [
    ...promise(servers, leader, epoch),
    { action: 'startEpoch', of: { leader, source: leader, epoch, quorum: nameOf(servers) } },
  ]
}

export const establish = (epoch: string, servers: string, last: string): Script => [
  ...adopt(servers, epoch, last),
  { action: 'establish', of: { epoch, quorum: nameOf(servers) } },
]

/** The first server starts and establishes the epoch with a history that ends at `last`. */
export const lead = (epoch: string, servers: string, last: string): Script => [
  ...start(epoch, servers),
  ...establish(epoch, servers, last),
]

export const acknowledge = (servers: string, zxid: string): Script =>
  each(servers, (server) => [...store(server, zxid.charAt(0), zxid), { action: 'acknowledge', of: { server, zxid } }])

export const commit = (zxid: string, servers: string): Script => [
  { action: 'commit', of: { zxid, quorum: nameOf(servers) } },
]

export const delivers = (servers: string, ...zxids: readonly string[]): Script =>
  each(servers, (server) => zxids.map((zxid) => deliver(server, zxid)))

/** The servers acknowledge and commit a new transaction. */
export const replicate = (zxid: string, servers: string): Script => [
  propose(zxid),
  ...acknowledge(servers, zxid),
  ...commit(zxid, servers),
]

/** Returns an instance with the given voters by version. Every non-empty set of its servers is in the sort `quorum`. */
export const instanceWith = (configurations: Readonly<Record<string, string>>): FiniteInstance => {
  const nodes = [...new Set(Object.values(configurations).join(''))].sort()
  const sets = nodes.reduce((smaller, node) => smaller.flatMap((set) => [set, set + node]), [''])
  const transactions = [EMPTY, '1:1', '1:2', '1:3', '2:1', '3:1']
  return { ...threeServers, nodes, quorums: sets.slice(1), transactions, configurations }
}
