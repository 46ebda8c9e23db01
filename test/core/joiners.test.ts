/**
 * Five runs in which joiners could form a second quorum. The elections are real, and no message is forged. Each run is
 * safe with all guards, and commits two conflicting writes without the guard that it names.
 */
import { expect, it } from 'vitest'
import type { ServerId } from '../../src/core/configuration.js'
import { isQuorum } from '../../src/core/quorum.js'
import type { Rules } from '../../src/core/rules.js'
import { premises } from '../../src/core/rules.js'
import { ensembleOf, Network } from './support/network.js'
import { emptyDisk, enabled } from './support/server.js'

type Ids = readonly ServerId[]

const rulesWith = (replaced: Partial<Rules['premises']>): Rules => ({ premises: { ...premises, ...replaced } })

/** Returns stopped servers with empty disks. The founders list only each other, and the joiners list all servers. */
const networkOf = (founders: Ids, joiners: Ids, rules: Rules): Network => {
  const network = new Network(ensembleOf(founders), { ...enabled, joiners, rules })
  for (const node of network.nodes.values()) node.disk = { ...emptyDisk, loss: { kind: 'Empty' } }
  for (const id of joiners) network.configure(id, { ensemble: ensembleOf([...founders, ...joiners]) })
  return network
}

const separate = (network: Network, one: Ids, other: Ids): Network => {
  for (const first of one) for (const second of other) network.partition(first, second)
  return network
}

const restart = (network: Network, ids: Ids): Network => {
  for (const id of ids) network.crash(id)
  return network.settle().start(...ids)
}

/** Separates two groups, and submits `a` to one and `b` to the other. Returns the writes that their leaders commit. */
const writeApart = (network: Network, a: Ids, b: Ids): readonly string[] => {
  separate(network, a, b).autoSync = true
  network.elect()
  return Object.entries({ a, b }).flatMap(([write, ids]) =>
    ids.some((id) => network.submit(id, write).settle().deliveredBy(id).includes(write)) ? write : [],
  )
}

/** Three joiners outnumber two founders, and receive their blank votes before the founders reach each other. */
const firstStart = (rules: Rules): readonly string[] => {
  const network = networkOf([1, 2], [3, 4, 5], rules)
  network.partition(1, 2).start(1, 2, 3, 4, 5).settle()
  return writeApart(network.heal(), [1, 2], [3, 4, 5])
}

/** The joiners follow the right leader before it is established. They crash as soon as they have adopted its epoch. */
const synchronizedJoiners = (rules: Rules): readonly string[] => {
  const [founders, joiners] = [
    [4, 5],
    [1, 2, 3],
  ]
  const network = networkOf(founders, joiners, rules)
  network.autoSync = false
  network.start(...joiners, ...founders).elect(2)
  const isWriting = (id: ServerId): boolean => founders.includes(id) || network.node(id).disk.currentEpoch === 0
  while ([...joiners, ...founders].some((id) => isWriting(id) && network.sync(id, 1))) network.elect(1)
  expect(joiners.map((id) => network.node(id).disk.currentEpoch)).toEqual([1, 1, 1])
  return writeApart(restart(separate(network, founders, joiners), joiners), founders, joiners)
}

/** The leader alone logs a request to add four voters, and restarts. The change is then in its initial history. */
const initialHistory = (rules: Rules): readonly string[] => {
  const all = [1, 2, 3, 4, 5, 6, 7, 8, 9]
  const network = networkOf([1, 6, 7, 8, 9], [2, 3, 4, 5], rules)
    .start(...all)
    .elect()
  expect([network.leader(), network.isServing()]).toEqual([9, true])
  network.reconfigure(9, ensembleOf(all)).sync(9)
  restart(separate(network, [6, 7, 8], [1, 2, 3, 4, 5, 9]), [9]).elect()
  return writeApart(restart(network.crash(9), all.slice(0, -1)), [6, 7, 8], [1, 2, 3, 4, 5])
}

/** The leader is asked to add two voters, one after the other. Its proposals reach only the joiners. */
const twoChanges = (rules: Rules): readonly string[] => {
  const network = networkOf([1, 2, 3], [4, 5], rules).start(1, 2, 3).elect().start(4, 5).elect()
  network.reconfigure(3, ensembleOf([1, 2, 3, 4])).reconfigure(3, ensembleOf([1, 2, 3, 4, 5]))
  return writeApart(network, [1, 2], [3, 4, 5])
}

/** An Apache ZooKeeper leader proposes to replace two voters. A joiner reconnects while the change is pending. */
const apacheLeader = (rules: Rules): readonly string[] => {
  const network = networkOf([1, 2, 3], [4, 5], rules)
  // Such a leader proposes any change, and commits it only with a quorum of the old voters too.
  const asApache = rulesWith({
    'RECFG-1.overlap': () => true,
    'BCAST-5.quorum': (quorums, isIn) => isQuorum(quorums, isIn) && isQuorum(network.ensemble.quorums, isIn),
  })
  network.configure(3, { rules: asApache }).start(1, 2, 3).elect().start(4, 5).elect()
  separate(network, [1, 2], [3, 4, 5])
    .reconfigure(3, ensembleOf([3, 4, 5]))
    .settle()
  restart(network, [4]).fire(4, 'election.resend').settle()
  return writeApart(restart(network.crash(3), [1, 2, 5]), [1, 2], [4, 5])
}

it.each([
  ['a first start', 'RECFG-9.sameVoters', true, firstStart],
  ['a crash of synchronized joiners', 'RECFG-9.logged', true, synchronizedJoiners],
  ['a crash of synchronized joiners', 'ELEC-10.fenced', false, synchronizedJoiners],
  ['a change in the initial history', 'RECFG-1.overlap', true, initialHistory],
  ['a second change', 'RECFG-1.single', true, twoChanges],
  ['a change by an Apache ZooKeeper leader', 'RECFG-1.overlap', true, apacheLeader],
] as const)('%s is safe, but not if %s is always %s', (_, guard, verdict, run) => {
  expect(run(rulesWith({}))).toEqual(['a'])
  expect(run(rulesWith({ [guard]: () => verdict }))).toEqual(['a', 'b'])
})
