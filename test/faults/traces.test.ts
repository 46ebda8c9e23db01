/** Runs `zab check trace` on the traces of real servers that are killed and restarted. */
import { spawnSync } from 'node:child_process'
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { connect } from '../support/client.js'
import type { Ensemble } from '../support/ensemble.js'
import { makeEnsemble } from '../support/ensemble.js'
import { ROOT } from '../support/server-process.js'

const WRITES = 200

const write = async (ensemble: Ensemble, name: string): Promise<void> => {
  const client = await connect(
    ensemble
      .running()
      .map(({ address }) => address)
      .join(','),
  )
  await Promise.all(Array.from({ length: WRITES }, (_, index) => client.create(`/${name}-${index}`, 'x')))
}

const check = (files: readonly string[]) => {
  const { status, stdout } = spawnSync(
    process.execPath,
    [join(ROOT, 'dist/bundle/main.js'), 'check', 'trace', ...files],
    {
      encoding: 'utf8',
    },
  )
  return { status, stdout }
}

it('accepts the traces of killed servers and rejects a trace with one altered transaction', async () => {
  const ensemble = await makeEnsemble({ isTraced: true })
  await ensemble.start()
  await write(ensemble, 'all')
  const leader = await ensemble.leader()
  await leader.kill()
  await write(ensemble, 'two')
  leader.start()
  await leader.waitUntilServing()
  await (await ensemble.leader()).kill()
  await write(ensemble, 'again')
  await ensemble.stopAll()

  const files = ensemble.servers.map(({ traceFile }) => traceFile)
  expect(check(files)).toEqual({ status: 0, stdout: expect.stringContaining('consistent') })

  const [first = ''] = files
  const lines = readFileSync(first, 'utf8').split('\n')
  const at = lines.findLastIndex((line) => line.includes('"append"'))
  writeFileSync(first, lines.with(at, (lines[at] ?? '').replace(/"content":"[^"]*"/, '"content":"other"')).join('\n'))
  expect(check(files)).toEqual({ status: 1, stdout: expect.stringContaining('violation') })
})
