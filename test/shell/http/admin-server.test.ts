// The paths of the admin server, and what it refuses.
import { describe, expect, it } from 'vitest'
import { COMMANDS } from '../../../src/shell/admin/commands.js'
import type { AdminView } from '../../../src/shell/admin/view.js'
import { answerAdmin } from '../../../src/shell/http/admin-server.js'
import { text } from '../../../src/shell/http/http-port.js'
import { view } from '../admin/view.js'

const resets: string[] = []

const ask = async (path: string, headers: Readonly<Record<string, string>> = {}, seen: AdminView = view) => {
  const answer = await answerAdmin({
    server: {
      view: () => seen,
      resetStatistics: () => resets.push('server'),
      resetConnections: () => resets.push('connections'),
      traceMask: { current: 0n },
    },
    commandUrl: '/commands',
    rates: () => [],
    snapshot: () => text(200, 'all of it'),
  })({ path, query: new URLSearchParams(), headers, remoteAddress: '127.0.0.1' })
  return { ...answer, body: Array.from(answer.body, String).join('') }
}

const notServing: AdminView = { ...view, metrics: { ...view.metrics, mode: 'not serving' } }

describe('the admin server', () => {
  it('answers each command by each of its names', async () => {
    for (const { names } of COMMANDS)
      for (const name of names)
        expect(JSON.parse((await ask(`/commands/${name}`)).body)).toMatchObject({ command: names[0] })
    expect((await ask('/commands/snap')).body).toBe('all of it')
  })

  it('lists them', async () => {
    const { body } = await ask('/commands')
    expect(body.startsWith('<a href="/commands/configuration">configuration</a>\n<br/>\n')).toBe(true)
    expect(body.match(/<a /g)).toHaveLength(COMMANDS.length + 1)
  })

  it('has the errors of ZooKeeper', async () => {
    const errorOf = async (path: string, seen = view): Promise<unknown> => JSON.parse((await ask(path, {}, seen)).body)
    expect(await errorOf('/commands/none')).toEqual({ command: 'none', error: 'Unknown command: none' })
    const error = 'This ZooKeeper instance is not currently serving requests'
    expect(await errorOf('/commands/stat', notServing)).toEqual({ command: 'stats', error })
    expect(await errorOf('/commands/gtmk', notServing)).toMatchObject({ error: null })
  })

  it('changes nothing for a page of another site, which may still look', async () => {
    resets.splice(0)
    const site = { 'sec-fetch-site': 'cross-site' }
    expect((await ask('/commands/srst', site)).status).toBe(403)
    expect(resets).toEqual([])
    expect((await ask('/commands/stat', site)).status).toBe(200)
    expect((await ask('/commands/srst')).status).toBe(200)
    expect(resets).toEqual(['server'])
  })

  it('tells alive from ready', async () => {
    expect([(await ask('/livez')).status, (await ask('/readyz')).status]).toEqual([200, 200])
    const unready = await ask('/readyz', {}, notServing)
    expect(unready.status).toBe(503)
    expect(unready.body).toMatch(/^serving: no, .+\nsynced: yes\nquorum: yes\n$/)
    expect((await ask('/livez', {}, notServing)).status).toBe(200)
    expect((await ask('/none')).status).toBe(404)
  })
})
