/** Runs the survey and the verdict of `zab status` against whole servers on the simulated host. */
import { left, right } from 'fp-ts/lib/Either.js'
import { expect, it } from 'vitest'
import { create } from '../../../simulation/host/clients/clients.js'
import { PORTS } from '../../../simulation/host/ensemble/installation.js'
import { REPORT_WORD } from '../../../src/admin/report.js'
import { type Access, survey } from '../../../src/operator/survey/survey.js'
import { verdictOf } from '../../../src/operator/survey/verdict.js'
import { type DataFiles, namesOf, type Scenario, simulate } from '../../simulation/host/scenario.js'
import { drawing } from '../../simulation/host/tampering.js'

/** Lets the servers test their paths, and asks one of them under a name that no server line has. */
const statusFrom = async (zab: Scenario, id: number) => {
  await zab.loop.sleep(3000)
  const access: Access = {
    send: ({ host }, word) => zab.send(Number(/\d+/.exec(host)?.[0]), word).then(right, () => left('down')),
    readMembership: () => expect.unreachable(),
  }
  const verdict = verdictOf(await survey([{ host: `alias${id}`, port: PORTS.client }], access))
  return { ...verdict, checks: [...new Set(verdict.findings.map(({ check }) => check))] }
}

it('lists every member from any address, and allows only the stops that keep a quorum', () =>
  simulate({ voters: 4, observers: 1 }, async (zab) => {
    const ids = [1, 2, 3, 4, 5]
    await zab.serve(...ids)
    for (const id of ids)
      expect(await statusFrom(zab, id)).toMatchObject({ result: 'held', survivesLeaderLoss: 'yes', mayStop: ids })
    await zab.stop(1)
    expect(await statusFrom(zab, 2)).toMatchObject({ result: 'violated', checks: ['ready', 'failover'], mayStop: [5] })
    await zab.stop(2)
    await zab.loop.sleep(10_000)
    expect(await statusFrom(zab, 3)).toMatchObject({
      result: 'violated',
      servers: ids.map((id) => ({ id })),
      mayStop: [],
    })
  }))

const [OLD, NEW] = ['a'.repeat(32), 'b'.repeat(32)]
const SUPER = 'DigestAuthenticationProvider.superDigest=super'

it.each([
  [`sessionSecrets=${OLD},${NEW}`, []],
  [`sessionSecrets=${NEW},${OLD}`, ['secrets']],
  [`${SUPER}:BBBB`, ['secrets']],
  ['ensembleId=other', ['ensemble-id']],
])('compares a server that has %s with the others', (setting, checks) =>
  simulate({ settings: `sessionSecrets=${OLD} ${SUPER}:AAAA` }, async (zab) => {
    await zab.serve(1, 2, 3)
    await zab.stop(1)
    zab.configure(1, [1, 2, 3], setting)
    await zab.serve(1, 2, 3)
    expect(await statusFrom(zab, 2)).toMatchObject({ checks, mayStop: [1, 2, 3] })
  }),
)

it.each([
  ['sessionSecrets=', 'yes'],
  [`sessionSecrets=${OLD}`, 'yes'],
  [`sessionSecrets=${OLD},public`, 'no'],
])('says whether %s protects new sessions, and is unsure while a server is down', (settings, answer) =>
  simulate({ settings }, async (zab) => {
    await zab.serve(1, 2, 3)
    expect(await statusFrom(zab, 3)).toMatchObject({ result: 'held', protectsNewSessions: answer })
    await zab.stop(1)
    expect(await statusFrom(zab, 3)).toMatchObject({ protectsNewSessions: answer === 'yes' ? 'unknown' : 'no' })
  }),
)

it("names the ids of the histories if a server has another ensemble's volume", async () => {
  let foreign: DataFiles = new Map()
  await simulate({ patch: drawing('foreign') }, async (zab) => {
    await zab.serve(1, 2, 3)
    await zab.write(3, ['a'])
    await zab.stop(1, 2, 3)
    foreign = zab.dataOf(3)
  })
  await simulate({ patch: drawing('own') }, async (zab) => {
    await zab.serve(1, 2, 3)
    await zab.write(3, ['a'])
    await zab.stop(1, 2, 3)
    await zab.setData(3, foreign)
    zab.start(1, 2, 3)
    const { checks, nextStep } = await statusFrom(zab, 1)
    expect(checks).toContain('ensemble-id')
    expect(nextStep?.text).toContain('#data-of-another-ensemble')
  })
})

it('publishes nothing that depends on a password unless a secret protects it', () =>
  simulate({ settings: 'sessionSecrets=public' }, async (zab) => {
    for (const id of [1, 2]) zab.configure(id, [1, 2, 3], `${SUPER}:${id}`)
    await zab.serve(1, 2, 3)
    for (const id of [1, 2])
      expect(JSON.parse(await zab.send(id, REPORT_WORD)).keys).toEqual([{ id: 'public', logins: '1' }])
  }))

it('warns about data that arrives from the leader and does not fit, and again at startup', () =>
  simulate({ settings: 'jute.maxbuffer=3000000' }, async (zab) => {
    zab.configure(1, [1, 2, 3], 'jute.maxbuffer=1100000', 'ephemeralNodes.total.byte.limit=20')
    await zab.serve(1, 2, 3)
    const client = zab.connect(3)
    await client.request(create('/huge', new Uint8Array(1_200_000)))
    for (const name of namesOf('/e', 3)) await client.request(create(name, undefined, 1))
    await zab.logs(1, 'data.misfit', 21, 20)
    expect(await statusFrom(zab, 2)).toMatchObject({ result: 'violated', checks: ['fit', 'failover'], mayStop: [1, 2] })
    await zab.stop(1)
    await zab.serve(1)
    expect(zab.find(1, 'data.misfit', 1_200_000, 1_100_000)).toHaveLength(1)
    await client.request({ op: 'setData', path: '/huge', data: null, version: -1 })
    await client.request({ op: 'closeSession' })
    expect(await statusFrom(zab, 2)).toMatchObject({ findings: [] })
  }))
