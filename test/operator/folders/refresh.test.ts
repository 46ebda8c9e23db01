/** Tests how the folders of `zab init` follow the members. */
import { cpSync, mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { membersIn, removedMembersIn, valueIn } from '../../../src/configuration/server-lines.js'
import { init } from '../../../tools/cli/init/run.js'
import { folderIdsIn, readExistingEnsemble } from '../../../src/operator/folders/existing-ensemble.js'
import { refreshFolders } from '../../../src/operator/folders/refresh.js'
import { value } from '../../support/decoded.js'
import { temporaryDirectory } from '../../support/ensemble.js'

const prepare = async () => {
  const out = temporaryDirectory()
  const flags = { isForSystemd: true, insecureLoopback: false, renew: false, forRestore: false }
  value(await init({ ...flags, out, hosts: 'h1,h2,h3', observerHosts: 'h4' }))
  const read = (name: string): string => readFileSync(join(out, name), 'utf8')
  const refresh = (ids: readonly number[], hostOf = (id: number) => `h${id}`): void => {
    const lines = ids.map((id) => `server.${id}=${hostOf(id)}:2888:3888:participant;${hostOf(id)}:2281\n`).join('')
    refreshFolders(value(readExistingEnsemble(out)), membersIn(lines) ?? expect.fail(), 'new-id')
  }
  return { out, read, refresh }
}

it('gives each remaining folder the members, the removed servers and the id, and forbids a first start', async () => {
  const { out, read, refresh } = await prepare()
  writeFileSync(join(out, 'server.1/zoo.cfg'), 'snapCount=7\n', { flag: 'a' })
  refresh([1, 2, 4])
  expect(folderIdsIn(out)).toEqual([1, 2, 4])
  for (const text of [1, 2, 4].map((id) => read(`server.${id}/zoo.cfg`))) {
    expect(membersIn(text)?.quorums).toMatchObject({ voters: [1, 2, 4] })
    expect(removedMembersIn(text)).toMatchObject([{ id: 3, host: 'h3' }])
    expect(['ensembleId', 'db.autocreate'].map((key) => valueIn(text, key))).toEqual(['new-id', 'false'])
  }
  expect(valueIn(read('server.1/zoo.cfg'), 'snapCount')).toBe('7')
})

it('updates every client file that has addresses, and no other file', async () => {
  const { out, read, refresh } = await prepare()
  writeFileSync(join(out, 'clients/own.properties'), '# José\nzab.servers=h1:2281\n', 'latin1')
  writeFileSync(join(out, 'clients/other.properties'), 'a=b\n')
  refresh([2, 4, 5])
  for (const name of ['admin', 'program', 'own'])
    expect(valueIn(read(`clients/${name}.properties`), 'zab.servers')).toBe('h2:2281,h4:2281,h5:2281')
  expect(readFileSync(join(out, 'clients/own.properties'), 'latin1')).toContain('# José')
  expect(read('clients/other.properties')).toBe('a=b\n')
})

it('remembers the highest id after its removal, even without last-server-id', async () => {
  const { out, read, refresh } = await prepare()
  refresh([1, 2, 3])
  expect(read('last-server-id')).toBe('4\n')
  rmSync(join(out, 'last-server-id'))
  expect(value(readExistingEnsemble(out)).lastId).toBe(4)
})

it('completes an interrupted refresh, and deletes an incomplete folder', async () => {
  const { out, read, refresh } = await prepare()
  const before = read('server.2/zoo.cfg')
  refresh([1, 2, 4])
  const after = read('server.2/zoo.cfg')
  writeFileSync(join(out, 'server.2/zoo.cfg'), before)
  mkdirSync(join(out, 'server.3'))
  refresh([1, 2, 4])
  expect([read('server.2/zoo.cfg'), folderIdsIn(out)]).toEqual([after, [1, 2, 4]])
})

it('leaves the folder of a server that may be about to join, until a later id has its address', async () => {
  const { out, read, refresh } = await prepare()
  cpSync(join(out, 'server.4'), join(out, 'server.5'), { recursive: true })
  const pending = `${read('server.4/zoo.cfg')}serverId=5\nserver.5=h5:2888:3888:observer;h5:2281\n`
  writeFileSync(join(out, 'server.5/zoo.cfg'), pending)
  refresh([1, 2, 3, 4, 6])
  expect([read('server.5/zoo.cfg'), removedMembersIn(read('server.1/zoo.cfg'))]).toEqual([pending, []])
  refresh([1, 2, 3, 4, 6, 7], (id) => (id === 7 ? 'h5' : `h${id}`))
  expect(folderIdsIn(out)).toEqual([1, 2, 3, 4])
})

it('keeps the last folders, which hold the secrets', async () => {
  const { out, refresh } = await prepare()
  refresh([5, 6, 7])
  expect(readdirSync(join(out, 'server.1'))).toContain('zoo.cfg')
})
