/** Verifies that the test helpers really detect failures. */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, it } from 'vitest'
import { connect } from '../support/client.js'
import { Ensemble, makeEnsemble, temporaryDirectory } from '../support/ensemble.js'
import { logsContain, recordsOf } from '../support/log-files.js'
import { expectEqualTrees } from '../support/trees.js'
import { until, untilTrue, within } from '../support/wait.js'
import { lineWith } from '../support/messages.js'

describe('the wait helpers', () => {
  it('time out with an error that names the awaited condition', async () => {
    await expect(until('never', () => undefined, 50)).rejects.toThrow(lineWith(50, 'never'))
    await expect(until('hangs', () => new Promise(() => undefined), 50)).rejects.toThrow(lineWith(50, 'hangs'))
    await expect(untilTrue('true', () => false, 50)).rejects.toThrow(lineWith(50, 'true'))
    await expect(within('nothing', new Promise(() => undefined), 50)).rejects.toThrow(lineWith(50, 'nothing'))
    expect(await until('now', () => 'now')).toBe('now')
  })
})

describe('expectEqualTrees', () => {
  it('reports a node that is missing or has different data or a different stat', async () => {
    const one = await makeEnsemble({ kinds: ['zab'] })
    const other = await makeEnsemble({ kinds: ['zab'] })
    await Promise.all([one.start(), other.start()])
    const both = new Ensemble([one.server(1), other.server(1)], () => undefined)
    await expectEqualTrees(both)

    const clients = await Promise.all(both.servers.map(({ address }) => connect(address)))
    await Promise.all(clients.map((client, index) => client.create('/node', `data ${index}`)))
    await expect(expectEqualTrees(both)).rejects.toThrow(/\/node: server 1 has .*, server 1 .*/)
    // Make the data equal but the versions different.
    await Promise.all(clients.map((client) => client.setData('/node', 'data')))
    await clients[0]?.setData('/node', 'data')
    await expect(expectEqualTrees(both)).rejects.toThrow(/\/node: server 1 has .*"version":2.*, server 1 .*"version":1/)
    await clients[0]?.create('/here-only')
    await expect(expectEqualTrees(both)).rejects.toThrow(/\/here-only: server 1 has .*, server 1 has nothing/)
  })
})

describe('the server process helpers', () => {
  it('report the exit code of a server that fails to start', async () => {
    const ensemble = await makeEnsemble({ kinds: ['zab'] })
    writeFileSync(join(ensemble.server(1).directory, 'zoo.cfg'), 'nonsense\n')
    await expect(ensemble.start()).rejects.toThrow('server 1 exited (exit code 2)')
  })

  it('search the transaction log and detect a killed server', async () => {
    const ensemble = await makeEnsemble({ kinds: ['zab'] })
    await ensemble.start()
    const server = ensemble.server(1)
    await (await connect(server.address)).create('/logged')
    expect(logsContain(server, '/logged')).toBe(true)
    expect(logsContain(server, '/not-logged')).toBe(false)
    server.signal('SIGKILL')
    expect(await server.waitForExit()).toBe('SIGKILL')
    expect([server.isRunning(), await server.mode()]).toEqual([false, undefined])
  })

  it('find no records in an empty log file', () => {
    const empty = join(temporaryDirectory(), 'log.1')
    writeFileSync(empty, Buffer.alloc(100))
    expect(recordsOf(empty)).toEqual([])
  })
})
