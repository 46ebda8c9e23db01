/** Tests the states in which release 0.1.0 can leave a directory. test/formats has the files that old builds wrote. */
import { expect, it } from 'vitest'
import { valueIn } from '../../../src/configuration/server-lines.js'
import { renewCertificates, upgradeDirectory } from '../../../src/operator/folders/commands.js'
import { createEnsemble } from '../../../src/operator/folders/create.js'
import { readEnsemble } from '../../../src/operator/folders/read.js'
import { parseServerSpecs } from '../../../src/operator/folders/server-specs.js'
import { value } from '../../support/decoded.js'
import { messageWith } from '../../support/messages.js'
import { created, OUT, Workstation } from './workstation.js'

const standingsIn = async (mine: Workstation): Promise<string> =>
  value(await renewCertificates(mine.host, OUT))
    .ensemble.servers.map(({ member, standing }) => `${member.id} ${standing}`)
    .join()

it('tells members from removed servers and from an interrupted addition', async () => {
  const mine = await created()
  value(await mine.issue('h5', mine.live([1, 2, 4])))
  await mine.remove('server.4')
  await mine.dropSource()
  expect(await standingsIn(mine)).toBe('1 member,2 member,3 removed,4 member,5 candidate')
  expect(mine.linesOf(4)).toEqual({ members: '1@h1,2@h2,4@h4', removed: '3@h3' })
  expect(valueIn(mine.read('clients/program.properties'), 'zab.servers')).toBe('h1:2281,h2:2281,h4:2281')
  expect(mine.valuesOf('db.autocreate')).toEqual(['false', 'false', 'false', 'false'])
})

it('keeps the id of a server that --for-restore has omitted, whose folder still lists the old members', async () => {
  const mine = await created()
  const old = mine.read('server.1/zoo.cfg')
  value(await mine.prepareRestore('h2,h4'))
  mine.write('server.1/zoo.cfg', old)
  await mine.dropSource()
  expect(await standingsIn(mine)).toBe('1 dropped,2 member,3 dropped,4 member')
  value(await mine.prepareRestore('h1,h2,h4'))
  expect(mine.linesOf(1)).toEqual({ members: '1@h1,2@h2,4@h4', removed: '3@h3' })
})

it('follows a change of the members that release 0.1.0 has made beside the source', async () => {
  const mine = await created()
  const roster = mine.read('source/roster.json')
  await mine.refresh([1, 2, 4])
  mine.dropStamps()
  mine.write('source/roster.json', roster)
  expect(await standingsIn(mine)).toBe('1 member,2 member,3 removed,4 member')
  expect(mine.valuesOf('ensembleId')).toEqual(['live-id', 'live-id', 'live-id'])
})

it.each([
  ['a later format', (text: string) => text.replace('"format": 1', '"format": 2')],
  ['an unknown field', (text: string) => text.replace('{', '{"later": 1,')],
  ['half of its text', (text: string) => text.slice(0, text.length / 2)],
  ['a path as an application', (text: string) => text.replace('"applications": []', '"applications": ["../a"]')],
])('refuses a roster with %s', async (_, edit) => {
  const mine = await created()
  mine.write('source/roster.json', edit(mine.read('source/roster.json')))
  expect(await readEnsemble(mine.host, OUT)).toMatchObject({
    left: { code: 'unusable', message: messageWith('source/roster.json') },
  })
})

it('enables reconfiguration on every server in an upgrade, and keeps their other settings', async () => {
  const mine = await created()
  mine.append('source/settings.cfg', 'reconfigEnabled=false\nserver.2.reconfigEnabled=false\nserver.2.snapCount=7\n')
  value(await upgradeDirectory(mine.host, OUT))
  expect(mine.valuesOf('reconfigEnabled')).toEqual(['true', 'true', 'true'])
  expect(mine.valuesOf('snapCount')).toEqual([undefined, '7', undefined])
})

it.each([
  [true, 'h1,h2', 'h3'],
  [false, 'h1,h1', 'h1'],
  [false, 'h1', ''],
])('recovers the whole source with --systemd %s on %s', async (isForSystemd, voters, observers) => {
  const mine = new Workstation()
  const specs = value(parseServerSpecs(voters, observers))
  const { ensemble } = value(await createEnsemble(mine.host, { out: OUT, isForSystemd }, specs))
  const texts = () => specs.map(({ id }) => mine.read(`server.${id}/zoo.cfg`))
  const before = texts()
  // A line without a client address gets that of secureClientPort.
  if (specs.length === 1) mine.write('server.1/zoo.cfg', mine.read('server.1/zoo.cfg').replace(';h1:2281', ''))
  await mine.dropSource()
  const [upgraded, note] = [value(await upgradeDirectory(mine.host, OUT)), messageWith('source/settings.cfg')]
  expect([upgraded.ensemble, upgraded.notes, texts()]).toEqual([ensemble, expect.arrayContaining([note]), before])
  const dataDirectories = (await mine.disk.list(OUT)).filter((name) => name.startsWith('data.'))
  expect(dataDirectories).toHaveLength(isForSystemd ? 0 : specs.length)
})

it("takes a colleague's folder for a candidate while the members' folders are unchanged", async () => {
  const mine = await created()
  const theirs = new Workstation(mine.disk.copy())
  value(await theirs.issue('h4'))
  await mine.disk.makeDirectory(`${OUT}/server.4`)
  mine.write('server.4/zoo.cfg', theirs.read('server.4/zoo.cfg'))
  const { servers, lastId } = value(await readEnsemble(mine.host, OUT))
  const candidate = { standing: 'candidate', isProven: false, isAdopted: false }
  expect([servers, lastId]).toMatchObject([[1, 2, 3].map(() => ({ standing: 'member' })).concat(candidate), 4])
})
