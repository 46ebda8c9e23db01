/** Tests the directory of `zab init` with programs from outside this checkout: release 0.2.0, and npm. */
import { execFileSync, spawnSync } from 'node:child_process'
import {
  appendFileSync,
  cpSync,
  existsSync,
  lstatSync,
  readdirSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from 'node:fs'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { pemBlocksIn } from '../../src/configuration/pem-blocks.js'
import { withoutRevocations } from '../../src/configuration/revocations.js'
import { valuesIn } from '../../src/operator/folders/settings.js'
import { addInit } from '../../tools/cli/commands/init.js'
import { copyOf, filesBelow, recorded } from '../formats/recordings.js'
import { sampled } from '../support/campaign.js'
import { temporaryDirectory } from '../support/ensemble.js'
import { previousRelease } from '../support/older-builds.js'
import { freePorts } from '../support/ports.js'
import { runCommand } from '../support/run-command.js'
import { ROOT } from '../support/server-process.js'
import { startInstallation, zabProgram } from '../support/zab-process.js'

const init = (program: string, out: string, ...args: readonly string[]): string =>
  execFileSync(process.execPath, [program, 'init', ...args, '--out-dir', out], { encoding: 'utf8', stdio: 'pipe' })

const previousProgram = (): string => join(previousRelease(), 'dist/bundle/main.js')

/** The exit code of a command that writes the directory and asks no server. */
const writeWithPrevious = (out: string): number | null => {
  const args = [previousProgram(), 'init', '--application', 'billing', '--out-dir', out]
  return spawnSync(process.execPath, args).status
}

const write = async (out: string) =>
  (await runCommand(addInit, ['init', '--application', 'billing', '--out-dir', out])).status

const pem = (label: string, text: string): string => `-----BEGIN ${label}-----\n${btoa(text)}\n-----END ${label}-----\n`

/** Edits a file, unless this format lacks it. */
type Change = (name: string, edit: string | ((text: string) => string)) => void

const inFolders = (file: string): readonly string[] => [1, 2, 3].map((id) => `server.${id}/${file}`)

const EDITS: Readonly<Record<string, (change: Change, out: string) => void>> = {
  'edits of every folder and of the clients': (change) => {
    for (const name of inFolders('zoo.cfg')) change(name, '# tuned\nsnapCount=500\n')
    change('server.1/zoo.cfg', (text) => `${text}dataDir=/mnt/zab\ndb.autocreate=false\n`.replaceAll('\n', '\r\n'))
    change('server.2/zoo.cfg', (text) => text.replace('autopurge.purgeInterval=1', ''))
    change('server.3/authority.pem', pem('CERTIFICATE', 'partner') + pem('X509 CRL', 'stolen'))
    change('clients/authority.pem', `# mine\n${pem('CERTIFICATE', 'proxy')}`)
    change('clients/admin.password', () => 'changed\n')
    change('clients/program.properties', 'zookeeper.request.timeout=5\n')
    change('last-server-id', () => '9\n')
  },
  'edits of the source that no folder has': (change, out) => {
    change('source/settings.cfg', '# tuned\nsyncLimit=5\nserver.2.omits=minSessionTimeout\n')
    change('source/trusted.pem', pem('X509 CRL', 'stolen'))
    rmSync(join(out, 'server.3'), { recursive: true })
    rmSync(join(out, 'clients/admin.password'))
  },
  'lines that servers have written': (change) => {
    for (const name of inFolders('zoo.cfg'))
      change(
        name,
        (text) => `${text.replace('23883:participant', '23883:observer')}ensembleId=restored\ndb.autocreate=false\n`,
      )
  },
  'contradictory edits': (change) => {
    change('source/settings.cfg', 'syncLimit=5\n')
    change('server.2/zoo.cfg', 'snapCount=7\n')
  },
}

/** Returns what the derived files and the settings mean, and their comments. Only the migration enables reconfiguration. */
const meaningOf = (out: string) => {
  const names = filesBelow(out).filter((name) => /(?:\.cfg|\.properties|authority\.pem|clients.*password)$/.test(name))
  return names.map((name) => {
    const text = readFileSync(join(out, name), 'utf8')
      .replaceAll(out, '')
      .replace('reconfigEnabled=false', 'reconfigEnabled=true')
    const comments = text.match(/^#(?! Checksums).*/gm)
    return { name, comments, values: name.endsWith('.pem') ? pemBlocksIn('', text) : valuesIn(text) }
  })
}

const rosterOf = (out: string) => {
  const { applications, ensembleId, lastId, servers } = JSON.parse(
    readFileSync(join(out, 'source/roster.json'), 'utf8'),
  )
  return JSON.stringify({ applications, ensembleId, lastId, servers }).replaceAll(out, '')
}

const CASES = Object.keys(EDITS).flatMap((edits) =>
  ['31dd8e13', 'a9353fb0', '40052a0f'].map((commit) => [commit, edits] as const),
)

it.each(sampled(3, CASES))('migrates the directory of %s with %s as release 0.2.0 reads it', async (commit, edits) => {
  const [ours, theirs] = [copyOf(commit, 'init'), temporaryDirectory()]
  EDITS[edits]?.((name, edit) => {
    const file = join(ours, name)
    if (!existsSync(file)) return
    if (typeof edit === 'string') appendFileSync(file, edit)
    else writeFileSync(file, edit(readFileSync(file, 'utf8')))
  }, ours)
  cpSync(ours, theirs, { recursive: true })
  const isRefused = edits === 'contradictory edits' && existsSync(recorded(commit, 'init/source'))
  expect([await write(ours), writeWithPrevious(theirs)]).toEqual(isRefused ? [2, 2] : [0, 0])
  const expected = [meaningOf(theirs), rosterOf(theirs)]
  expect([meaningOf(ours), rosterOf(ours)]).toEqual(expected)
  if (isRefused) return
  // The source alone now has every value.
  for (const name of [
    ...inFolders('zoo.cfg'),
    ...inFolders('authority.pem'),
    'clients/authority.pem',
    'clients/admin.password',
  ])
    rmSync(join(ours, name), { force: true })
  expect(await write(ours)).toBe(0)
  const valuesOf = (out: string) => meaningOf(out).map(({ name, values }) => [name, values])
  expect(valuesOf(ours)).toEqual(valuesOf(theirs))
})

it('is refused by release 0.2.0 after its migration', async () => {
  const out = copyOf('31dd8e13', 'init')
  expect(await write(out)).toBe(0)
  const contentsOf = () =>
    filesBelow(out).flatMap((name) => (name.startsWith('zab.lock') ? [] : readFileSync(join(out, name), 'utf8')))
  const before = contentsOf()
  expect([writeWithPrevious(out), contentsOf()]).toEqual([2, before])
})

it('keeps a server of release 0.2.0 from starting with a revocation that it would ignore', async () => {
  const out = temporaryDirectory()
  await runCommand(addInit, ['init', '--hosts', ['127.0.0.1', ...(await freePorts(3))].join(':'), '--out-dir', out])
  appendFileSync(join(out, 'source/settings.cfg'), 'admin.enableServer=false\nmetricsProvider.httpPort=0\n')
  expect(await runCommand(addInit, ['init', '--revoke', 'program', '--out-dir', out])).toMatchObject({ status: 0 })
  const [store, launcher] = [join(out, 'server.1/authority.pem'), [process.execPath, previousProgram()]]
  const start = () => startInstallation(launcher, ['server', join(out, 'server.1/zoo.cfg')])
  expect(await start().waitForExit()).toMatchObject({ code: 75, output: expect.stringContaining(store) })
  writeFileSync(store, withoutRevocations(readFileSync(store, 'utf8')))
  await start().waitForOutput(/\[election\.leads\]/)
})

it('prints an installation of the package that every user can read, although root has umask 027', () => {
  const [home, prefix] = [temporaryDirectory(), temporaryDirectory()]
  const printed = init(zabProgram(), temporaryDirectory(), '--hosts', 'one', '--systemd')
  const [command = ''] = /\(.* npm install .*/.exec(printed) ?? []
  // A package of one file stands in for ours, which takes long to pack.
  const { name, version } = JSON.parse(readFileSync(join(ROOT, 'package.json'), 'utf8'))
  writeFileSync(join(home, 'package.json'), JSON.stringify({ name, version, bin: { zab: 'main.js' } }))
  writeFileSync(join(home, 'main.js'), '')
  const env = { ...process.env, npm_config_prefix: prefix }
  execFileSync('sh', ['-ec', `npm pack --ignore-scripts\numask 027\n${command}`], { cwd: home, env, stdio: 'pipe' })
  const names = readdirSync(prefix, { recursive: true, encoding: 'utf8' })
  expect(names).toContain('lib/node_modules/zab/main.js')
  expect(names.filter((each) => (lstatSync(join(prefix, each)).mode & 0o004) === 0)).toEqual([])
})
