/**
 * A pending reconfiguration needs a quorum of the old voters, but no log entry names the first voters. A server that
 * restarts with the first reconfiguration in its log must not take the old voters from its own zoo.cfg (RECFG-9).
 */
import { describe, expect, it } from 'vitest'
import type { ServerId } from '../../../src/core/configuration.js'
import { ensembleOf, Network } from '../support/network.js'

const FOUNDERS = [1, 2, 3]
const JOINERS = [4, 5]
const ALL = [...FOUNDERS, ...JOINERS]

/** Completes the writes of these servers until they are idle. The other disks stall. */
const syncOnly = (network: Network, ids: readonly ServerId[]): void => {
  while (ids.some((id) => network.settle().sync(id))) network.settle()
}

/** Starts five empty servers, which all choose leader 3 before it is established. The joiners' zoo.cfg lists all five. */
const startTogether = (): Network => {
  const network = new Network(ensembleOf(FOUNDERS), { reconfiguration: 'Enabled', joiners: JOINERS })
  for (const [id, node] of network.nodes) {
    const config = { ...node.config, ensemble: ensembleOf(JOINERS.includes(id) ? ALL : FOUNDERS) }
    network.nodes.set(id, { ...node, config, disk: { ...node.disk, loss: { kind: 'Empty' } } })
  }
  network.autoSync = false
  network.start(...ALL).settle()
  for (const id of FOUNDERS) network.fire(id, 'election.finalize').settle()
  for (const id of JOINERS) network.fire(id, 'election.resend').settle()
  return network
}

/** Lets leader 3 propose to add the joiners, before the slow servers 1 and 5 have synchronized. */
const proposeEarly = (): Network => {
  const network = startTogether()
  syncOnly(network, [2, 3])
  // Server 4 serves, but its write of the agreed configuration is still pending.
  while (network.node(4).peer.service.kind === 'NotServing' && network.sync(4)) network.settle()
  network.dispatch(3, { kind: 'Submitted', transaction: 'add 4 and 5', configuration: ensembleOf(ALL) })
  syncOnly(network, [1, 5])
  return network
}

describe('RECFG-9: a reconfiguration that reaches a learner before the first version is committed there', () => {
  it('does not let the joiners and a minority of the old voters elect a second leader', () => {
    const network = proposeEarly()
    // A power failure erases the proposal on servers 2, 3 and 4. A partition follows.
    for (const id of ALL) network.crash(id)
    for (const id of [1, 4, 5]) network.partition(id, 2).partition(id, 3)
    network.settle().autoSync = true
    network.start(...ALL).elect()
    // Servers 1, 4 and 5 are a quorum of the proposal and of the joiners' zoo.cfg, but not of the old voters.
    for (const id of ALL) network.submit(id, `from ${id}`).settle()
    expect(ALL.map((id) => network.deliveredBy(id))).toEqual([[], ['from 3'], ['from 3'], [], []])
  })

  it('commits on all servers if none crashes', () => {
    const network = proposeEarly()
    network.autoSync = true
    network.elect()
    expect(ALL.map((id) => network.deliveredBy(id)[0])).toEqual(ALL.map(() => 'add 4 and 5'))
  })
})
