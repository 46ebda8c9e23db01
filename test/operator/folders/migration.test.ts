/** Tests the states in which earlier releases can leave a directory. test/deploy compares the result with release 0.2.0. */
import { expect, it } from 'vitest'
import { valueIn } from '../../../src/configuration/server-lines.js'
import { readEnsemble, renewCertificates } from '../../../src/operator/folders/commands.js'
import { createEnsemble } from '../../../src/operator/folders/create.js'
import { parseServerSpecs } from '../../../src/operator/folders/server-specs.js'
import { value } from '../../support/decoded.js'
import { messageWith } from '../../support/messages.js'
import { created, OUT, recordedBy, Workstation } from './workstation.js'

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

it('follows a change of the members that release 0.1.0 has made beside the source of 0.2.0', async () => {
  const mine = await recordedBy('31dd8e13')
  await mine.remove('server.3')
  for (const name of ['server.1/zoo.cfg', 'server.2/zoo.cfg'])
    mine.write(
      name,
      mine
        .read(name)
        .replace('server.3=', '# removed: server.3=')
        .replace(/^ensembleId=.*/m, 'ensembleId=later'),
    )
  expect(value(await readEnsemble(mine.host, OUT))).toMatchObject({
    ensembleId: 'later',
    servers: ['member', 'member', 'removed'].map((standing) => ({ standing })),
  })
})

it('reads the folders only once, and keeps the highest id without its file', async () => {
  const mine = await recordedBy('31dd8e13')
  mine.write('last-server-id', '7\n')
  mine.append('server.2/zoo.cfg', 'snapCount=7\n')
  expect((await mine.refresh([1, 2, 3])).notes).toContainEqual(messageWith(`${OUT}/source`))
  expect(mine.disk.paths()).not.toContain(`${OUT}/last-server-id`)
  expect([value(await readEnsemble(mine.host, OUT)).lastId, mine.valuesOf('snapCount')[1]]).toEqual([7, '7'])
  mine.append('server.2/zoo.cfg', 'snapCount=8\n')
  expect(await readEnsemble(mine.host, OUT)).toMatchObject({ left: { code: 'edited' } })
})

it('refuses a source from before the migration beside folders from after it', async () => {
  const mine = await recordedBy('31dd8e13')
  const roster = mine.read('source/roster.json')
  await mine.refresh([1, 2, 3])
  const refusal = { left: { code: 'unusable', message: messageWith('source/roster.json') } }
  mine.write('source/roster.json', roster)
  expect(await readEnsemble(mine.host, OUT)).toMatchObject(refusal)
  await mine.remove('source')
  expect(await readEnsemble(mine.host, OUT)).toMatchObject(refusal)
})

it.each<[name: string, fault: string, (text: string) => string | Uint8Array]>([
  ['last-server-id', 'no number', () => 'x'],
  ['last-server-id', 'UTF-16', () => Buffer.from('3', 'utf16le')],
  ['server.2/zoo.cfg', 'an invalid value', (text) => `${text}tickTime=soon\n`],
  ['server.2/zoo.cfg', 'no line for itself', (text) => text.replace(/^server\.2=/m, 'server.9=')],
  ['server.2/zoo.cfg', 'no superDigest', (text) => text.replace(/^.*superDigest=.*/m, '')],
])('migrates nothing, and names %s if it has %s', async (name, _, damage) => {
  const mine = await recordedBy('31dd8e13')
  mine.write(name, damage(mine.read(name)))
  const before = mine.disk.listing()
  expect(await renewCertificates(mine.host, OUT)).toMatchObject({
    left: { code: 'unusable', message: messageWith(name) },
  })
  expect(mine.disk.listing()).toEqual(before)
})

it.each([
  ['a later format', (text: string) => text.replace('"format": 2', '"format": 3')],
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

it.each([
  ['40052a0f', 'true'],
  ['a9353fb0', 'false'],
])('gives a directory of %s without reconfiguration reconfigEnabled=%s', async (commit, enabled) => {
  const mine = await recordedBy(commit)
  for (const id of [1, 2, 3]) mine.append(`server.${id}/zoo.cfg`, 'reconfigEnabled=false\n')
  await mine.remove('clients')
  await mine.refresh([1, 2, 3])
  expect(mine.valuesOf('reconfigEnabled')).toEqual([enabled, enabled, enabled])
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
  const [upgraded, note] = [value(await renewCertificates(mine.host, OUT)), messageWith(`${OUT}/source`)]
  expect([upgraded.ensemble, upgraded.notes, texts()]).toEqual([ensemble, expect.arrayContaining([note]), before])
  const dataDirectories = (await mine.disk.list(OUT)).filter((name) => name.startsWith('data.'))
  expect(dataDirectories).toHaveLength(isForSystemd ? 0 : specs.length)
})

it("takes a colleague's folder for a candidate while the members' folders are unchanged", async () => {
  const mine = await recordedBy('31dd8e13')
  await mine.disk.makeDirectory(`${OUT}/server.4`)
  const own = 'serverId=4\nsecureClientPort=22814\nserver.4=127.0.0.1:28884:23884:observer;127.0.0.1:22814\n'
  mine.write('server.4/zoo.cfg', mine.read('server.1/zoo.cfg').replace(/^# Checksums.*/m, own))
  const { servers, lastId } = value(await readEnsemble(mine.host, OUT))
  const candidate = { standing: 'candidate', isProven: false, isAdopted: false }
  expect([servers, lastId]).toMatchObject([[1, 2, 3].map(() => ({ standing: 'member' })).concat(candidate), 4])
})
