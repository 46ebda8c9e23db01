/** Runs `zab check record` on real ensembles. The client history must be consistent despite a leader crash. */
import { existsSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { makeEnsemble, temporaryDirectory } from '../support/ensemble.js'
import { mentioning } from '../support/messages.js'
import type { Kind } from '../support/server-process.js'
import { freePort } from '../support/ports.js'
import { untilTrue } from '../support/wait.js'
import { startZab } from '../support/zab-process.js'

/** The number of responses to record before killing the leader. */
const RESPONSES = 3000
const VOTERS = 3

const countResponses = (history: string): number =>
  existsSync(history) ? readFileSync(history, 'utf8').split('"event":"return"').length - 1 : 0

// On an Apache ZooKeeper leader, a sync sometimes misses an acknowledged write (docs/findings/README.md). Its clients
// therefore connect to observers, which never lead.
it.each<{ readonly kind: Kind; readonly observers: number; readonly clients: number }>([
  { kind: 'zab', observers: 0, clients: 8 },
  { kind: 'apache', observers: 2, clients: 4 },
])('records a consistent client history across a leader crash: $kind', async ({ kind, observers, clients }) => {
  const ensemble = await makeEnsemble({ kinds: Array.from({ length: VOTERS + observers }, () => kind), observers })
  const hosts = ensemble.servers.slice(observers > 0 ? VOTERS : 0).map(({ address }) => address)
  const history = join(temporaryDirectory(), 'history.ndjson')
  await ensemble.start()
  const options = ['--clients', String(clients), '--budget', '10m', '--seed', '1', '--out', history]
  const record = startZab(['check', 'record', hosts.join(','), ...options])
  // Poll the file, because the command reports progress only every ten seconds.
  await untilTrue(`the client history has ${RESPONSES} responses`, () => countResponses(history) >= RESPONSES)
  const leader = await ensemble.leader()
  await leader.kill()
  await ensemble.leader()
  leader.start()
  await leader.waitUntilServing()
  const { code, output } = await record.interrupt()
  expect(code, output).toBe(0)
  expect(output).toMatch(mentioning(countResponses(history), history))
  const checked = await startZab(['check', 'history', history]).waitForExit()
  expect(checked.code, checked.output).toBe(0)
})

it('exits with 4 and leaves no history if no server responds', async () => {
  const history = join(temporaryDirectory(), 'history.ndjson')
  const args = ['check', 'record', `127.0.0.1:${await freePort()}`, '--budget', '100ms', '--out', history]
  expect(await startZab(args).waitForExit()).toMatchObject({ code: 4 })
  expect(existsSync(history)).toBe(false)
})
