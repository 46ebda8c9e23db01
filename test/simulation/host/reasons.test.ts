/**
 * Stages incidents on whole servers, and expects the logs and counters to name each cause. All times are simulated.
 *
 * @module-tag gate
 */
import { expect, it } from 'vitest'
import { createRequest } from '../../../src/client/requests.js'
import { limits } from '../../../src/configuration/limits.js'
import { lineWith } from '../../support/messages.js'
import { namesOf, type Scenario, type Script, simulate } from './scenario.js'

const LEADER = 3

const isolate = (zab: Scenario, name: string): void => {
  zab.ensemble.network.slowdown = (from, to) => (from.name === name || to.name === name ? Infinity : 1)
}

const INCIDENTS: Readonly<Record<string, Script>> = {
  'a silent lock holder': async (zab) => {
    await zab.connect(1).request(createRequest('/lock', '', { ephemeral: true }))
    isolate(zab, 'client')
    const line = await zab.logs(LEADER, 'session.expired', 'session_expired', 'server 1', '/lock', 'local_delay=none')
    const session = /0x\w+/.exec(line)?.[0] ?? expect.unreachable()
    await zab.logs(1, 'session.expired', session, '/lock')
    await zab.logs(1, 'client.ended', session, 'session_gone', '10.0.0')
  },
  'many silent lock holders': async (zab) => {
    const paths = namesOf('/lock', 2 * limits.linesPerReason)
    for (const path of paths) await zab.connect(1).request(createRequest(path, '', { ephemeral: true }))
    isolate(zab, 'client')
    for (const path of paths) await zab.logs(LEADER, 'session.expired', path)
    await zab.logs(1, 'log.limited-info', 'session_gone')
  },
  'an isolated leader': async (zab) => {
    isolate(zab, zab.server(LEADER).machine.node.name)
    await zab.logs(LEADER, 'quorum.lost', 'quorum_lost', 'syncLimit')
  },
  'missing credentials': async (zab) => {
    const client = zab.connect(1)
    const acl = [{ permissions: 31, id: { scheme: 'digest', id: 'bob:x' } }]
    for (const path of ['/a', '/a/b', '/a/c']) await client.request(createRequest(path, '', { acl }))
    expect(zab.find(1, 'client.denied', 'NOAUTH')).toHaveLength(1)
  },
  'a frozen leader': async (zab) => {
    zab.pause(LEADER, 4000)
    await zab.logs(1, 'leader.silent', 'syncLimit', 'local_delay=none')
    await zab.logs(LEADER, 'lease.ended', 'local_delay=process')
  },
  'an isolated follower': async (zab) => {
    isolate(zab, zab.server(1).machine.node.name)
    await zab.logs(1, 'leader.silent', 'local_delay=none')
    await zab.logs(LEADER, 'quorum-link.closed', 'learner_silent', 'learner 1', 'local_delay=none')
  },
  'a killed leader': async (zab) => {
    zab.kill(LEADER)
    await zab.logs(1, 'role.ended', 'leader_disconnected', LEADER)
  },
  "a follower's hung disk": async (zab) => {
    zab.server(1).machine.diskSlowdown = 1e9
    await zab.write(LEADER, ['a'])
    await zab.logs(1, 'disk.slow')
    await zab.logs(LEADER, 'quorum-link.closed', 'learner_lagging', 'learner 1')
  },
  'slow disks': async (zab) => {
    for (const { machine } of zab.ensemble.servers) machine.diskSlowdown = 1000
    await zab.write(1, ['a', 'b'])
    await zab.logs(1, 'requests.slow', 'local_delay=disk')
  },
  'a distant follower': async (zab) => {
    zab.server(LEADER).machine.node.linkTo(zab.server(1).machine.node).distanceMs = 200
    zab.server(1).machine.node.linkTo(zab.server(LEADER).machine.node).distanceMs = 200
    await zab.logs(LEADER, 'round-trip.slow', 'server 1')
  },
  'a narrow link': async (zab) => {
    zab.server(LEADER).machine.node.linkTo(zab.server(1).machine.node).narrowBytesPerSecond = 50_000
    await zab.connect(LEADER).request(createRequest('/large', Buffer.alloc(1_000_000)))
    await zab.logs(LEADER, 'client.busy')
    await zab.logs(LEADER, 'quorum-link.slow', 'learner 1')
  },
  'an oversized request during a flood of garbage': async (zab) => {
    for (let count = 0; count < 40; count += 1) await zab.send(1, 'junk').catch(() => undefined)
    await zab.connect(1).request(createRequest('/large', Buffer.alloc(1_100_000)))
    await zab.logs(1, 'client.closed', 'request_too_large', 'jute.maxbuffer', 1_048_575, /0x\w+/)
    await zab.logs(1, 'log.limited', 'protocol_error', 40 - limits.linesPerReason)
    expect(await zab.send(1, 'mntr')).toMatch(lineWith('zk_ended_client_protocol_error', 40))
  },
}

it.each(Object.entries(INCIDENTS))('explains %s', (_, incident) =>
  simulate({ settings: '4lw.commands.whitelist=*' }, async (zab) => {
    await zab.serve(1, 2, 3)
    await zab.logs(LEADER, 'election.leads')
    await incident(zab)
  }),
)
