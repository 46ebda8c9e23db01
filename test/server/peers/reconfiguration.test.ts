/** Reconfiguration through a client: responses, voter sets and /zookeeper/config. */
import { describe, expect, it } from 'vitest'
import * as Zxids from '../../../src/core/zxid.js'
import { renderConfigurationText } from '../../../src/membership/configuration-text.js'
import { errorCode } from '../../../src/service/error.js'
import type { ForwardedRequest } from '../../../src/server/packet.js'
import * as Sequences from '../../../src/core/sequence.js'
import { withConfigurationNode } from '../../../src/server/peers/reconfiguration.js'
import { configurationIn } from '../../../src/service/configuration-node.js'
import { CONFIGURATION_PATH } from '../../../src/service/path.js'
import { find } from '../../../src/service/tree.js'
import type { Started } from '../../../src/server/event.js'
import { emptyDisk } from '../../../simulation/refinement/disk.js'
import { initial, type ServerConfig, step } from '../../../src/server/server.js'
import { configOf, Ensemble } from '../ensemble.js'
import { bytes, create, getData, reconfig } from '../requests.js'
import { integersIn, lineWith } from '../../support/messages.js'
import { empty, withConfigurationText } from '../../../src/service/database.js'

const { OK, BADARGUMENTS, BADVERSION, NEWCONFIGNOQUORUM, RECONFIGDISABLED, RECONFIGINPROGRESS } = errorCode

const lineOf = (id: number, role = 'participant'): string =>
  `server.${id}=127.0.0.1:${2888 + id}:${3888 + id}:${role};0.0.0.0:${2180 + id}`

const FIRST = Zxids.zxid(1, 1)
const CONFIG = '/zookeeper/config'

const textAt = (ensemble: Ensemble, server: number): string => {
  const body = ensemble.connect(server).request(getData(CONFIG))?.body
  return body?.op === 'getData' ? new TextDecoder().decode(body.data ?? bytes('')) : ''
}

const votersAt = (ensemble: Ensemble, server: number): readonly number[] => {
  const { quorums } = ensemble.server(server).peer.configuration.committed
  return quorums.kind === 'Majority' ? quorums.voters : []
}

const refusalsAt = (ensemble: Ensemble, server: number): readonly string[] =>
  ensemble.logged(server, 'reconfig.refused')

/** Returns the first step of a server whose disk is in epoch 1. */
const restart = (config: ServerConfig, disk: Partial<Started['durable']>, database = initial(config).database) => {
  const durable = { ...emptyDisk, acceptedEpoch: 1, currentEpoch: 1, ...disk }
  return step(
    config,
    initial(config),
    { kind: 'Started', durable, database, applied: 0 },
    { monotonicMs: 0, wallMs: 0 },
  )
}

/** Advances the clock by 30 seconds without client requests. */
const settle = (ensemble: Ensemble): void => ensemble.advance(30_000)

describe('a reconfiguration', () => {
  it('promotes a non-voting follower to a voter (RECFG-10)', () => {
    const ensemble = Ensemble.started({ participants: 3, joiners: 1 })
    expect(ensemble.followers).toContain(4)
    const client = ensemble.connect(1)
    const reply = client.request(reconfig({ joining: lineOf(4) }))
    expect(reply).toMatchObject({ error: OK, body: { op: 'reconfig' } })
    for (const server of [1, 2, 3, 4]) {
      expect(votersAt(ensemble, server)).toEqual([1, 2, 3, 4])
      expect(textAt(ensemble, server)).toContain(lineOf(4))
    }
    expect(client.request(create('/after'))).toMatchObject({ error: OK })
  })

  it('returns the new configuration, whose version is the zxid of the transaction (RECFG-1)', () => {
    const ensemble = Ensemble.started({ participants: 3, joiners: 1 })
    const reply = ensemble.connect(ensemble.leader).request(reconfig({ joining: lineOf(4, 'observer') }))
    const { version } = ensemble.server(ensemble.leader).peer.configuration.committed
    expect(reply?.zxid).toEqual(version)
    const data = reply?.body?.op === 'reconfig' ? new TextDecoder().decode(reply.body.data ?? bytes('')) : ''
    expect(data).toContain(lineOf(4, 'observer'))
    expect(data).toContain(`version=${Zxids.toBigInt(version).toString(16)}`)
  })

  it('moves leadership to a remaining voter when it removes the leader (RECFG-5)', () => {
    const ensemble = Ensemble.started({ participants: 3, joiners: 1 })
    const former = ensemble.leader
    const others = [1, 2, 3].filter((id) => id !== former)
    ensemble.connect(former).request(reconfig({ leaving: String(former) }))
    settle(ensemble)
    expect(ensemble.leader).not.toBe(former)
    expect(others).toContain(ensemble.leader)
    const client = ensemble.connect(ensemble.leader)
    expect(client.request(create('/after'))).toMatchObject({ error: OK })
    expect(votersAt(ensemble, former)).toEqual(others)
    // The removed server is now a non-voting follower, so its crash does not affect the quorum.
    ensemble.crash(former)
    expect(client.request(create('/later'))).toMatchObject({ error: OK })
  })

  it('can replace all voters, one per request', () => {
    const ensemble = Ensemble.started({ participants: 3, joiners: 3 })
    expect(ensemble.connect(1).request(create('/before'))).toMatchObject({ error: OK })
    for (const fields of [1, 2, 3].flatMap((id) => [{ joining: lineOf(id + 3) }, { leaving: String(id) }])) {
      expect(ensemble.connect(ensemble.leader).request(reconfig(fields))).toMatchObject({ error: OK })
      settle(ensemble)
    }
    for (const server of [1, 2, 3]) ensemble.crash(server)
    settle(ensemble)
    expect([4, 5, 6]).toContain(ensemble.leader)
    const client = ensemble.connect(5)
    expect(client.request(getData('/before'))).toMatchObject({ error: OK })
    expect(client.request(create('/after'))).toMatchObject({ error: OK })
  })

  it('appears in NEWLEADER only once it is committed, because Apache ZooKeeper would activate it', () => {
    const ensemble = Ensemble.started({ participants: 3, joiners: 1 })
    const client = ensemble.connect(3)
    ensemble.pause(1)
    client.request(reconfig({ leaving: '2' }))
    const { length } = ensemble.effects(3)
    const info = {
      type: 'FOLLOWERINFO',
      role: 'participant',
      acceptedEpoch: 1,
      configurationVersion: Zxids.ZERO,
    } as const
    ensemble.pause(4)
    ensemble.post(3, { kind: 'Connected', from: 4, side: 'learner' })
    for (const packet of [info, { type: 'ACKEPOCH', currentEpoch: 1, lastZxid: FIRST } as const])
      ensemble.post(3, { kind: 'Received', from: 4, side: 'learner', packet })
    ensemble.run()
    const sent = ensemble
      .effects(3)
      .slice(length)
      .filter((each) => each.kind === 'Send' && each.packet.type === 'NEWLEADER')
    expect(ensemble.server(3).peer.configuration.lastSeen.quorums).toMatchObject({ voters: [1, 3] })
    expect(sent).toMatchObject([{ packet: { configuration: { version: FIRST } } }])
  })
})

describe('skipACL on the leader', () => {
  it('also applies to forwarded requests', () => {
    const ensemble = Ensemble.started({ participants: 3, joiners: 1 })
    const [follower = 0] = ensemble.followers
    const request = { sessionId: 5n, cxid: 7, request: { op: 'createSession', timeoutMs: 10_000 }, ids: [] } as const
    const received = (forwarded: ForwardedRequest): void =>
      ensemble.post(ensemble.leader, {
        kind: 'Received',
        from: follower,
        side: 'learner',
        packet: { type: 'REQUEST', request: forwarded },
      })
    received(request)
    received({ ...request, cxid: 8, request: reconfig({ joining: lineOf(4) }) })
    ensemble.run()
    expect(votersAt(ensemble, ensemble.leader)).toEqual([1, 2, 3, 4])
  })
})

describe('a server that receives a snapshot', () => {
  it('adopts the configuration in the snapshot, also after a restart (RECFG-3)', () => {
    const ensemble = Ensemble.started({ participants: 3, joiners: 2, committedWindow: 1 })
    ensemble.connect(1).request(reconfig({ joining: lineOf(4) }))
    ensemble.crash(5)
    ensemble.startEmpty(5)
    ensemble.advance(1000)
    expect(ensemble.server(5).peer.history.entries.length).toBe(0)
    expect(votersAt(ensemble, 5)).toEqual([1, 2, 3, 4])

    const { database } = ensemble.server(5)
    const restarted = restart(ensemble.configuration(5), { base: database.lastProcessed }, database)
    expect(restarted.server.peer.configuration.committed.quorums).toMatchObject({ voters: [1, 2, 3, 4] })
  })
})

describe('an unparsable configuration', () => {
  const record = { type: 'reconfig', path: CONFIG, data: bytes('server.1=somewhere else'), version: -1 } as const
  const transaction = { sessionId: 1n, cxid: 1, timeMs: 0, record, digest: undefined, bytes: bytes('') }
  const entry = { zxid: Zxids.zxid(1, 1), transaction }

  it('stops the server, which would otherwise use outdated quorums (RECFG-3)', () => {
    const ensemble = Ensemble.started({ participants: 3, joiners: 1 })
    ensemble.post(4, { kind: 'Received', from: ensemble.leader, side: 'leader', packet: { type: 'PROPOSAL', entry } })
    expect(() => ensemble.run()).toThrow(lineWith(4, '1:1'))
  })

  it('in the log stops the server at its start, but only if reconfiguration is enabled', () => {
    const effectsWith = (joiners: number) => {
      const { effects } = restart(configOf({ participants: 3, joiners }, 1), { entries: Sequences.fromArray([entry]) })
      return effects.map(({ kind }) => kind)
    }
    expect(effectsWith(1)).toEqual(['Fatal'])
    expect(effectsWith(0)).not.toContain('Fatal')
  })
})

describe('a reconfig request', () => {
  it('fails if reconfiguration is disabled', () => {
    const ensemble = Ensemble.started({ participants: 3 })
    expect(ensemble.connect(1).request(reconfig({ leaving: '3' }))).toMatchObject({ error: RECONFIGDISABLED })
  })

  it('fails if it expects an older configuration version (RECFG-1)', () => {
    const ensemble = Ensemble.started({ participants: 3, joiners: 1 })
    const client = ensemble.connect(1)
    const { version } = ensemble.server(1).peer.configuration.committed
    expect(client.request(reconfig({ joining: lineOf(4), fromConfig: version }))).toMatchObject({ error: OK })
    expect(client.request(reconfig({ leaving: '4', fromConfig: version }))).toMatchObject({ error: BADVERSION })
  })

  it.each([
    ['swaps a voter', { joining: lineOf(4), leaving: '1' }, BADARGUMENTS],
    ['adds two voters', { joining: `${lineOf(4)},${lineOf(5)}` }, BADARGUMENTS],
    ['adds groups', { newMembers: [...[1, 2, 3].map((id) => lineOf(id)), 'group.1=1:2:3'].join() }, BADARGUMENTS],
    ['adds an absent voter', { joining: lineOf(6) }, NEWCONFIGNOQUORUM],
    ['leaves no connected quorum', { leaving: '2' }, NEWCONFIGNOQUORUM],
  ])('fails and is logged if it %s (RECFG-1, RECFG-2)', (_, fields, error) => {
    const ensemble = Ensemble.started({ participants: 3, joiners: 2 })
    ensemble.crash(1)
    const client = ensemble.connect(2)
    expect([client.request(reconfig(fields))?.error, refusalsAt(ensemble, 3).length]).toEqual([error, 1])
    expect([client.request(create('/after'))?.error, votersAt(ensemble, 3)]).toEqual([OK, [1, 2, 3]])
  })

  it('logs the number of single steps and their servers, with the additions first', () => {
    const ensemble = Ensemble.started({ participants: 3, joiners: 1 })
    ensemble.connect(1).request(reconfig({ joining: lineOf(4), leaving: '1,2' }))
    expect(refusalsAt(ensemble, 3).flatMap(integersIn)).toEqual([3, 4, 1, 2])
  })

  it('adds no voter while another is down, and names only that one (RECFG-2)', () => {
    const ensemble = Ensemble.started({ participants: 3, joiners: 1 })
    ensemble.crash(1)
    expect(ensemble.connect(2).request(reconfig({ joining: lineOf(4) }))?.error).toBe(NEWCONFIGNOQUORUM)
    expect(refusalsAt(ensemble, 3).flatMap(integersIn)).toEqual([1])
  })

  it('never gives the id of a member or of a removed server to another host (RECFG-1)', () => {
    const removedMembers = [{ id: 7, role: 'observer', host: 'old', quorumPort: 2895, electionPort: 3895 }] as const
    const ensemble = Ensemble.started({ participants: 3, joiners: 1, serving: { removedMembers } })
    const client = ensemble.connect(3)
    const errorOf = (joining: string) => client.request(reconfig({ joining }))?.error
    const [here, elsewhere] = [lineOf(8, 'observer'), lineOf(8, 'observer').replace('127.0.0.1', 'elsewhere')]
    expect([lineOf(7, 'observer'), here, elsewhere].map(errorOf)).toEqual([BADARGUMENTS, OK, BADARGUMENTS])
    expect(client.request(reconfig({ leaving: '8' }))?.error).toBe(OK)
    expect([elsewhere, here].map(errorOf)).toEqual([BADARGUMENTS, OK])
    expect(refusalsAt(ensemble, 3).map((text) => integersIn(text)[0])).toEqual([7, 8, 8])
  })

  it.each([
    ['fails if a member runs Apache ZooKeeper', 1, { isOtherImplementation: true }, BADARGUMENTS],
    ['fails if its joiner runs Apache ZooKeeper', 4, { isOtherImplementation: true }, BADARGUMENTS],
    ['succeeds if only a non-member runs Apache ZooKeeper', 5, { isOtherImplementation: true }, OK],
    ['fails if a member would keep the old voters', 1, { hasFixedVoters: true }, RECONFIGDISABLED],
  ])('%s', (_, from, sender, error) => {
    const ensemble = Ensemble.started({ participants: 3, joiners: 2 })
    const vote = { leader: 3, zxid: Zxids.ZERO, peerEpoch: 1 }
    const notification = { state: 'FOLLOWING', vote, round: 1n, configurationVersion: FIRST } as const
    ensemble.post(3, { kind: 'Notified', from, notification, ...sender })
    expect(ensemble.connect(2).request(reconfig({ joining: lineOf(4) }))).toMatchObject({ error })
  })

  it('admits a server without the ensemble id only as an observer (RECV-16)', () => {
    // The notifications of this test ensemble carry no id.
    const client = Ensemble.started({ participants: 3, joiners: 1, serving: { ensembleId: 'one' } }).connect(3)
    const errors = [lineOf(4), lineOf(4, 'observer')].map((joining) => client.request(reconfig({ joining }))?.error)
    expect(errors).toEqual([BADARGUMENTS, OK])
  })

  it('fails while another reconfiguration is in progress (RECFG-1)', () => {
    const ensemble = Ensemble.started({ participants: 3, joiners: 1 })
    const client = ensemble.connect(ensemble.leader)
    ensemble.holdsPersisted = true
    const first = client.send(reconfig({ joining: lineOf(4) }))
    const second = client.send(reconfig({ leaving: '1' }))
    ensemble.run()
    expect(client.replyTo(first)).toBeUndefined()
    ensemble.releasePersisted()
    expect(client.replyTo(first)).toMatchObject({ error: OK })
    expect(client.replyTo(second)).toMatchObject({ error: RECONFIGINPROGRESS })
  })
})

describe('the first committed configuration (RECFG-9)', () => {
  it('is the first transaction, and no later leader repeats it', () => {
    const ensemble = Ensemble.started({ participants: 3, joiners: 1 })
    const transaction = { sessionId: 0n, record: { type: 'reconfig' } }
    expect(Sequences.at(ensemble.server(3).peer.history.entries, 0)).toMatchObject({ zxid: FIRST, transaction })
    ensemble.crash(3)
    settle(ensemble)
    for (const server of [1, 2, 4]) expect(textAt(ensemble, server)).toContain('version=100000001')
  })

  it('sets the mtime of /zookeeper/config, like any reconfig transaction', () => {
    const { database, peer } = Ensemble.started({ participants: 3, joiners: 1 }).server(3)
    const timeMs = Sequences.at(peer.history.entries, 0)?.transaction.timeMs
    expect(timeMs).toBeGreaterThan(0)
    expect(find(database.tree, CONFIGURATION_PATH)?.stat.mtimeMs).toBe(timeMs)
  })

  it.each([
    ['stays', 3, FIRST],
    ['is replaced', 4, Zxids.ZERO],
  ])('%s in the tree of a server without reconfiguration that lists %i voters', (_, participants, version) => {
    const { database } = Ensemble.started({ participants: 3, joiners: 1 }).server(1)
    const config = configOf({ participants, hostOf: (id) => (id === 1 ? '0.0.0.0' : '127.0.0.1') }, 1)
    const configurationText = renderConfigurationText(config.core.ensemble)
    expect(configurationIn(withConfigurationNode({ ...config, configurationText }, database))?.version).toEqual(version)
  })

  it('takes no address from a non-member', () => {
    const hostOf = (_: number, server: number): string => (server === 4 ? 'elsewhere' : '127.0.0.1')
    expect(textAt(Ensemble.started({ participants: 3, joiners: 1, hostOf }), 1)).not.toContain('elsewhere')
  })

  it.each([
    { own: '0.0.0.0', others: 'host', leader: 'host' },
    { own: '::', others: '127.0.0.1', leader: '127.0.0.1' },
    { own: 'localhost', others: 'host', leader: 'host' },
    { own: 'host', others: 'alias', leader: 'host' },
  ])('lists the leader as $leader if it lists itself as $own and its peers as $others', ({ own, others, leader }) => {
    const hostOf = (member: number, server: number): string => (member === server ? own : others)
    const ensemble = Ensemble.started({ participants: 3, joiners: 1, hostOf })
    const hosts = [1, 2, 3].map((id) => (id === ensemble.leader ? leader : others))
    for (const server of [1, 2, 3, 4]) {
      const { committed } = ensemble.server(server).peer.configuration
      expect(committed.members.map(({ host }) => host)).toEqual(hosts)
      expect(textAt(ensemble, server)).toBe(renderConfigurationText(committed))
    }
  })
})

describe('the configuration in a tree', () => {
  const LOGGED = Zxids.zxid(1, 5)
  const treeAt = (version: Zxids.Zxid) => {
    const { ensemble } = configOf({ participants: 3, hostOf: () => 'logged' }, 1).core
    return withConfigurationText(empty, renderConfigurationText({ ...ensemble, version }), version)
  }
  const configWith = (joiners: number, host = 'listed'): ServerConfig => {
    const config = configOf({ participants: 3, joiners, hostOf: () => host }, 2)
    return { ...config, configurationText: renderConfigurationText(config.core.ensemble) }
  }

  it.each([
    ['stays with reconfiguration', configWith(1), LOGGED, LOGGED, ['logged', 'logged', 'logged']],
    ['is replaced if it is a copy of a zoo.cfg', configWith(1), Zxids.ZERO, Zxids.ZERO, ['listed', 'listed', 'listed']],
    [
      'is replaced if no transaction has logged it',
      configWith(0),
      Zxids.zxid(1, 0),
      Zxids.ZERO,
      ['listed', 'listed', 'listed'],
    ],
    [
      'takes the hosts of zoo.cfg without reconfiguration',
      configWith(0),
      LOGGED,
      LOGGED,
      ['listed', 'listed', 'listed'],
    ],
    ["keeps this server's host instead of a wildcard", configWith(0, '::'), LOGGED, LOGGED, ['::', 'logged', '::']],
  ])('%s', (_, config, before, after, hosts) => {
    const found = configurationIn(withConfigurationNode(config, treeAt(before)))
    expect([found?.version, found?.members.map(({ host }) => host)]).toEqual([after, hosts])
  })
})
