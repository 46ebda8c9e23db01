/** The directories that earlier builds of `zab init` wrote still open, and a change of their format needs a new recording. */
import { createPrivateKey, X509Certificate } from 'node:crypto'
import { appendFileSync, existsSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, it, onTestFinished, vi } from 'vitest'
import { parse } from '../../src/configuration/zoo-cfg.js'
import { readEnsemble } from '../../src/operator/folders/commands.js'
import { valuesIn } from '../../src/operator/folders/settings.js'
import { parseProperties } from '../../src/text/properties.js'
import { nodeHost } from '../../src/shell/node/host.js'
import { readClientFile } from '../../tools/cli/client/client-file.js'
import { addInit } from '../../tools/cli/commands/init.js'
import { value } from '../support/decoded.js'
import { temporaryDirectory } from '../support/ensemble.js'
import { freePorts } from '../support/ports.js'
import { runCommand } from '../support/run-command.js'
import { WORK } from './record/build.js'
import { commitsWith, copyOf, filesBelow, recorded } from './recordings.js'

const IDS = [1, 2, 3]

const textOf = (...names: readonly string[]): string => readFileSync(join(...names), 'utf8')

const settingsOf = (out: string, id: number) => value(parse(textOf(out, `server.${id}/zoo.cfg`), 'zoo.cfg')).settings

/** Moves a recorded directory to a temporary path and to free client ports, and the clock to the day after its creation. */
const install = async (commit: string): Promise<{ readonly out: string; readonly hosts: readonly string[] }> => {
  const out = copyOf(commit, 'init')
  const ports = await freePorts(IDS.length)
  const moved = (text: string): string =>
    text
      .replaceAll(join(WORK, 'ensemble'), out)
      .replaceAll(/\b2281([123])\b/g, (_, id: string) => String(ports[Number(id) - 1]))
  // Without a stamp, a zoo.cfg that agrees with the source has no edit.
  for (const file of filesBelow(out).filter((name) => /\.(cfg|properties|json)$/.test(name)))
    writeFileSync(join(out, file), moved(textOf(out, file)).replace(/^# Checksums.*\n/m, ''))
  const { validFrom } = new X509Certificate(textOf(out, 'authority/certificate.pem'))
  vi.useFakeTimers({ toFake: ['Date'], now: Date.parse(validFrom) + 86_400_000 })
  onTestFinished(() => void vi.useRealTimers())
  return { out, hosts: IDS.map((id) => `127.0.0.1:${ports[id - 1]}:2888${id}:2388${id}`) }
}

const init = async (...args: readonly string[]): Promise<void> => {
  const { status, stderr } = await runCommand(addInit, ['init', ...args])
  expect(status, stderr).toBe(0)
}

it('has a recording of every released format', () => {
  expect(commitsWith('init')).toEqual(
    expect.arrayContaining(['40052a0f', 'a9353fb0', '459d0286', 'deef0115', '31dd8e13']),
  )
})

describe.each(commitsWith('init'))('the directory of %s', (commit) => {
  it.each(IDS)('gives server %i its members, id, secrets and TLS without a warning', (id) => {
    const text = textOf(recorded(commit, 'init'), `server.${id}/zoo.cfg`)
    const { settings, warnings } = value(parse(text, 'zoo.cfg'))
    expect(warnings).toEqual([])
    expect(settings.ensemble.members.map(({ quorumPort }) => quorumPort)).toEqual([28881, 28882, 28883])
    expect(text).toContain(`\nensembleId=${settings.ensembleId}\n`)
    expect(text).toContain(`\nsessionSecrets=${settings.sessionSecrets?.reveal()}\n`)
    for (const tls of [settings.clientTls, settings.quorumTls])
      expect(tls?.keyStore?.path).toBe(join(WORK, `ensemble/server.${id}/server.pem`))
  })

  it('has no edit as it was written', async () => {
    const { servers } = value(await readEnsemble(nodeHost, copyOf(commit, 'init')))
    expect(servers.map(({ standing }) => standing)).toEqual(IDS.map(() => 'member'))
  })

  it('gets new certificates from its own CA with --renew', async () => {
    const { out } = await install(commit)
    await init('--renew', '--out-dir', out)
    const authority = new X509Certificate(textOf(recorded(commit, 'init'), 'authority/certificate.pem'))
    for (const store of [...IDS.map((id) => `server.${id}/server.pem`), 'clients/admin.pem', 'clients/program.pem']) {
      const old = new X509Certificate(textOf(recorded(commit, 'init'), store))
      const renewed = new X509Certificate(textOf(out, store))
      expect(renewed.subject).toBe(old.subject)
      expect(renewed.serialNumber).not.toBe(old.serialNumber)
      expect(renewed.verify(authority.publicKey)).toBe(true)
      expect(renewed.checkPrivateKey(createPrivateKey(textOf(out, store)))).toBe(true)
    }
  })

  it('keeps every setting through a migration, after which the source alone gives the folders', async () => {
    const { out } = await install(commit)
    const valuesOf = (id: number) => Object.fromEntries(valuesIn(textOf(out, `server.${id}/zoo.cfg`)))
    for (const id of IDS) {
      appendFileSync(join(out, `server.${id}/zoo.cfg`), `snapCount=500\nmaxClientCnxns=${id}\n`)
      // Only the migration reads folders.
      if (!existsSync(join(out, 'last-server-id')))
        appendFileSync(join(out, 'source/settings.cfg'), `snapCount=500\nserver.${id}.maxClientCnxns=${id}\n`)
    }
    const [before, password] = [IDS.map(valuesOf), textOf(out, 'clients/admin.password')]
    await init('--application', 'billing', '--out-dir', out)
    expect(IDS.map(valuesOf)).toEqual(before.map((values) => ({ ...values, reconfigEnabled: 'true' })))
    expect(textOf(out, 'server.2/server.pem')).toBe(textOf(recorded(commit, 'init'), 'server.2/server.pem'))
    for (const name of ['clients', ...IDS.map((id) => `server.${id}`)]) rmSync(join(out, name), { recursive: true })
    await init('--renew', '--out-dir', out)
    expect(IDS.map(valuesOf)).toEqual(
      before.map((values) => ({ ...values, reconfigEnabled: 'true', 'db.autocreate': 'false' })),
    )
    expect(textOf(out, 'clients/admin.password')).toBe(password)
    expect(value(readClientFile(join(out, 'clients/admin.properties'))).servers?.split(',')).toHaveLength(IDS.length)
  })

  it('passes its secrets on to a new server with --for-restore', async () => {
    const { hosts, out } = await install(commit)
    const before = settingsOf(out, 1)
    const added = `127.0.0.1:${(await freePorts(3)).join(':')}`
    await init('--for-restore', '--hosts', [...hosts.slice(0, 2), added].join(','), '--out-dir', out)
    for (const id of [1, 2, 4]) {
      const { ensemble, sessionSecrets, superDigest } = settingsOf(out, id)
      expect(ensemble.members.map((member) => member.id)).toEqual([1, 2, 4])
      expect(sessionSecrets?.reveal()).toBe(before.sessionSecrets?.reveal())
      expect(superDigest?.reveal()).toBe(before.superDigest?.reveal())
    }
  })
})

it.each(commitsWith('init/clients/admin.properties'))(
  'the client files of %s name servers and stores',
  async (commit) => {
    const { hosts, out } = await install(commit)
    for (const name of ['admin', 'program'])
      expect(value(readClientFile(join(out, `clients/${name}.properties`)))).toMatchObject({
        servers: hosts.map((host) => host.split(':', 2).join(':')).join(','),
        tls: {
          trustStore: { path: join(out, 'clients/authority.pem') },
          keyStore: { path: join(out, `clients/${name}.pem`) },
        },
      })
  },
)

it('zab init writes the same files and keys as one of the recorded builds', async () => {
  const layoutOf = (out: string): readonly string[] =>
    filesBelow(out).flatMap((file) =>
      /\.(cfg|properties)$/.test(file)
        ? value(parseProperties(textOf(out, file), file))
            .map(({ key }) => `${file}: ${key}`)
            .toSorted()
        : file,
    )
  const out = temporaryDirectory()
  await init('--hosts', IDS.map((id) => `127.0.0.1:2281${id}:2888${id}:2388${id}`).join(','), '--out-dir', out)
  const layouts = commitsWith('init').map((commit) => layoutOf(recorded(commit, 'init')))
  expect(layouts, 'see test/formats/README.md').toContainEqual(layoutOf(out))
})
