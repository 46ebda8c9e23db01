/** Tests the certificates of applications, and the end of the authority. */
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
