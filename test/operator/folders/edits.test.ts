/** Tests that every edit of the source or of a folder survives the commands that write the folders again. */
import { describe, expect, it } from 'vitest'
import { pemBlocksIn } from '../../../src/configuration/pem-blocks.js'
import { withoutLines } from '../../../src/configuration/server-lines.js'
import { refreshFolders, renewCertificates } from '../../../src/operator/folders/commands.js'
import { STAMP } from '../../../src/operator/folders/zoo-cfg.js'
import { value } from '../../support/decoded.js'
import { messageWith } from '../../support/messages.js'
import { created, OUT, pem, Workstation } from './workstation.js'

const FOLDERS = ['server.1', 'server.2', 'server.3']

/** Runs a command, deletes all folders, and writes them again. */
const rederive = async (mine: Workstation): Promise<void> => {
  await mine.refresh([1, 2, 3])
  await mine.remove(...FOLDERS)
  value(await renewCertificates(mine.host, OUT))
}

const deleteKey = (mine: Workstation, name: string, deleted: string): void =>
  mine.write(
    name,
    withoutLines(mine.read(name), ({ key }) => key === deleted),
  )

describe('a setting', () => {
  it('of a new ensemble requires TLS from peers, reloads certificates and allows changes of the members', async () => {
    const mine = await created()
    for (const key of ['sslQuorum', 'sslQuorumReloadCertFiles', 'client.certReload', 'reconfigEnabled'])
      expect(mine.valuesOf(key), key).toEqual(['true', 'true', 'true'])
  })

  it("stays with one server if only that server's folder adds, changes or deletes it", async () => {
    const mine = await created()
    mine.append('server.1/zoo.cfg', 'snapCount=7\ndataDir=/mnt/zab\n')
    deleteKey(mine, 'server.2/zoo.cfg', 'autopurge.purgeInterval')
    await rederive(mine)
    value(await mine.issue('h4'))
    expect(mine.valuesOf('snapCount')).toEqual(['7', undefined, undefined, undefined])
    expect(mine.valuesOf('dataDir')).toEqual(['/mnt/zab', '/var/lib/zab', '/var/lib/zab', '/var/lib/zab'])
    expect(mine.valuesOf('autopurge.purgeInterval')).toEqual(['1', undefined, '1', '1'])
  })

  it('reaches new servers once a rolling change has edited every folder', async () => {
    const mine = await created()
    for (const folder of FOLDERS) {
      mine.append(`${folder}/zoo.cfg`, 'syncLimit=5\n')
      deleteKey(mine, `${folder}/zoo.cfg`, 'minSessionTimeout')
      await rederive(mine)
      if (folder !== 'server.3') expect(await mine.issue('h4')).toMatchObject({ left: { code: 'unsettled' } })
    }
    value(await mine.issue('h4'))
    expect(mine.valuesOf('syncLimit')).toEqual(['5', '5', '5', '5'])
    expect(mine.valuesOf('minSessionTimeout')).toEqual([undefined, undefined, undefined, undefined])
    expect(mine.read('source/settings.cfg')).not.toMatch(/^server\./m)
  })

  it('goes from the source to the folders, with a note about each host that needs it', async () => {
    const mine = await created()
    mine.append('source/settings.cfg', 'snapCount=7\nserver.2.snapCount=8\nserver.3.omits=snapCount\n')
    const { notes } = await mine.refresh([1, 2, 3])
    expect(mine.valuesOf('snapCount')).toEqual(['7', '8', undefined])
    expect(notes).toEqual([messageWith('snapCount', 'h1'), messageWith('snapCount', 'h2')])
    expect((await mine.refresh([1, 2, 3])).notes).toEqual([])
  })

  it.each([
    ['the folder repeats it', (text: string) => `${text}syncLimit=5\n`, '5'],
    ['the folder loses its stamp', (text: string) => text.replace(STAMP, '#'), '3'],
  ])('that changes in the source beside an edited folder stops all commands until %s', async (_, resolve, kept) => {
    const mine = await created()
    mine.append('source/settings.cfg', 'syncLimit=5\n')
    mine.append('server.2/zoo.cfg', 'snapCount=7\n')
    const before = mine.disk.listing()
    expect(await refreshFolders(mine.host, OUT, mine.live([1, 2, 3]))).toMatchObject({
      left: { code: 'unusable', message: messageWith('server.2/zoo.cfg', 'syncLimit', 'snapCount') },
    })
    expect(mine.disk.listing()).toEqual(before)
    mine.write('server.2/zoo.cfg', resolve(mine.read('server.2/zoo.cfg')))
    mine.append('source/settings.cfg', 'server.2.snapCount=7\n')
    await rederive(mine)
    expect([mine.valuesOf('syncLimit'), mine.valuesOf('snapCount')]).toEqual([
      ['5', kept, '5'],
      [undefined, '7', undefined],
    ])
  })

  it.each(['tickTime=soon', 'server.9=h9:2888:3888', 'db.autocreate=true', 'server.1.ensembleId=other', 'serverId=2'])(
    'such as %s in the source reaches no folder',
    async (line) => {
      const mine = await created()
      const before = mine.read('server.1/zoo.cfg')
      mine.append('source/settings.cfg', `${line}\n`)
      expect(await renewCertificates(mine.host, OUT)).toMatchObject({
        left: { code: 'unusable', message: messageWith('source/settings.cfg') },
      })
      expect(mine.read('server.1/zoo.cfg')).toBe(before)
    },
  )

  it("with the session secret is never printed, and a new server gets only the leader's", async () => {
    const mine = await created()
    const [live, secret] = [mine.live([1, 2, 3]), 'ab'.repeat(32)]
    for (const folder of FOLDERS) mine.append(`${folder}/zoo.cfg`, `sessionSecrets=${secret}\n`)
    const [refused, { notes }] = [await mine.issue('h4', live), await mine.refresh([1, 2, 3])]
    expect([refused, notes]).toMatchObject([{ left: { code: 'unsettled' } }, [messageWith('sessionSecrets')]])
    expect(JSON.stringify([refused, notes])).not.toContain(secret)
    value(await mine.issue('h4'))
    expect(mine.valuesOf('sessionSecrets')).toEqual([secret, secret, secret, secret])
  })
})

it("keeps a folder's comments and line ends", async () => {
  const mine = await created()
  mine.write('server.1/zoo.cfg', `${mine.read('server.1/zoo.cfg')}# snapCount=7\n`.replaceAll('\n', '\r\n'))
  await mine.refresh([1, 2, 4])
  expect(mine.read('server.1/zoo.cfg')).toContain('\r\n# snapCount=7\r\n')
  expect(mine.read('server.1/zoo.cfg')).not.toMatch(/[^\r]\n/)
})

it('prints an edited address that it replaces', async () => {
  const mine = await created()
  await mine.refresh([1, 2, 3])
  mine.write('server.1/zoo.cfg', mine.read('server.1/zoo.cfg').replace('server.2=h2', 'server.2=proxy'))
  expect((await mine.refresh([1, 2, 3])).notes).toEqual([messageWith('server.1/zoo.cfg', 'server.2=proxy')])
  expect(mine.linesOf(1).members).toBe('1@h1,2@h2,3@h3')
})

it('brings no removed server back from an old copy of a folder', async () => {
  const mine = await created()
  const old = mine.read('server.1/zoo.cfg')
  await mine.refresh([1, 2, 4])
  mine.write('server.1/zoo.cfg', old)
  value(await renewCertificates(mine.host, OUT))
  expect([mine.folderIds(), mine.linesOf(1)]).toEqual([[1, 2, 4], { members: '1@h1,2@h2,4@h4', removed: '3@h3' }])
  mine.write('server.1/zoo.cfg', old.replace(STAMP, '#'))
  value(await renewCertificates(mine.host, OUT))
  expect([mine.folderIds(), mine.linesOf(1)]).toEqual([[1, 2, 4], { members: '1@h1,2@h2,4@h4', removed: '3@h3' }])
  expect(mine.valuesOf('ensembleId')).toEqual(['live-id', 'live-id', 'live-id'])
})

describe('a revocation list', () => {
  const LIST = pem('X509 CRL', 'stolen')
  const listsIn = (mine: Workstation) =>
    FOLDERS.flatMap((folder) => pemBlocksIn('X509 CRL', mine.read(`${folder}/authority.pem`)))

  it.each(['source/trusted.pem', 'server.2/authority.pem'])('goes from %s to every folder', async (name) => {
    const mine = await created()
    mine.append(name, LIST + pem('PRIVATE KEY', 'misplaced'))
    await rederive(mine)
    expect(listsIn(mine)).toEqual([LIST, LIST, LIST])
    expect(mine.read('server.1/authority.pem')).not.toContain('misplaced')
  })

  it.each([
    [['source/trusted.pem'], []],
    [FOLDERS.map((folder) => `${folder}/authority.pem`), []],
    [['server.2/authority.pem'], [LIST, LIST, LIST]],
  ])('that is deleted from %s leaves the lists %j', async (names, lists) => {
    const mine = await created()
    mine.append('source/trusted.pem', LIST)
    await rederive(mine)
    for (const name of names) mine.write(name, mine.read(name).replace(LIST, ''))
    const { notes } = await mine.refresh([1, 2, 3])
    expect(listsIn(mine)).toEqual(lists)
    if (lists.length > 0) expect(notes).toEqual([messageWith('server.2/authority.pem')])
  })

  it("in a colleague's source replaces the older one in every folder", async () => {
    const mine = await created()
    const older = pem('X509 CRL', 'older')
    mine.append('source/trusted.pem', older)
    await mine.refresh([1, 2, 3])
    const theirs = new Workstation(mine.disk.copy())
    theirs.write('source/trusted.pem', theirs.read('source/trusted.pem').replace(older, LIST))
    await theirs.refresh([1, 2, 3])
    for (const name of ['source/trusted.pem', 'source/roster.json']) mine.write(name, theirs.read(name))
    await mine.refresh([1, 2, 3])
    expect(listsIn(mine)).toEqual([LIST, LIST, LIST])
  })

  it("joins the operator's comments, which stay until a block must go", async () => {
    const mine = await created()
    mine.append('server.1/authority.pem', '# comment\n')
    const before = mine.read('server.1/authority.pem')
    mine.append('source/trusted.pem', LIST)
    await mine.refresh([1, 2, 3])
    expect(mine.read('server.1/authority.pem')).toBe(before + LIST)
  })

  it('comes back from the folders if trusted.pem is empty', async () => {
    const mine = await created()
    mine.append('source/trusted.pem', LIST)
    await mine.refresh([1, 2, 3])
    mine.write('source/trusted.pem', '')
    await rederive(mine)
    expect(listsIn(mine)).toEqual([LIST, LIST, LIST])
  })
})

it('does not make clients trust an authority that was added for the servers', async () => {
  const mine = await created()
  mine.append('source/trusted.pem', pem('CERTIFICATE', 'CN=other'))
  await mine.remove('clients')
  await rederive(mine)
  expect(mine.read('server.1/authority.pem')).toContain('CN=other')
  expect(mine.read('clients/authority.pem')).toBe(mine.read('authority/certificate.pem'))
})

it("keeps the admin's changed password", async () => {
  const mine = await created()
  mine.write('clients/admin.password', 'changed\n')
  await mine.refresh([1, 2, 3])
  await mine.remove('clients')
  await mine.refresh([1, 2, 3])
  expect(mine.read('clients/admin.password')).toBe('changed\n')
})

it.each<[name: string, fault: string, (text: string) => string | Uint8Array, code: string]>([
  ['last-server-id', 'no number', () => 'x', 'unusable'],
  ['last-server-id', 'UTF-16', () => Buffer.from('3', 'utf16le'), 'unusable'],
  ['server.2/zoo.cfg', 'UTF-16', (text) => Buffer.from(`\ufeff${text}`, 'utf16le'), 'unusable'],
  ['server.2/zoo.cfg', 'an invalid value', (text) => `${text}tickTime=soon\n`, 'unusable'],
  ['server.2/zoo.cfg', 'no line for itself', (text) => text.replace(/^server\.2=/m, 'server.9='), 'unusable'],
  ['server.2/zoo.cfg', 'no superDigest', (text) => text.replace(/^.*superDigest=.*/m, ''), 'unusable'],
  ['source/settings.cfg', 'an invalid escape', (text) => `${text}a=\\uZ\n`, 'unusable'],
  ['source/roster.json', 'an invalid line', (text) => text.replace('h2:2888', 'h2:x'), 'unusable'],
  ['authority/key.pem', 'no key', () => 'x', 'no-authority'],
  ['authority/certificate.pem', 'no certificate', () => 'x', 'no-authority'],
])('changes nothing, and names %s if it has %s', async (name, _, damage, code) => {
  const mine = await created()
  mine.write(name, damage(mine.read(name)))
  const before = mine.disk.listing()
  expect(await renewCertificates(mine.host, OUT)).toMatchObject({ left: { code, message: messageWith(name) } })
  expect(mine.disk.listing()).toEqual(before)
})
