/** Tests the certificates of applications, and the end of the authority. */
import { createHash } from 'node:crypto'
import { expect, it, onTestFinished, vi } from 'vitest'
import { valueIn } from '../../../src/configuration/server-lines.js'
import { DAY_MS } from '../../../src/operator/folders/certificates.js'
import { issueApplication, renewCertificates } from '../../../src/operator/folders/commands.js'
import { value } from '../../support/decoded.js'
import { messageWith } from '../../support/messages.js'
import { created, OUT, pem } from './workstation.js'

it('gives an application its own certificate and a client file that follows the members, and renews it', async () => {
  const mine = await created()
  const store = `${OUT}/clients/billing.pem`
  expect(value(await issueApplication(mine.host, OUT, 'billing')).issued).toEqual([store])
  expect(value(await issueApplication(mine.host, OUT, 'billing')).issued).toEqual([])
  expect(mine.read('clients/billing.pem')).toContain('CN=billing,,')
  await mine.refresh([1, 2, 4])
  const keys = ['zab.servers', 'zookeeper.ssl.keyStore.location', 'zab.passwordFile']
  expect(keys.map((key) => valueIn(mine.read('clients/billing.properties'), key))).toEqual([
    'h1:2281,h2:2281,h4:2281',
    store,
    undefined,
  ])
  expect(value(await renewCertificates(mine.host, OUT)).issued).toContain(store)
})

it.each(['admin', 'authority', 'server-1', 'Admin', 'a,CN=admin', '../authority/key', '', 'own'])(
  'refuses the name "%s" for an application',
  async (name) => {
    const mine = await created()
    mine.write('clients/own.pem', pem('PRIVATE KEY', 'mine'))
    const before = mine.disk.listing()
    expect(await issueApplication(mine.host, OUT, name)).toMatchObject({ left: { code: 'bad-request' } })
    expect(mine.disk.listing()).toEqual(before)
  },
)

it('renews nothing with the key of another authority', async () => {
  const [mine, next] = [await created(), await created()]
  mine.write('authority/certificate.pem', next.read('authority/certificate.pem'))
  const before = mine.disk.listing()
  expect(await renewCertificates(mine.host, OUT)).toMatchObject({
    left: { code: 'no-authority', message: messageWith('authority/key.pem') },
  })
  expect(mine.disk.listing()).toEqual(before)
})

it("warns during the authority's last two years, and issues nothing after its end", async () => {
  const mine = await created()
  const startMs = Date.now()
  onTestFinished(() => void vi.useRealTimers())
  const renewAfter = (years: number) => {
    vi.useFakeTimers({ toFake: ['Date'], now: startMs + years * 365 * DAY_MS })
    return renewCertificates(mine.host, OUT, async () => mine.live([1, 2, 3]))
  }
  expect(value(await renewAfter(7.9)).notes).toEqual([])
  expect(value(await renewAfter(8.1)).notes).toEqual([messageWith('replace-the-certificate-authority')])
  expect(await renewAfter(10.1)).toMatchObject({ left: { code: 'no-authority' } })
})

it('lets certificates expire two weeks apart, those of clients last, and fills a gap for a new server', async () => {
  vi.useFakeTimers({ toFake: ['Date'], now: 1000 * DAY_MS })
  onTestFinished(() => void vi.useRealTimers())
  const mine = await created()
  const dayOf = (name: string) => (mine.host.certificates.inspect(mine.read(`${name}.pem`))?.expiresAtMs ?? 0) / DAY_MS
  value(await issueApplication(mine.host, OUT, 'billing'))
  const { expiresAtMs } = await mine.refresh([1, 3, 4, 5])
  expect([1, 4, 3, 5].map((id) => dayOf(`server.${id}/server`))).toEqual([1365, 1379, 1393, 1407])
  expect(['admin', 'program', 'billing'].map((name) => dayOf(`clients/${name}`))).toEqual([1407, 1421, 1421])
  expect(expiresAtMs).toBe(1365 * DAY_MS)
})

it("replaces a certificate of another server, but keeps the operator's own", async () => {
  const mine = await created()
  for (const [id, subject] of ['CN=server-12', 'CN=server-2-own', 'O=own+CN=server-1'].entries())
    mine.write(`server.${id + 1}/server.pem`, pem('CERTIFICATE', `${subject},h1,1`))
  expect((await mine.refresh([1, 2, 3])).issued).toEqual([`${OUT}/server.1/server.pem`])
})

it("gives only the admin's client file a password, whose digest the servers have", async () => {
  const mine = await created()
  const keys = ['zookeeper.client.secure', 'zookeeper.ssl.trustStore.location', 'zab.auth', 'zab.passwordFile']
  const valuesOf = (name: string) => keys.map((key) => valueIn(mine.read(`clients/${name}.properties`), key))
  const shared = ['true', `${OUT}/clients/authority.pem`]
  expect(valuesOf('admin')).toEqual([...shared, 'digest:admin', `${OUT}/clients/admin.password`])
  expect(valuesOf('program')).toEqual([...shared, undefined, undefined])
  const digest = createHash('sha1')
    .update(`admin:${mine.read('clients/admin.password').trim()}`)
    .digest('base64')
  expect(mine.read('server.1/zoo.cfg')).toContain(`admin:${digest}`)
})
