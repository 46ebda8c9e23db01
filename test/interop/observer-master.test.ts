/** OBS-4: observers behind followers, ours and Apache's in either place. */
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, it } from 'vitest'
import { connect } from '../support/client.js'
import type { Ensemble } from '../support/ensemble.js'
import { makeEnsemble } from '../support/ensemble.js'
import { freePorts } from '../support/ports.js'
import type { Kind, ServerProcess } from '../support/server-process.js'
import { expectEqualTrees } from '../support/trees.js'

/**
 * Server 3 observes, and comes when 2 leads: that one is not to be found at the port for observers, where those of Apache's take
 * any voter.
 */
const started = async (kinds: readonly Kind[]): Promise<readonly [Ensemble, ServerProcess, ServerProcess]> => {
  const [observerMasterPort = 0] = await freePorts(1)
  const ensemble = await makeEnsemble({ kinds, observers: 1, isSpread: true, settings: { observerMasterPort } })
  const [follower, leader, observer] = [ensemble.server(1), ensemble.server(2), ensemble.server(3)]
  const file = join(leader.directory, 'zoo.cfg')
  writeFileSync(file, readFileSync(file, 'utf8').replace(/^observerMasterPort=.*$/m, ''))
  for (const server of [follower, leader]) server.start()
  await leader.hasMode('leader')
  await follower.serves()
  await ensemble.start()
  return [ensemble, leader, observer]
}

const observersOf = async (server: ServerProcess): Promise<number> => Number(await server.figure('zk_synced_observers'))

const CASES: readonly (readonly [string, readonly Kind[]])[] = [
  ['ours behind ours', ['zab', 'zab', 'zab']],
  ['Apache’s behind ours', ['zab', 'zab', 'apache']],
  ['ours behind Apache’s', ['apache', 'apache', 'zab']],
]

describe.each(CASES)('an observer, %s', (_, kinds) => {
  it('writes and reads as at the leader, which does not know it', async () => {
    const [ensemble, leader, observer] = await started(kinds)
    expect(await observer.mode()).toBe('observer')
    const [here, there] = [await connect(observer.address), await connect(leader.address)]
    await here.create('/from-observer', 'x')
    await there.create('/from-leader', 'x')
    await here.settle()
    expect((await here.get('/from-leader')).data?.toString()).toBe('x')
    await expectEqualTrees(ensemble)
    expect(await observersOf(leader)).toBe(0)
    await Promise.all([here.close(), there.close()])
  })
})
