/** `zab record` on real ensembles: what its clients saw is possible, also when a leader is killed meanwhile. */
import { existsSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { makeEnsemble, temporaryDirectory } from '../support/ensemble.js'
import { mentioning } from '../support/messages.js'
import type { Kind } from '../support/server-process.js'
import { untilTrue } from '../support/wait.js'
import { startZab } from '../support/zab-process.js'

/** Before a server is killed. */
const ANSWERS = 3000

const answersIn = (history: string): number =>
  existsSync(history) ? readFileSync(history, 'utf8').split('"event":"return"').length - 1 : 0

it.each<readonly [string, readonly Kind[]]>([
  ['ours', ['zab', 'zab', 'zab']],
  ["Apache's", ['apache', 'apache', 'apache']],
])('%s', async (_, kinds) => {
  const ensemble = await makeEnsemble({ kinds })
  const history = join(temporaryDirectory(), 'history.ndjson')
  await ensemble.start()
  const record = startZab(['record', ensemble.connectString, '--seconds', '600', '--seed', '1', '--out', history])
  // In the file, because the command itself tells how far it is every ten seconds only.
  await untilTrue(`the history has ${ANSWERS} answers`, () => answersIn(history) >= ANSWERS)
  const leader = await ensemble.leader()
  await leader.kill()
  await ensemble.leader()
  leader.start()
  await leader.serves()
  const { code, output } = await record.interrupt()
  expect(code, output).toBe(0)
  expect(output).toMatch(mentioning(answersIn(history), history))
  expect(await startZab(['check', 'history', history]).ended()).toMatchObject({ code: 0 })
})
