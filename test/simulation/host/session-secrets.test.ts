/** Tests the procedures for `sessionSecrets` in docs/operate.md and docs/troubleshooting.md on whole servers. */
import { expect, it } from 'vitest'
import { secret } from '../../../src/service/secret.js'
import { sessionKeysOf } from '../../../src/service/session-key.js'
import { type Scenario, simulate } from './scenario.js'

const ALL = [1, 2, 3]
const [OLD, NEW] = ['a'.repeat(32), 'b'.repeat(32)]
const idOf = (entry: string): string => sessionKeysOf(secret(entry))[0].id

const restartWith = async (scenario: Scenario, id: number, secrets: string): Promise<void> => {
  await scenario.stop(id)
  scenario.configure(id, ALL, `sessionSecrets=${secrets}`)
  await scenario.serve(...ALL)
}

it.each([
  ['introduces', 'public', NEW],
  ['rotates', OLD, NEW],
  ['removes', OLD, 'public'],
])('%s a secret by rolling restarts, and keeps every session (SESS-4)', (_, from, to) =>
  simulate({ settings: `sessionSecrets=${from}` }, async (scenario) => {
    await scenario.serve(...ALL)
    const clients = [scenario.connect(1, 2, 3), scenario.connect(2, 1, 3), scenario.connect(3, 2, 1)]
    const sync = () =>
      Promise.all(clients.map(async (client) => (await client.request({ op: 'sync', path: '/' }))?.error))
    expect(await sync()).toEqual([0, 0, 0])
    for (const secrets of [`${from},${to}`, `${to},${from}`, to])
      for (const id of ALL) {
        await restartWith(scenario, id, secrets)
        await scenario.until('all clients resume', () => clients.every(({ state }) => state === 'connected'))
      }
    expect(await sync()).toEqual([0, 0, 0])
    expect(scenario.log.filter(({ event }) => event === 'session.unknown-key')).toEqual([])
  }),
)

it.each([NEW, 'public'])('names both key ids on a server with the wrong secret %s, and keeps the session', (wrong) =>
  simulate({ settings: `sessionSecrets=${OLD}` }, async (scenario) => {
    scenario.configure(2, ALL, `sessionSecrets=${wrong}`)
    await scenario.serve(...ALL)
    const client = scenario.connect(1, 2, 3)
    await scenario.until('the client connects', () => client.state === 'connected')
    await scenario.stop(1)
    await scenario.logs(2, 'session.unknown-key', idOf(OLD), idOf(wrong))
    await scenario.until('the client resumes on server 3', () => client.state === 'connected')
    const conf = await scenario.send(2, 'conf')
    expect(conf).toContain(`sessionKeyIds=${idOf(wrong)}\n`)
    expect(conf + JSON.stringify(scenario.log)).not.toContain(NEW)
  }),
)
