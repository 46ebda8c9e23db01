/** Apache ZooKeeper hashes paths in the JVM's default charset. No tool may mistake this for divergence (SM-5). */
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { connect } from '../support/client.js'
import { makeEnsemble, temporaryDirectory } from '../support/ensemble.js'
import { runZab } from '../support/zab-process.js'
import { inFullRun } from '../support/campaign.js'

it.each([
  ['-Dfile.encoding=US-ASCII', 0],
  ...inFullRun(['-Dfile.encoding=ISO-8859-1', 4], ['-Dzookeeper.digest.enabled=false', 0]),
] as const)('follows, checks and backs up an Apache ZooKeeper leader with %s', async (option, checkExitCode) => {
  // Unlike JAVA_TOOL_OPTIONS, this variable overrides the command line.
  const ensemble = await makeEnsemble({ kinds: ['zab', 'zab', 'apache'], wrapper: ['env', `_JAVA_OPTIONS=${option}`] })
  const [follower, leader] = [ensemble.server(1), ensemble.server(3)]
  await ensemble.startLedByThird()
  const client = await connect(follower.address)
  for (const path of ['/größe', '/größe/€', '/plain', '/plain/child']) await client.create(path)
  await client.close()
  await ensemble.waitForSync()
  expect(await follower.metric('zk_digest_mismatches_count')).toBe('0')
  const survey = runZab('status', ensemble.connectString)
  expect(survey.status, survey.stdout).toBe(0)
  await ensemble.killAll()

  const check = runZab('check', 'data', ...ensemble.servers.map(({ dataDirectory }) => dataDirectory))
  expect(check.status, check.stdout).toBe(checkExitCode)
  const backup = runZab('backup', leader.dataDirectory, '--out', join(temporaryDirectory(), 'backup'))
  expect(backup.status, backup.stderr).toBe(0)
})
