/** Tests of restarts, idle followers and observers in a small ensemble. The scenarios in golden/ cover the phases. */
import { describe, expect, it } from 'vitest'
import { Network, ensembleOf } from './support/network.js'

const three = (): Network => new Network(ensembleOf([1, 2, 3]))

describe('an ensemble of three', () => {
  it('recovers all committed transactions after every server crashes', () => {
    const network = three().start(1, 2, 3).elect()
    network.submit(3, 'a').submit(3, 'b').settle()
    network.crash(1).crash(2).crash(3).settle().start(1, 2, 3).elect()
    network.submit(network.leader() ?? 0, 'c').settle()
    for (const id of [1, 2, 3]) expect(network.deliveredBy(id)).toEqual(['a', 'b', 'c'])
  })

  it('keeps a restarted follower connected while the ensemble is idle', () => {
    const network = three().start(1, 2, 3).elect()
    network.submit(3, 'a').settle().crash(1).settle()
    network.submit(3, 'b').settle().start(1).elect()
    for (let check = 0; check < 6; check++) {
      network.fire(3, 'leader.ping').settle().fire(3, 'liveness').fire(1, 'liveness').settle()
      expect(network.node(1).peer.service.kind).toBe('Follower')
    }
  })
})

describe('other ensembles', () => {
  it('a one-server ensemble elects itself and commits writes', () => {
    const network = new Network(ensembleOf([1])).start(1).elect()
    network.submit(1, 'a').settle()
    expect(network.deliveredBy(1)).toEqual(['a'])
  })

  it('observers deliver transactions but do not count toward the quorum', () => {
    const network = new Network(ensembleOf([1, 2, 3], [4])).start(1, 2, 3, 4).elect()
    expect(network.node(4).peer.service.kind).toBe('Observer')
    network.submit(3, 'a').settle()
    expect(network.deliveredBy(4)).toEqual(['a'])
    network.crash(1).crash(2).settle().fire(3, 'leader.ping')
    expect(network.node(3).peer.role.kind).toBe('Looking')
  })

  it('an observer cannot stand in for a missing voter', () => {
    const network = new Network(ensembleOf([1, 2, 3], [4])).start(3, 4).elect(3)
    expect(network.leader()).toBeUndefined()
  })
})
