/** Tests how the folders of `zab init` follow the members. */
import { expect, it } from 'vitest'
import { membersIn, valueIn } from '../../../src/configuration/server-lines.js'
import { prepareRestore, refreshFolders, renewCertificates } from '../../../src/operator/folders/commands.js'
import { serverIn } from '../../../src/operator/folders/roster.js'
import { value } from '../../support/decoded.js'
import { messageWith } from '../../support/messages.js'
import { created, OUT } from './workstation.js'

it('gives each member the live lines, the removed servers and the id, and forbids a first start', async () => {
  const mine = await created()
  expect(mine.valuesOf('db.autocreate')).toEqual([undefined, undefined, undefined])
  await mine.refresh([1, 2])
  expect(mine.folderIds()).toEqual([1, 2])
  for (const id of [1, 2]) expect(mine.linesOf(id)).toEqual({ members: '1@h1,2@h2', removed: '3@h3' })
  expect([mine.valuesOf('ensembleId'), mine.valuesOf('db.autocreate')].flat()).toEqual([
    'live-id',
    'live-id',
    'false',
    'false',
  ])
})

it("gives a colleague's server a folder that cannot found an ensemble, and renews its certificate", async () => {
  const mine = await created()
  const { ensemble } = await mine.refresh([1, 2, 3, 4])
  expect(ensemble.servers.map(({ isAdopted }) => isAdopted)).toEqual([false, false, false, true])
  expect(mine.read('server.4/server.pem')).toContain('CN=server-4,h4,')
  expect([new Set(mine.valuesOf('sessionSecrets')).size, mine.valuesOf('db.autocreate')[3]]).toEqual([1, 'false'])
  expect(value(await renewCertificates(mine.host, OUT)).issued).toContain(`${OUT}/server.4/server.pem`)
})

it("renews for the live members if a leader responds, and so for a colleague's server", async () => {
  const mine = await created()
  const { issued } = value(await renewCertificates(mine.host, OUT, async () => mine.live([1, 2, 4])))
  expect(issued.filter((file) => file.endsWith('server.pem'))).toEqual(
    [1, 2, 4].map((id) => `${OUT}/server.${id}/server.pem`),
  )
})

it('replaces the folder of an id that a colleague has given to another host', async () => {
  const mine = await created()
  value(await mine.issue('mine'))
  const { ensemble } = await mine.refresh([1, 2, 3, 4], { 4: 'theirs' })
  expect(mine.linesOf(4).members).toBe('1@h1,2@h2,3@h3,4@theirs')
  expect(mine.read('server.4/server.pem')).toContain('CN=server-4,theirs,')
  expect(serverIn(ensemble, 4)?.isAdopted).toBe(true)
})

it('writes everything again from the authority and the source, and no such folder allows a first start', async () => {
  const mine = await created()
  const kept = ['clients/admin.password', 'clients/admin.properties', 'clients/authority.pem', 'server.2/authority.pem']
  const state = () => [...kept.map((name) => mine.read(name)), mine.valuesOf('sessionSecrets'), mine.linesOf(2)]
  const [before, paths] = [state(), mine.disk.paths().toSorted()]
  await mine.remove('server.1', 'server.2', 'server.3', 'clients')
  value(await renewCertificates(mine.host, OUT))
  expect([state(), mine.disk.paths().toSorted()]).toEqual([before, paths])
  expect(mine.valuesOf('db.autocreate')).toEqual(['false', 'false', 'false'])
})

it('refreshes while the authority is elsewhere, and names the certificate that it cannot issue', async () => {
  const mine = await created()
  await mine.remove('authority')
  const { notes } = await mine.refresh([1, 2, 4])
  expect(mine.linesOf(1).members).toBe('1@h1,2@h2,4@h4')
  expect(notes).toContainEqual(messageWith('server.4/server.pem'))
})

it('updates every client file that has addresses, and no other file', async () => {
  const mine = await created()
  mine.write('clients/own.properties', Buffer.from('# José\nzab.servers=h1:2281\n', 'latin1'))
  mine.write('clients/other.properties', 'a=b\n')
  await mine.refresh([2, 4, 5])
  for (const name of ['admin', 'program', 'own'])
    expect(valueIn(mine.read(`clients/${name}.properties`), 'zab.servers')).toBe('h2:2281,h4:2281,h5:2281')
  expect(Buffer.from(mine.disk.read(`${OUT}/clients/own.properties`)).toString('latin1')).toContain('# José')
  expect(mine.read('clients/other.properties')).toBe('a=b\n')
})

it('updates a client file in UTF-16, and saves it as UTF-8', async () => {
  const mine = await created()
  mine.write('clients/own.properties', Buffer.from('\ufeff# José\nzab.servers=h1:2281\n', 'utf16le'))
  await mine.refresh([1, 2])
  expect(mine.read('clients/own.properties')).toBe('# José\nzab.servers=h1:2281,h2:2281\n')
})

it('gives clients the address of a server only once it has served', async () => {
  const mine = await created()
  const addresses = async (unreadyObservers: readonly number[]) => {
    value(await refreshFolders(mine.host, OUT, { ...mine.live([1, 4]), unreadyObservers }))
    value(await renewCertificates(mine.host, OUT))
    return valueIn(mine.read('clients/program.properties'), 'zab.servers')
  }
  expect([await addresses([4]), await addresses([]), await addresses([4])]).toEqual([
    'h1:2281',
    'h1:2281,h4:2281',
    'h1:2281,h4:2281',
  ])
})

it('never issues an id that was removed, or that only the servers know', async () => {
  const mine = await created()
  await mine.refresh([1, 2])
  expect(value(await mine.issue('a', mine.live([1, 2]))).member.id).toBe(4)
  expect(value(await mine.issue('b', { ...mine.live([1, 2]), lastId: 8 })).member.id).toBe(9)
})

it('keeps the folder of a server that may be about to join, until a member has its address', async () => {
  const mine = await created()
  value(await mine.issue('h3', mine.live([1, 2, 3]), 3))
  await mine.refresh([1, 2, 3])
  expect([mine.linesOf(4).members, mine.linesOf(1).members]).toEqual(['1@h1,2@h2,4@h3', '1@h1,2@h2,3@h3'])
  await mine.refresh([1, 2, 5], { 5: 'h3' })
  expect(mine.folderIds()).toEqual([1, 2, 5])
})

it('ignores members that are older than those of another command', async () => {
  const mine = await created()
  await mine.refresh([1, 2, 4], {}, 7)
  await mine.refresh([1, 2, 3], {}, 6)
  expect(mine.folderIds()).toEqual([1, 2, 4])
})

it.each([
  ['live-id', [1, 2, 4], 'live-id', 1],
  ['restored', [1, 2], 'restored', 0],
  [undefined, [1, 2], 'live-id', 0],
])('takes a lower version from the ensemble %s only if that is another one', async (ensembleId, ids, kept, notes) => {
  const mine = await created()
  await mine.refresh([1, 2, 4], {}, 7)
  const written = value(await refreshFolders(mine.host, OUT, { ...mine.live([1, 2]), ensembleId }))
  expect([mine.folderIds(), mine.valuesOf('ensembleId')[0], written.notes.length]).toEqual([ids, kept, notes])
})

it('follows roles and groups, knows no address from a wildcard, and gives a neighbour its own HTTP ports', async () => {
  const mine = await created()
  const lines = ['1=h1:2888:3888;h1:2281', '2=0.0.0.0:1:2:observer', '4=h1:3:4;5', '5=0.0.0.0:6:7:observer']
  const configuration = membersIn(`server.${lines.join('\nserver.')}\ngroup.1=1:4`) ?? expect.fail()
  const { ensemble, notes } = value(await refreshFolders(mine.host, OUT, { ...mine.live([1]), configuration }))
  expect([ensemble.lastId, serverIn(ensemble, 2)?.member]).toMatchObject([5, { host: 'h2', role: 'observer' }])
  expect(notes).toEqual([messageWith(4, 'h1')])
  expect(['group.1', 'admin.serverPort', 'secureClientPort'].map((key) => mine.valuesOf(key).join())).toEqual([
    '1:4,1:4,1:4',
    '8080,8080,8081',
    '2281,2281,5',
  ])
  const restored = value(await mine.prepareRestore('h1:5')).ensemble
  expect([restored.groups, serverIn(restored, 4)?.isAdopted]).toEqual([[], true])
})

it('writes no folder for a host that is taken or invalid, or for a restore while a server serves', async () => {
  const mine = await created()
  const before = mine.disk.listing()
  const serving = await prepareRestore(mine.host, OUT, { hosts: 'h1,h4' }, async () => 2)
  expect([await mine.issue('h2'), await mine.prepareRestore('h1,'), serving]).toMatchObject([
    { left: { code: 'bad-request', message: messageWith('h2', '--systemd') } },
    { left: { code: 'bad-request' } },
    { left: { code: 'still-serves', message: messageWith(2) } },
  ])
  expect(mine.disk.listing()).toEqual(before)
})
