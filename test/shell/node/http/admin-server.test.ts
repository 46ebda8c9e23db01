// Tests the admin server's routes and error responses.
import { describe, expect, it } from 'vitest'
import { ALL_COMMANDS, COMMANDS, type Whitelist } from '../../../../src/admin/commands.js'
import type { AdminView } from '../../../../src/admin/view.js'
import { SUPER } from '../../../../src/service/acl.js'
import { makeAdminHandler } from '../../../../src/shell/node/http/admin-server.js'
import { text } from '../../../../src/shell/node/http/http-port.js'
import { view } from '../../../admin/view.js'
import { messageWith } from '../../../support/messages.js'

const resets: string[] = []

const request = async (
  path: string,
  headers: Readonly<Record<string, string>> = {},
  seen: AdminView = view,
  whitelist: Whitelist = ['srvr'],
) => {
  const response = await makeAdminHandler({
    server: {
      view: () => seen,
      resetStatistics: () => resets.push('server'),
      resetConnections: () => resets.push('connections'),
      traceMask: { current: 0n },
    },
    commandUrl: '/commands',
    rates: () => [],
    whitelist,
    authenticate: (_request, scheme) => (scheme === 'super' ? [SUPER] : []),
    snapshot: () => text(200, 'all of it'),
  })({ path, query: new URLSearchParams(), headers, remoteAddress: '127.0.0.1' })
  return { ...response, body: Array.from(response.body, String).join('') }
}

const AS_SUPERUSER = { authorization: 'super' }

const notServing: AdminView = { ...view, metrics: { ...view.metrics, mode: 'not serving' } }

describe('the admin server', () => {
  it('responds to every command and alias', async () => {
    for (const { names } of COMMANDS)
      for (const name of names)
        expect(JSON.parse((await request(`/commands/${name}`, AS_SUPERUSER)).body)).toMatchObject({ command: names[0] })
    expect((await request('/commands/snap', AS_SUPERUSER)).body).toBe('all of it')
  })

  it.each<[Whitelist, string]>([
    [['srvr'], 'connections cons dump hash snapshot snap watches wchc watches_by_path wchp'],
    [['cons', 'wchp', 'watches', 'snap'], 'dump hash snapshot snap watches wchc'],
    ['all', 'snapshot snap'],
  ])('with the whitelist %j, requires the superuser for %s', async (whitelist, expected) => {
    for (const [status, headers] of [
      [401, {}],
      [403, { authorization: 'other' }],
    ] as const) {
      const refused: string[] = []
      for (const name of ALL_COMMANDS.flatMap(({ names }) => names))
        if ((await request(`/commands/${name}`, headers, view, whitelist)).status === status) refused.push(name)
      expect(refused).toEqual(expected.split(' '))
    }
  })

  it("advises the superuser's login, and not the whitelist", async () => {
    const { body } = await request('/commands/dump')
    expect(body).toEqual(messageWith('Authorization: digest', 'superDigest'))
    expect(body).not.toContain('whitelist')
  })

  it('lists the commands', async () => {
    const { body } = await request('/commands')
    expect(body.startsWith('<a href="/commands/configuration">configuration</a>\n<br/>\n')).toBe(true)
    expect(body.match(/<a /g)).toHaveLength(COMMANDS.length + 1)
  })

  it('returns the same errors as ZooKeeper', async () => {
    const errorOf = async (path: string, seen = view): Promise<unknown> =>
      JSON.parse((await request(path, {}, seen)).body)
    expect(await errorOf('/commands/none')).toEqual({ command: 'none', error: 'Unknown command: none' })
    const error = 'This ZooKeeper instance is not currently serving requests'
    expect(await errorOf('/commands/stat', notServing)).toEqual({ command: 'stats', error })
    expect(await errorOf('/commands/gtmk', notServing)).toMatchObject({ error: null })
  })

  it('allows cross-site reads but rejects cross-site changes', async () => {
    resets.splice(0)
    const site = { 'sec-fetch-site': 'cross-site' }
    expect((await request('/commands/srst', site)).status).toBe(403)
    expect(resets).toEqual([])
    expect((await request('/commands/stat', site)).status).toBe(200)
    expect((await request('/commands/srst')).status).toBe(200)
    expect(resets).toEqual(['server'])
  })

  it('distinguishes liveness from readiness', async () => {
    expect([(await request('/livez')).status, (await request('/readyz')).status]).toEqual([200, 200])
    const unready = await request('/readyz', {}, notServing)
    expect(unready.status).toBe(503)
    expect(unready.body).toMatch(/^serving: no, .+\nsynced: yes\nquorum: yes\ndata: yes\ndisk: yes\n$/)
    expect((await request('/livez', {}, notServing)).status).toBe(200)
    expect((await request('/none')).status).toBe(404)
  })
})
