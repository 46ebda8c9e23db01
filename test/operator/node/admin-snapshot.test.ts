/** Tests backups from an admin server, with the superuser's certificate or password. */
import { hash } from 'node:crypto'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { type Either, isLeft } from 'fp-ts/lib/Either.js'
import { expect, it, onTestFinished } from 'vitest'
import { plaintext } from '../../../src/transport/node/network.js'
import { backUp } from '../../../src/operator/backup/back-up.js'
import { nodeHost } from '../../../src/shell/node/host.js'
import type { BackupFailure } from '../../../src/operator/backup/failure.js'
import { adminSource } from '../../../src/operator/node/admin-snapshot.js'
import { dialByTls } from '../../../src/client/node/tls.js'
import { defaultSettings } from '../../../src/configuration/settings.js'
import { secret } from '../../../src/service/secret.js'
import { settingsFor, withKeys } from '../../transport/node/tls/support.js'
import { startTestServer } from '../../shell/support.js'
import { Authority, storeAt } from '../../support/certificates.js'
import { temporaryDirectory } from '../../support/ensemble.js'

it('allows only the superuser to download a backup', async () => {
  const directory = temporaryDirectory()
  const authority = new Authority(directory)
  const { adminServer } = defaultSettings(directory)
  if (adminServer === undefined) throw new Error('expected an admin server in the default settings')
  const tls = await withKeys(settingsFor({ keyStore: storeAt(authority.issue()), trustStore: storeAt(authority.file) }))
  const server = await startTestServer({
    adminServer: { ...adminServer, address: { host: '127.0.0.1', port: 0 }, tls, maySpeakPlaintext: false },
    clientTls: await withKeys(settingsFor({ prefix: 'ssl.' })),
    superSubject: 'CN=admin',
  })
  onTestFinished(server.dispose)
  const address = { host: '127.0.0.1', port: server.ports.admin ?? 0 }
  const save = (name: string, dial = plaintext.dial) =>
    backUp(nodeHost, adminSource({ address, credential: { scheme: 'x509', auth: '' }, dial }), join(directory, name))
  const refusalOf = (saved: Either<BackupFailure, unknown>) =>
    isLeft(saved) && saved.left.side === 'source' ? saved.left.text : expect.fail('the server has not refused')
  const as = (subject: string) => {
    const store = readFileSync(authority.issue({ subject }))
    return dialByTls({ ca: readFileSync(authority.file), cert: store, key: store })
  }
  expect(await save('plain').then(refusalOf)).toContain('--tls-ca')
  const forbidden = await save('other', as('/CN=other')).then(refusalOf)
  for (const value of ['superDigest', '--auth']) expect(forbidden).toContain(value)
  expect(forbidden).not.toContain('}')
  expect(await save('own', as('/CN=admin'))).toMatchObject({ _tag: 'Right' })
  // The repeated request fails on the rate limit, so the error must not suggest different credentials.
  const limited = await save('again', as('/CN=admin')).then(refusalOf)
  expect(limited).toContain(`${address.host}:${address.port}`)
  expect(limited).not.toMatch(/--auth|--tls-ca/)
})

it.each(['correct  horse', 'a:b', 'café', 'Ã©', 'voilà', 'пароль'])(
  'accepts the password %j over HTTP',
  async (password) => {
    const directory = temporaryDirectory()
    const { adminServer = expect.fail('no admin server') } = defaultSettings(directory)
    const login = `super:${password}`
    const server = await startTestServer({
      adminServer: { ...adminServer, address: { host: '127.0.0.1', port: 0 }, tls: undefined },
      superDigest: secret(`super:${hash('sha1', login, 'base64')}`),
    })
    onTestFinished(server.dispose)
    const address = { host: '127.0.0.1', port: server.ports.admin ?? 0 }
    const sourceFor = (auth: string) =>
      adminSource({ address, credential: { scheme: 'digest', auth }, dial: plaintext.dial })
    expect(await backUp(nodeHost, sourceFor(login), join(directory, 'backup'))).toMatchObject({ _tag: 'Right' })
    // HTTP drops a final space, which would turn this into the right password.
    await expect(sourceFor(`${login} `)()).rejects.toThrow('zoo.cfg')
    /** Sends the login in UTF-8, as curl does. */
    const statusOf = async (text: string): Promise<number> => {
      const headers = { authorization: Buffer.from(`digest ${text}`).toString('latin1') }
      const response = await fetch(`http://${address.host}:${address.port}/commands/dump`, { headers })
      await response.text()
      return response.status
    }
    expect([await statusOf(login), await statusOf(`${login} x`)]).toEqual([200, 403])
  },
)
