/**
 * Revokes a certificate on real servers, which run with the zoo.cfg that release 0.2.0 wrote.
 *
 * @module-tag gate
 */
import { once } from 'node:events'
import { cpSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { type ConnectionOptions, connect } from 'node:tls'
import { isLeft } from 'fp-ts/lib/Either.js'
import { expect, it, onTestFinished } from 'vitest'
import { connect as connectClient } from '../../../../src/client/node/index.js'
import { REVOKED_KEY, revocationsIn } from '../../../../src/configuration/revocations.js'
import { readCredentials } from '../../../../src/transport/node/tls/credentials.js'
import { addInit } from '../../../../tools/cli/commands/init.js'
import { addStatus } from '../../../../tools/cli/commands/status.js'
import { WORK } from '../../../formats/record/build.js'
import { copyOf, filesBelow } from '../../../formats/recordings.js'
import { temporaryDirectory } from '../../../support/ensemble.js'
import { freePort, freePorts } from '../../../support/ports.js'
import { runCommand } from '../../../support/run-command.js'
import { untilTrue } from '../../../support/wait.js'
import { startZab } from '../../../support/zab-process.js'
import { settingsFor } from '../../../transport/node/tls/support.js'

const SERVES = /\[election\.(?:leads|follows)\]/

const textOf = (...names: readonly string[]): string => readFileSync(join(...names), 'utf8')

const init = async (out: string, ...args: readonly string[]): Promise<void> => {
  const { status, stderr } = await runCommand(addInit, ['init', ...args, '--out-dir', out])
  expect(status, stderr).toBe(0)
}

/** Returns the recorded directory on free ports, and hosts that have its zoo.cfg with current certificates. */
const install = async () => {
  const [out, hosts, ports] = [copyOf('31dd8e13', 'init'), temporaryDirectory(), await freePorts(15)]
  const portOf = (kind: number, id: number): number => ports[3 * kind + id - 1] ?? 0
  for (const name of filesBelow(out).filter((each) => /\.(cfg|properties|json)$/.test(each))) {
    const text = textOf(out, name)
      .replaceAll(join(WORK, 'ensemble'), name.startsWith('clients') ? out : hosts)
      .replaceAll(/\b(2281|2888|2388)([123])\b/g, (_, kind: string, id: string) =>
        String(portOf(['2281', '2888', '2388'].indexOf(kind), Number(id))),
      )
    writeFileSync(join(out, name), text.replace(/^# Checksums.*\n/m, ''))
  }
  const put = (id: number, name: string, from = out) =>
    cpSync(join(from, `server.${id}`, name), join(hosts, `server.${id}`, name))
  const zooCfgs = [1, 2, 3].map((id) => textOf(out, `server.${id}/zoo.cfg`))
  await init(out, '--renew')
  for (const id of [1, 2, 3]) {
    for (const name of ['server.pem', 'authority.pem']) put(id, name)
    mkdirSync(join(hosts, `data.${id}`))
    const unified = `clientPort=${portOf(3, id)}\nclientPortAddress=127.0.0.1\nclient.portUnification=true\n`
    const http = `admin.serverPort=${portOf(4, id)}\nadmin.portUnification=true\nadmin.needClientAuth=true\nmetricsProvider.httpPort=0\n`
    const own = `${unified}${http}syncLimit=20\n`
    writeFileSync(join(hosts, `server.${id}/zoo.cfg`), `${zooCfgs[id - 1]}${own}`)
  }
  return { out, portOf, put, start: (id: number) => startZab(['server', join(hosts, `server.${id}/zoo.cfg`)]) }
}

it('closes and refuses the old certificates on every port, whatever older files arrive', {
  timeout: 120_000,
}, async () => {
  const { out, portOf, put, start } = await install()
  const certificates: string[] = []
  for (const args of [['--application', 'billing'], ['--renew']]) {
    await init(out, ...args)
    certificates.push(textOf(out, 'clients/billing.pem'))
  }
  const older = temporaryDirectory()
  cpSync(out, older, { recursive: true })
  const [first, ...others] = [1, 2, 3].map(start)
  if (first === undefined) return expect.unreachable()
  for (const server of [first, ...others]) await server.waitForOutput(SERVES)
  const open = (port: number, key = '', options: ConnectionOptions = {}) => {
    const socket = connect(port, '127.0.0.1', { ca: textOf(out, 'clients/authority.pem'), cert: key, key, ...options })
    onTestFinished(() => void socket.destroy())
    return socket.on('error', () => undefined)
  }
  const responds = async (port: number, key?: string, options?: ConnectionOptions): Promise<boolean> => {
    const socket = open(port, key, options)
    socket.write(port === portOf(4, 1) ? 'GET /commands/ruok HTTP/1.0\r\n\r\n' : 'srvr')
    return new Promise((resolve) => socket.once('data', () => resolve(true)).once('close', () => resolve(false)))
  }
  const [secure = 0, ...rest] = [0, 3, 4].map((kind) => portOf(kind, 1))
  const admissions = (key?: string) => Promise.all([secure, ...rest].map((port) => responds(port, key)))
  const [stolen = '', program] = [certificates[1], textOf(out, 'clients/program.pem')]
  expect(await admissions(stolen)).toEqual([true, true, true])
  const sessions = await Promise.all(
    (['TLSv1.2', 'TLSv1.3'] as const).map(async (maxVersion) => {
      const socket = open(secure, stolen, { maxVersion })
      const [session] = await once(socket.resume(), 'session')
      return { maxVersion, session }
    }),
  )
  const [thief, bystander] = await Promise.all(
    [stolen, program].map(async (key) => {
      const tls = { ca: textOf(out, 'clients/authority.pem'), cert: key, key }
      const client = await connectClient(`127.0.0.1:${secure}`, { tls })
      onTestFinished(() => client.close().catch(() => undefined))
      return client
    }),
  )

  await init(out, '--revoke', 'billing')
  put(1, 'authority.pem')
  await first.waitForOutput(/\[tls\.revoked\]/)
  await untilTrue('the open connection is closed', () => thief?.state !== 'connected')
  await bystander?.create('/still-connected', 'x')
  for (const key of certificates) expect(await admissions(key)).toEqual([false, false, false])
  for (const options of sessions) expect(await responds(secure, stolen, options)).toBe(false)
  for (const key of [textOf(out, 'clients/billing.pem'), program])
    expect(await admissions(key)).toEqual([true, true, true])
  const { stdout } = await runCommand(addStatus, [
    'status',
    '--client',
    join(out, 'clients/admin.properties'),
    '--json',
  ])
  expect(JSON.parse(stdout).drift).toMatchObject([
    { key: REVOKED_KEY, values: [{ servers: [1] }, { servers: [2, 3] }] },
  ])

  put(1, 'authority.pem', older)
  await first.waitForOutput(/\[tls\.revocation-at-risk\]/)
  await first.interrupt()
  const again = start(1)
  for (const event of [/\[tls\.revocation-at-risk\]/, SERVES]) await again.waitForOutput(event)
  expect([await admissions(stolen), await responds(secure, program)]).toEqual([[false, false, false], true])
  await untilTrue('the older copy has the revocation', async () => {
    await init(older, '--renew')
    return revocationsIn(textOf(older, 'server.3/authority.pem'))?.has('billing') === true
  })
  expect(await responds(secure, textOf(older, 'clients/billing.pem'))).toBe(true)
})

it('loads no beginning of a trust store without its revocations, and no damaged record of them', async () => {
  const [out, file] = [temporaryDirectory(), join(temporaryDirectory(), 'authority.pem')]
  await init(out, '--hosts', `127.0.0.1:${await freePort()}`)
  for (const name of ['program', 'admin']) await init(out, '--revoke', name)
  const whole = textOf(out, 'server.1/authority.pem')
  const load = async (text: string) => {
    writeFileSync(file, text)
    const read = await readCredentials(
      settingsFor({ trustStore: { path: file, password: undefined, passwordPath: undefined } }),
    )
    return isLeft(read) ? 'refused' : read.right.revocations?.listed.size
  }
  const outcomes = new Set<unknown>()
  for (let length = 0; length <= whole.length; length += 5) outcomes.add(await load(whole.slice(0, length)))
  expect([...outcomes, await load(whole.slice(20))]).toEqual(['refused', 2, 'refused'])
  writeFileSync(`${file}.revoked`, whole.slice(0, 60))
  expect(await load(whole)).toBe('refused')
})
