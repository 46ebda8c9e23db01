/** Tests that the directory records a revocation, and that nothing but an edit of all its files undoes one. */
import { expect, it, onTestFinished, vi } from 'vitest'
import { isRevoked, revocationsIn, withoutRevocations } from '../../../src/configuration/revocations.js'
import {
  issueApplication,
  refreshFolders,
  renewCertificates,
  revokeClient,
} from '../../../src/operator/folders/commands.js'
import { value } from '../../support/decoded.js'
import { messageWith } from '../../support/messages.js'
import { created, OUT, pem, Workstation } from './workstation.js'

const revoke = (mine: Workstation, name = 'billing') => revokeClient(mine.host, OUT, name, async () => undefined)

const listIn = (mine: Workstation, id = 2) => revocationsIn(mine.read(`server.${id}/authority.pem`)) ?? expect.fail()

const isRefused = (mine: Workstation, store: string): boolean =>
  isRevoked(listIn(mine), mine.host.certificates.inspect(store) ?? expect.fail())

const withBilling = async (): Promise<Workstation> => {
  const mine = await created()
  value(await issueApplication(mine.host, OUT, 'billing'))
  return mine
}

it('covers all earlier certificates and no later one, even if the clock stands still or goes back', async () => {
  const mine = await withBilling()
  const stores = [mine.read('clients/billing.pem')]
  onTestFinished(() => void vi.useRealTimers())
  for (const now of [5000, 5000, 1000]) {
    vi.useFakeTimers({ toFake: ['Date'], now })
    expect(value(await revoke(mine)).issued).toEqual([`${OUT}/clients/billing.pem`])
    stores.push(mine.read('clients/billing.pem'))
  }
  value(await renewCertificates(mine.host, OUT))
  stores.push(mine.read('clients/billing.pem'), mine.read('clients/program.pem'))
  expect(stores.map((store) => isRefused(mine, store))).toEqual([true, true, true, false, false, false])
})

it('gives the list to a new server, ahead of its authority, and not to clients', async () => {
  const mine = await withBilling()
  value(await revoke(mine))
  value(await mine.issue('h4'))
  for (const text of [1, 4].map((id) => mine.read(`server.${id}/authority.pem`)))
    expect(revocationsIn(text.slice(0, text.indexOf('-----BEGIN CERTIFICATE')))?.has('billing')).toBe(true)
  expect(revocationsIn(mine.read('clients/authority.pem'))?.size).toBe(0)
})

it('revokes while the authority is elsewhere, and names the certificate that it cannot issue', async () => {
  const mine = await withBilling()
  await mine.remove('authority')
  expect(value(await revoke(mine)).notes).toContainEqual(messageWith('clients/billing.pem'))
  expect(isRefused(mine, mine.read('clients/billing.pem'))).toBe(true)
})

it.each(['biling', 'server-1', 'billing'])(
  'changes nothing for the name %s, which no revocation would cover',
  async (name) => {
    const mine = await withBilling()
    mine.write('clients/billing.pem', pem('CERTIFICATE', 'CN=own,,1'))
    const before = mine.disk.listing()
    expect(await revoke(mine, name)).toMatchObject({ left: { code: 'bad-request' } })
    expect(mine.disk.listing()).toEqual(before)
  },
)

it('lets an older copy take the list from the servers before it writes the folder of a new one', async () => {
  const mine = await withBilling()
  const older = new Workstation(mine.disk.copy())
  value(await revoke(mine))
  const { notes } = value(await older.issue('h4', { ...older.live([1, 2, 3]), revocations: listIn(mine) }))
  expect([listIn(older, 4), notes[0]]).toEqual([listIn(mine), messageWith('billing')])
  expect(isRefused(mine, older.read('clients/billing.pem'))).toBe(false)
})

it('stops at an older or damaged source, and puts the list back into a folder that lacks it', async () => {
  const mine = await withBilling()
  value(await revoke(mine))
  const [list, source] = [listIn(mine), mine.read('source/trusted.pem')]
  const refresh = () => refreshFolders(mine.host, OUT, mine.live([1, 2, 3]))
  mine.write('source/trusted.pem', source.replace('-----BEGIN', 'BEGIN'))
  expect(await refresh()).toMatchObject({ left: { code: 'unusable' } })
  mine.write('source/trusted.pem', withoutRevocations(source))
  const refused = await refresh()
  expect(refused).toMatchObject({ left: { code: 'edited' } })
  mine.append('source/trusted.pem', refused._tag === 'Left' ? refused.left.message.replaceAll(/^\S.*/gm, '') : '')
  mine.write('server.2/authority.pem', withoutRevocations(mine.read('server.2/authority.pem')))
  expect(value(await refresh()).notes).toEqual([messageWith('server.2/authority.pem')])
  expect(listIn(mine)).toEqual(list)
})
