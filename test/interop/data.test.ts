/** Checks the data directories of zab, Apache ZooKeeper and mixed ensembles after kill -9. */
import { join } from 'node:path'
import * as E from 'fp-ts/lib/Either.js'
import { describe, expect, it } from 'vitest'
import { checkDirectories } from '../../oracle/runners/directories/check.js'
import { locate } from '../../src/operator/node/location.js'
import { nodeHost } from '../../src/shell/node/host.js'
import { diskOf } from '../../src/storage/inspection/disk.js'
import { readOnlyFiles } from '../../src/storage/inspection/read-only.js'
import { connect } from '../support/client.js'
import type { Ensemble } from '../support/ensemble.js'
import { makeEnsemble } from '../support/ensemble.js'
import type { Kind } from '../support/server-process.js'

const WRITES = 300

const write = async (ensemble: Ensemble, name: string): Promise<void> => {
  const client = await connect(ensemble.connectString)
  await Promise.all(Array.from({ length: WRITES }, (_, index) => client.create(`/${name}-${index}`, 'x')))
}

const checkEnsembleData = async ({ servers }: Ensemble) => {
  const located = servers.map(({ directory }) => locate(join(directory, 'zoo.cfg')))
  expect(located.filter(E.isLeft)).toEqual([])
  return checkDirectories(
    readOnlyFiles(diskOf(nodeHost)),
    located.flatMap((each) => (E.isRight(each) ? [each.right] : [])),
  )
}

describe('data directories after all servers are killed', () => {
  const mixtures: readonly (readonly [string, readonly Kind[]])[] = [
    ['zab', ['zab', 'zab', 'zab']],
    ['Apache ZooKeeper', ['apache', 'apache', 'apache']],
    ['mixed', ['zab', 'apache', 'zab']],
  ]
  it.each(mixtures)('are consistent: %s', { tags: 'full' }, async (_, kinds) => {
    const ensemble = await makeEnsemble({ kinds })
    await ensemble.start()
    await write(ensemble, 'before')
    const leader = await ensemble.leader()
    await leader.kill()
    await write(ensemble, 'without')
    leader.start()
    await leader.waitUntilServing()
    await write(ensemble, 'after')
    await Promise.all(ensemble.servers.map((server) => server.kill()))
    expect(await checkEnsembleData(ensemble)).toMatchObject({ kind: 'Consistent' })
  })
})
