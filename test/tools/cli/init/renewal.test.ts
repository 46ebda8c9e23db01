/** Tests certificate expiry and renewal as described in docs/troubleshooting.md. */
import { X509Certificate } from 'node:crypto'
import { cpSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { pemBlocksIn } from '../../../../src/configuration/pem-blocks.js'
import { addInit } from '../../../../tools/cli/commands/init.js'
import { temporaryDirectory } from '../../../support/ensemble.js'
import { freePort } from '../../../support/ports.js'
import { runCommand } from '../../../support/run-command.js'

it('renews all certificates after the certificate authority is replaced', { tags: 'gate' }, async () => {
  const [ensemble, next] = [temporaryDirectory(), temporaryDirectory()]
  const host = `127.0.0.1:${await freePort()}`
  for (const out of [ensemble, next]) await runCommand(addInit, ['init', '--hosts', host, '--out-dir', out])
  cpSync(join(next, 'authority'), join(ensemble, 'authority'), { recursive: true })
  await runCommand(addInit, ['init', '--renew', '--out-dir', ensemble])
  const { publicKey } = new X509Certificate(readFileSync(join(next, 'authority/certificate.pem')))
  for (const file of ['server.1/server.pem', 'clients/admin.pem', 'clients/program.pem'])
    expect(new X509Certificate(readFileSync(join(ensemble, file))).verify(publicKey), file).toBe(true)
  const trusted = () => pemBlocksIn('', readFileSync(join(ensemble, 'server.1/authority.pem'), 'utf8'))
  expect(trusted()).toHaveLength(2)
  cpSync(join(next, 'authority/certificate.pem'), join(ensemble, 'source/trusted.pem'))
  await runCommand(addInit, ['init', '--renew', '--out-dir', ensemble])
  expect(trusted()).toEqual([readFileSync(join(next, 'authority/certificate.pem'), 'utf8')])
})

it.each([
  ['is empty', () => ''],
  ['has lost its key', (text: string) => pemBlocksIn('CERTIFICATE', text).join('')],
  ['has a truncated key', (text: string) => text.slice(0, -60)],
])("renews although the admin's file %s", async (_, damage) => {
  const out = temporaryDirectory()
  const file = join(out, 'clients/admin.pem')
  await runCommand(addInit, ['init', '--hosts', `127.0.0.1:${await freePort()}`, '--out-dir', out])
  writeFileSync(file, damage(readFileSync(file, 'utf8')))
  expect(await runCommand(addInit, ['init', '--renew', '--out-dir', out])).toMatchObject({ status: 0 })
  expect(pemBlocksIn('', readFileSync(file, 'utf8'))).toHaveLength(2)
})

it('staggers expiry dates so that server certificates expire first, and reports the earliest date', async () => {
  const out = temporaryDirectory()
  const expiryOf = (file: string): number => Date.parse(new X509Certificate(readFileSync(join(out, file))).validTo)
  const shortestGapDays = (files: readonly string[]): number =>
    Math.min(...files.slice(1).map((file, index) => (expiryOf(file) - expiryOf(files[index] ?? '')) / 86_400_000))
  const servers = [1, 2, 3].map((id) => `server.${id}/server.pem`)
  for (const options of [['--hosts', '127.0.9.1,127.0.9.2,127.0.9.3'], ['--renew']]) {
    const { stdout } = await runCommand(addInit, ['init', ...options, '--out-dir', out, '--json'])
    expect(shortestGapDays([...servers, 'clients/admin.pem', 'clients/program.pem'])).toBeGreaterThan(13)
    const certificatesEnd = new Date(expiryOf('server.1/server.pem')).toISOString().slice(0, 10)
    expect(JSON.parse(stdout)).toMatchObject({ certificatesEnd })
  }
  rmSync(join(out, 'server.1'), { recursive: true })
  await runCommand(addInit, ['init', '--for-restore', '--hosts', '127.0.9.4,127.0.9.5', '--out-dir', out])
  expect(shortestGapDays([1, 2, 3, 4, 5].map((id) => `server.${id}/server.pem`))).toBeGreaterThan(13)
})
