/** Tests the client files of `zab init`, and the flags that they supply. */
import { cpSync, readFileSync, renameSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { Command } from 'commander'
import { left } from 'fp-ts/lib/Either.js'
import { beforeAll, expect, it, onTestFinished, vi } from 'vitest'
import { readClientFile } from '../../../../tools/cli/client/client-file.js'
import {
  type AccessFlags,
  type ClientFileFlags,
  credentialsOf,
  withAccess,
} from '../../../../tools/cli/client/credentials.js'
import { addInit } from '../../../../tools/cli/commands/init.js'
import { value } from '../../../support/decoded.js'
import { sharedDirectory, temporaryDirectory } from '../../../support/ensemble.js'
import { runCommand } from '../../../support/run-command.js'

const out = sharedDirectory()
const inClients = (name: string): string => join(out, 'clients', name)
beforeAll(() => runCommand(addInit, ['init', '--hosts', 'a,[::1]', '--out-dir', out]))

/** Returns the flags after parsing, or throws a usage error. */
const parse = (variable: string, ...args: readonly string[]) => {
  vi.stubEnv('ZAB_CLIENT', variable)
  onTestFinished(() => void vi.unstubAllEnvs())
  const command = new Command().exitOverride().configureOutput({ writeErr: () => undefined })
  withAccess(command.action(() => undefined)).parse([...args], { from: 'user' })
  return command.opts<AccessFlags & ClientFileFlags>()
}

it("takes the addresses, the certificates and the admin's password from ZAB_CLIENT", () => {
  const flags = parse(inClients('admin.properties'))
  expect(flags).toMatchObject({
    clientFile: { servers: 'a:2281,[::1]:2281' },
    tlsCa: readFileSync(inClients('authority.pem')),
    tlsKey: readFileSync(inClients('admin.pem')),
  })
  const password = readFileSync(inClients('admin.password'), 'utf8').trim()
  expect(credentialsOf(flags)).toEqual([{ scheme: 'digest', auth: `admin:${password}` }])
})

it('prefers --client to ZAB_CLIENT, and ignores an empty variable', () => {
  const flags = parse('/missing', '--client', inClients('program.properties'))
  expect([flags.tlsKey, credentialsOf(flags)]).toEqual([readFileSync(inClients('program.pem')), []])
  expect(parse('').clientFile).toBeUndefined()
})

it("does not send the file's password with another identity", () => {
  const admin = inClients('admin.properties')
  expect(credentialsOf(parse(admin, '--tls-key', inClients('program.pem')))).toEqual([])
  expect(credentialsOf(parse(admin, '--auth', 'digest:bob:secret'))).toEqual([{ scheme: 'digest', auth: 'bob:secret' }])
})

it('finds the keys beside a file whose folder has moved', async () => {
  const [first, second] = [join(temporaryDirectory(), 'first'), join(temporaryDirectory(), 'second')]
  await runCommand(addInit, ['init', '--hosts', 'a', '--out-dir', first])
  renameSync(first, second)
  expect(value(readClientFile(join(second, 'clients/admin.properties')))).toMatchObject({
    keyStore: expect.stringMatching(/second.clients.admin\.pem$/),
  })
})

it.each([
  ['', 'zab.servers'],
  ['zab.servers=a:b', 'zab.servers'],
  ['zab.servers=a:1\nzab.server=b:1', ':2'],
  ['zab.servers=a:1\nzookeeper.client.secure=true', 'zookeeper.ssl.trustStore.location'],
])('rejects the file %j, and names %s', (text, name) => {
  const file = join(temporaryDirectory(), 'client.properties')
  writeFileSync(file, text)
  expect(readClientFile(file)).toEqual(left(expect.stringContaining(name)))
})

it('reports a missing client file and an invalid key store as usage errors', () => {
  const file = join(temporaryDirectory(), 'client.properties')
  expect(() => parse(file)).toThrow(file)
  cpSync(inClients('program.properties'), file)
  writeFileSync(file, `zookeeper.ssl.keyStore.location=${inClients('admin.password')}\n`, { flag: 'a' })
  expect(() => parse(file)).toThrow('admin.password')
})
