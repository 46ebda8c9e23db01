/**
 * Tests a mixed ensemble on `localhost`, which resolves to both ::1 and 127.0.0.1. Java uses only the IPv4 address, so
 * peers must find the address that each server listens on.
 */
import { spawnSync } from 'node:child_process'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, it } from 'vitest'
import { connect } from '../support/client.js'
import { makeEnsemble, temporaryDirectory } from '../support/ensemble.js'
import { withHosts } from '../support/hosts.js'
import { type Kind } from '../support/server-process.js'
import { expectEqualTrees } from '../support/trees.js'

const HOSTS = '::1 localhost\n127.0.0.1 localhost\n'

const hostsFile = (): string => {
  const file = join(temporaryDirectory(), 'hosts')
  writeFileSync(file, HOSTS)
  return file
}

const canOverrideHosts = ((): boolean => {
  const [program = '', ...rest] = withHosts('/etc/hosts')
  return spawnSync(program, [...rest, 'true']).status === 0
})()

// This test title makes the reduced coverage visible in the report.
if (!canOverrideHosts)
  it('WARNING: uses the system hosts file because mount namespaces are unavailable', () => undefined)

describe('when localhost resolves to ::1 and 127.0.0.1', () => {
  it.each<{ readonly name: string; readonly kinds: readonly Kind[] }>([
    { name: 'Apache ZooKeeper servers join a zab leader', kinds: ['apache', 'apache', 'zab'] },
    { name: 'zab servers join an Apache ZooKeeper leader', kinds: ['zab', 'zab', 'apache'] },
  ])('$name', async ({ kinds }) => {
    const wrapper = canOverrideHosts ? withHosts(hostsFile()) : []
    const ensemble = await makeEnsemble({ kinds, host: 'localhost', wrapper })
    await ensemble.startLedByThird()
    for (const server of ensemble.servers) await (await connect(server.address)).create(`/by-${server.id}`)
    const tree = await expectEqualTrees(ensemble)
    for (const { id } of ensemble.servers) expect(tree.has(`/by-${id}`)).toBe(true)
  })
})
