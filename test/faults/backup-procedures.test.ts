/**
 * Runs the backup and recovery commands of the reference pages. test/deploy/runbook.test.ts follows the runbook.
 * Only the ports and the root directory of each host differ.
 */
import { spawnSync } from 'node:child_process'
import { mkdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { SYSTEMD_PATHS } from '../../src/operator/folders/layout.js'
import { temporaryDirectory } from '../support/ensemble.js'
import { lastLine } from '../support/messages.js'
import { freePort, freePorts } from '../support/ports.js'
import { ROOT } from '../support/server-process.js'
import { runZab, startInstallation, startZab, zabProgram } from '../support/zab-process.js'

const SERVES = /\[election\.(?:leads|follows)\]/
const { configuration: ETC, dataDir: DATA } = SYSTEMD_PATHS

/** Returns the code spans and the one-line code blocks of a section. */
const codeIn = (page: string, heading: string): readonly string[] => {
  const [section = ''] = new RegExp(`## ${heading}\n[^]*?(?:\n#|$)`).exec(readFileSync(join(ROOT, page), 'utf8')) ?? []
  return Array.from(section.matchAll(/```sh\n(.*)\n```|`([^`]+)`/g), ([, block, span]) => block ?? span ?? '')
}

/** A command without arguments is only a name in a sentence. */
const commandsIn = (code: readonly string[]): readonly string[] => code.filter((text) => /^zab \w+ /.test(text))

/** Runs a shell command that must succeed, and returns its output. */
const run = (cwd: string, command: string): string => {
  const script = `zab() { "${process.execPath}" "${zabProgram()}" "$@"; }\n${command}`
  const { status, stdout, stderr } = spawnSync('sh', ['-ec', script], { cwd, encoding: 'utf8' })
  expect(status, `${command}\n${stderr}`).toBe(0)
  return stdout
}

/** Installs a server's folder from `zab init` below a new root directory, which stands for its host. */
const installHost = async (folder: string) => {
  const [root, adminPort] = [temporaryDirectory(), await freePort()]
  const relocate = (text: string): string => text.replaceAll(ETC, root + ETC).replaceAll(DATA, root + DATA)
  for (const directory of [ETC, DATA]) mkdirSync(root + directory, { recursive: true })
  renameSync(folder, root + ETC)
  const zooCfg = join(root, ETC, 'zoo.cfg')
  // Concurrent tests may use the default ports, or may pause a server.
  const overrides = `admin.serverPort=${adminPort}\nmetricsProvider.httpPort=0\nsyncLimit=20\n`
  writeFileSync(zooCfg, relocate(readFileSync(zooCfg, 'utf8')) + overrides)
  return { adminPort, relocate, zooCfg }
}

/** Starts three hosts, backs up /app/key and /other, and then deletes /app and changes /other. */
const prepareAccident = async () => {
  const out = join(temporaryDirectory(), 'ensemble')
  const ports = await Promise.all([1, 2, 3].map(() => freePorts(3)))
  const addresses = ports.map((own, index) => [`127.0.0.${index + 1}`, ...own].join(':'))
  expect(runZab('init', '--hosts', addresses.join(), '--systemd', '--out-dir', out).status).toBe(0)
  const install = (id: number) => installHost(join(out, `server.${id}`))
  const hosts = await Promise.all([install(1), install(2), install(3)])
  const start = async () => {
    const started = hosts.map(({ zooCfg }) => startZab(['server', zooCfg]))
    for (const server of started) await server.waitForOutput(SERVES)
    return started
  }
  const servers = await start()
  const [clients, address] = [join(out, 'clients'), `127.0.0.1:${ports[0]?.[0]}`]
  /** Runs shell commands as an application whose ACLs exclude the admin's certificate. */
  const cli = (...lines: readonly string[]): string =>
    run(clients, `zab cli --tls-ca authority.pem --tls-key program.pem ${address} <<END\n${lines.join('\n')}\nEND`)
  cli(...['/app', '/app/key', '/other'].map((path) => `create ${path} old auth::cdrwa`))
  const [download = ''] = commandsIn(codeIn('docs/operate.md', 'Download a backup'))
  run(clients, download.replace('8080', String(hosts[0].adminPort)))
  cli('deleteall /app', 'set /other new')
  return { cli, clients, hosts, servers, start }
}

it('recovers a deleted subtree with its ACLs, without losing later writes', async () => {
  const { cli, clients, hosts } = await prepareAccident()
  cli('create /app new auth::cdrwa')
  const scratchPort = String(await freePort())
  const code = ['Dump a backup', 'Recover a subtree']
    .flatMap((heading) => codeIn('docs/troubleshooting.md', heading))
    .map((text) => text.replace('2191', scratchPort))
  const [superDigest] = /^.*superDigest=.*/m.exec(readFileSync(hosts[0].zooCfg, 'utf8')) ?? []
  writeFileSync(join(clients, 'scratch.cfg'), [...code.filter((text) => text.includes('=')), superDigest].join('\n'))

  const [restore = '', serve = '', dump = '', load = '', ...untested] = commandsIn(code)
  expect(untested).toEqual([])
  // The download names the voters, whose ports require TLS.
  run(clients, `${restore.replace(' --clone', '')} && exit 1 || test $? = 1`)
  run(clients, restore)
  const scratch = startInstallation([process.execPath, zabProgram()], serve.split(' ').slice(1), clients)
  await scratch.waitForOutput(SERVES)
  run(clients, `${dump}\n${load}`)
  expect(await scratch.interrupt()).toEqual({ code: 0, output: expect.not.stringContaining('[log.incomplete]') })

  expect(cli('get /app/key', 'get /app', 'get /other')).toBe('old\nnew\nnew\n')
  expect(cli('getAcl /app/key')).toBe(cli('getAcl /other'))
})

it('restores a backup as the page for a hand-written zoo.cfg says', { tags: 'full' }, async () => {
  const { cli, clients, hosts, servers, start } = await prepareAccident()
  await Promise.all(servers.map((server) => server.interrupt()))
  const [restore = ''] = commandsIn(codeIn('docs/hand-written.md', 'Restore'))
  const [first, ...others] = hosts
  const printed = lastLine(run(clients, first.relocate(restore).replace('last.', 'monday.')))
  for (const { zooCfg } of others) run(clients, printed.replace(first.zooCfg, zooCfg))

  await start()
  expect(cli('get /app/key', 'get /other')).toBe('old\nold\n')
})
