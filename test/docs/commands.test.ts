/** Checks that every shell command in the docs is tested. */
import { spawnSync } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { describe, expect, it } from 'vitest'
import { stageNames } from '../../simulation/schedules/stages.js'
import { sized } from '../support/campaign.js'

const root = fileURLToPath(new URL('../..', import.meta.url))
const read = (file: string): string => readFileSync(join(root, file), 'utf8')

const pages = [
  'README.md',
  'CONTRIBUTING.md',
  'SECURITY.md',
  'CHANGELOG.md',
  'docs/examples/README.md',
  'oracle/runners/peer/README.md',
  'proofs/README.md',
  'simulation/README.md',
  'simulation/exploration/README.md',
  'spec/clauses/README.md',
  'src/core/README.md',
  'docs/README.md',
  'docs/why-zab-is-safe.md',
  'docs/one-change-of-leader.md',
  'docs/zab-in-one-page.md',
  'docs/zab-and-raft.md',
  'docs/guarantees.md',
  'docs/glossary.md',
  'docs/exercises.md',
  'docs/testing.md',
  'docs/fuzz.md',
  'docs/reconfiguration.md',
  'docs/data-directory.md',
  'docs/configuration.md',
  'docs/compatibility.md',
  'docs/client.md',
  'docs/benchmarks.md',
  'docs/install.md',
  'docs/findings/README.md',
  'docs/findings/report-lost-writes.md',
  'docs/findings/report-failed-restart.md',
  'docs/findings/report-lock-deadlock.md',
  'docs/check.md',
  'docs/checkers.md',
  'docs/build-your-own-zab.md',
  'docs/metrics.md',
  'docs/migrate.md',
  'docs/monitoring.md',
  'docs/node.md',
  'docs/operate.md',
  'docs/troubleshooting.md',
] as const

/** The way in which a documented command is tested. */
type Check =
  /** This test runs the command, which is fast and has no side effects. */
  | { readonly kind: 'run' }
  /** The full run executes the command as it is. The gate appends `more`, which reduces its size. */
  | { readonly kind: 'sample'; readonly more: string }
  /**
   * Another file tests the command, because the command is slow or writes files. `by` names that file, and `evidence`
   * is text that the file must contain.
   */
  | { readonly kind: 'elsewhere'; readonly by: string; readonly evidence: string }

const TEST_GROUP: Check = { kind: 'elsewhere', by: '.ci/run', evidence: 'npm run -s test:all' }
const TLS_CLIENTS: Check = { kind: 'elsewhere', by: 'test/interop/init.test.ts', evidence: 'docs/install.md' }
const BACKUPS: Check = { kind: 'elsewhere', by: 'test/faults/backup-procedures.test.ts', evidence: 'docs/operate.md' }
const COURSE: Check = { kind: 'elsewhere', by: 'test/interop/node/command.test.ts', evidence: "'--stage'" }
const COPIES: Check = { kind: 'elsewhere', by: 'test/tools/cli/backup/incomplete.test.ts', evidence: 'Copy the files' }
const ETCD: Check = { kind: 'elsewhere', by: 'test/interop/node/etcd-raft.test.ts', evidence: 'docs/node.md' }
const finding = (evidence: string): Check => ({
  kind: 'elsewhere',
  by: 'test/interop/findings/commands.test.ts',
  evidence,
})

const CONFORM = "zab conform --server 'dist/zookeeper/server {cfg}'"
const peerTest = (evidence: string): Check => ({
  kind: 'elsewhere',
  by: 'test/interop/findings/conform-peer.test.ts',
  evidence,
})

const ADDRESS = 'zab conform 127.0.0.1:2181'
const apiTest = (evidence: string): Check => ({ kind: 'elsewhere', by: 'test/interop/conform-api.test.ts', evidence })
const sandbox = (evidence: string): Check => ({ kind: 'elsewhere', by: 'test/interop/sandbox.test.ts', evidence })

const checks: Readonly<Record<string, Check>> = {
  'npm start': { kind: 'elsewhere', by: 'test/faults/lifecycle.test.ts', evidence: 'bootstrap.mjs' },
  'npm test': { kind: 'elsewhere', by: '.ci/run', evidence: 'npm test' },
  'npm run build': { kind: 'run' },
  'npx tsx docs/examples/core.ts': { kind: 'run' },
  'npm run typecheck': { kind: 'elsewhere', by: '.ci/run', evidence: 'npm run -s typecheck' },
  'npm run test:all browser': TEST_GROUP,
  'npm run test:all -- --install interop apps': { kind: 'elsewhere', by: '.ci/run', evidence: 'test:all -- --install' },
  'npm run test:all -- --full interop apps': TEST_GROUP,
  'npm run test:all explore': TEST_GROUP,
  'npm run test:all -- --full explore': TEST_GROUP,
  'npm run test:all faults': TEST_GROUP,
  'npm run test:all interop': TEST_GROUP,
  'zab prove --lean': { kind: 'elsewhere', by: 'test/tools/cli/prove/lean.test.ts', evidence: "'--lean'" },
  'npx vitest run --mode hostile test/hostile/records.test.ts': { kind: 'run' },
  'zab cli 127.0.0.1:2181 create /hello world': {
    kind: 'elsewhere',
    by: '.ci/first-start.mjs',
    evidence: 'README.md',
  },
  'zab cli 127.0.0.1:2181 get /hello': {
    kind: 'elsewhere',
    by: '.ci/first-start.mjs',
    evidence: 'README.md',
  },
  'npm run lint': { kind: 'elsewhere', by: '.ci/run', evidence: 'npm run -s lint' },
  'npm run format': { kind: 'elsewhere', by: '.ci/run', evidence: 'npm run -s lint' },
  'npm run bench': { kind: 'elsewhere', by: 'test/tools/bench/run.test.ts', evidence: 'runBench' },
  'npm run explain': { kind: 'elsewhere', by: 'test/browser/explainer.test.ts', evidence: 'servePage(explainerPage(' },
  'zab explain': { kind: 'elsewhere', by: 'package.json', evidence: 'bootstrap.mjs zab explain"' },
  'npm run build:explainer': { kind: 'elsewhere', by: 'test/browser/explainer.test.ts', evidence: 'build:explainer' },
  'zab prove': { kind: 'elsewhere', by: 'test/tools/cli/prove/subject.test.ts', evidence: 'proveAllAsJson()' },
  'zab fuzz --budget 60s': { kind: 'sample', more: '--level world --cases 1' },
  'zab fuzz --bug ZK-1367 --cases 10': {
    kind: 'elsewhere',
    by: 'test/tools/cli/fuzz/command.test.ts',
    evidence: 'docs/fuzz.md',
  },
  'zab fuzz --level world --cases 20': { kind: 'sample', more: '--cases 3 --seed 1' },
  'zab fuzz --level world --budget 60s': {
    kind: 'elsewhere',
    by: 'test/docs/exercises.test.ts',
    evidence: 'docs/exercises.md',
  },
  'zab explore --servers 2 --transactions 1 --timeouts 1': { kind: 'run' },
  'zab explore --servers 1 --observers 1 --restarts 1 --window 0': { kind: 'run' },
  'zab explore --servers 2 --timeouts 1 --election fast': { kind: 'run' },
  'zab check history docs/examples/history.ndjson': { kind: 'run' },
  'python3 docs/findings/reproduce.py lost-writes': finding('lost_writes=50'),
  'python3 docs/findings/reproduce.py lost-writes --set snapshotSizeFactor=-1': finding('lost_writes=0'),
  'python3 docs/findings/reproduce.py failed-restart': finding('failed_starts=3'),
  'python3 docs/findings/reproduce.py lock-deadlock': finding('nodes_owned=2'),
  'python3 docs/findings/reproduce.py lock-deadlock --sync': finding('nodes_owned=1'),
  'python3 docs/findings/reproduce.py stale-acl': finding('wrongly_accepted=1'),
  [ADDRESS]: apiTest("'conform'"),
  [`${ADDRESS} --write-expect known-differences.txt`]: apiTest("'--write-expect'"),
  [`${ADDRESS} --expect known-differences.txt`]: apiTest("'--expect'"),
  [`${CONFORM} --generate --budget 10m`]: peerTest("'--cases'"),
  [`${CONFORM} --scenario log-gap-5`]: peerTest("'log-gap-5'"),
  [`${CONFORM} --scenario 3:write,snap-kill`]: peerTest('3:write,snap-kill'),
  [`${CONFORM} --scenario 3:write,snap,tail,sync,crash`]: peerTest('3:write,snap,tail,sync,crash'),
  'zab sandbox --chaos -- python3 jobs.py': sandbox("runDocumented('jobs.py'"),
  'zab sandbox -- python3 -m pytest test_expiry.py': sandbox("runDocumented('test_expiry.py'"),
  'zab museum ZK-4643': { kind: 'elsewhere', by: 'test/docs/exercises.test.ts', evidence: 'docs/exercises.md' },
  'zab prove --only promise --conjunct "the promise is new"': {
    kind: 'elsewhere',
    by: 'test/docs/exercises.test.ts',
    evidence: 'docs/exercises.md',
  },
  'zab explore --servers 2 --transactions 1 --restarts 1': {
    kind: 'elsewhere',
    by: 'test/docs/exercises.test.ts',
    evidence: 'docs/exercises.md',
  },
  'zab fuzz --replay docs/examples/change-of-leader.json': { kind: 'run' },
  'zab fuzz --replay docs/examples/stale-read.json': { kind: 'run' },
  ...Object.fromEntries(stageNames.map((stage) => [`zab fuzz --node 'python3 node.py' --stage ${stage}`, COURSE])),
  "zab fuzz --node 'python3 node.py'": COURSE,
  'zab status 127.0.0.1:2181 --send srvr': {
    kind: 'elsewhere',
    by: 'test/faults/lifecycle.test.ts',
    evidence: "'--send', 'srvr'",
  },
  'GO111MODULE=off GOPATH=/usr/share/gocode go build ./docs/examples/etcd-raft': ETCD,
  'zab fuzz --node ./etcd-raft': ETCD,
  'zab status --alone 127.0.0.1:2181': {
    kind: 'elsewhere',
    by: 'test/faults/lifecycle.test.ts',
    evidence: "'--alone', first",
  },
  'zab status 127.0.0.1:2181': {
    kind: 'elsewhere',
    by: 'test/faults/lifecycle.test.ts',
    evidence: "'status', first",
  },
  'zab cli 127.0.0.1:2181 ls /': {
    kind: 'elsewhere',
    by: 'test/interop/shell.test.ts',
    evidence: "zab(['cli', server.address, 'ls', '/'])",
  },
  'zab cli 127.0.0.1:2181': {
    kind: 'elsewhere',
    by: 'test/interop/shell.test.ts',
    evidence: "zab(['cli', server.address], SCRIPT)",
  },
  'zab init --hosts one.example.org,two.example.org,three.example.org --systemd': {
    kind: 'elsewhere',
    by: 'test/interop/init.test.ts',
    evidence: "runZab('init', '--hosts'",
  },
  'zab cli 127.0.0.1:2181 dump /app > app.ndjson': {
    kind: 'elsewhere',
    by: 'test/interop/shell.test.ts',
    evidence: "zab(['cli', server.address, 'dump'",
  },
  'zab cli 127.0.0.1:2181/copy load app.ndjson': {
    kind: 'elsewhere',
    by: 'test/interop/shell.test.ts',
    evidence: "zab(['cli', server.address, 'load', file",
  },
  'zab backup 127.0.0.1:8080 --auth digest:admin --password-file admin.password --out monday.snapshot': BACKUPS,
  'zab backup /etc/zab/zoo.cfg --out monday.snapshot': BACKUPS,
  "tar --create --file copy-1.tar --exclude 'zab.lock*' --directory /var/lib/zab .": COPIES,
  'zab restore last.snapshot --config /etc/zab/zoo.cfg': BACKUPS,
  'zab server /etc/zookeeper/zoo.cfg': {
    kind: 'elsewhere',
    by: 'test/support/server-process.ts',
    evidence: 'executableOf(checkout)',
  },
  'zab status --tls-ca authority.pem --tls-key program.pem one.example.org:2281': TLS_CLIENTS,
  'export CLASSPATH=/usr/share/java/zookeeper.jar:/usr/share/java/netty-codec.jar:/usr/share/java/netty-resolver.jar':
    TLS_CLIENTS,
  'export CLIENT_JVMFLAGS="-cp $CLASSPATH"': TLS_CLIENTS,
  'zkCli.sh -client-configuration client.properties -server one.example.org:2281 ls /': TLS_CLIENTS,
  'java Connect.java': TLS_CLIENTS,
  'npm run build:site': { kind: 'elsewhere', by: 'test/browser/site.test.ts', evidence: 'build:site' },
  'npx tsx tools/scripts/generate-pages.ts': {
    kind: 'elsewhere',
    by: 'test/docs/pages.test.ts',
    evidence: 'generatedFiles(root)',
  },
  'npx tsx tools/scripts/generate-clauses.ts': {
    kind: 'elsewhere',
    by: 'test/spec/clauses.test.ts',
    evidence: 'renderModule',
  },
  'npx vitest run test/spec/clauses.test.ts': { kind: 'run' },
}

/** Returns the key of a command in `checks`. `npm run zab --` and the installed `zab` share their checks. */
const normalize = (command: string): string => command.replace(/^npm run (?:-s )?zab -- /, 'zab ')

/** Returns the commands in `sh` code blocks, in tables of evidence and in the list of uses. */
const commandsIn = (markdown: string): readonly string[] => [
  ...Array.from(markdown.matchAll(/^```sh\n([^]*?)^```$/gm)).flatMap(([, block]) =>
    (block ?? '').split('\n').filter((line) => line.trim() !== '' && !line.startsWith('#')),
  ),
  ...(markdown.match(/(?<=^\|(?: \*\*(?:Proved|Only tested)[^|]*| )\|.*\| `)[^`]+(?=` \|$)/gm) ?? []),
  ...(markdown.match(/(?<=^- \*\*(?:Learn|Fuzz|Check|Run) [^`\n]*`)zab [^`]+/gm) ?? []),
]

const scripts = (): Readonly<Record<string, string>> => {
  const manifest: unknown = JSON.parse(read('package.json'))
  if (typeof manifest !== 'object' || manifest === null || !('scripts' in manifest)) return {}
  const { scripts: found } = manifest
  return typeof found === 'object' && found !== null ? { ...found } : {}
}

/** Runs a command without a shell and returns its exit code and output. */
const run = (command: string): { readonly status: number | null; readonly output: string } => {
  const [program = '', ...args] = command.replace(/^zab /, 'npm run -s zab -- ').split(' ')
  const { status, stdout, stderr } = spawnSync(program, args, { cwd: root, encoding: 'utf8', timeout: 170_000 })
  return { status, output: `${stdout}${stderr}` }
}

describe('documented commands', () => {
  const commands = [...new Set(pages.flatMap((page) => commandsIn(read(page))).map(normalize))]

  it('every documented command has an entry that says how to check it', () => {
    // One command each from a code block, a table and the README's list of uses.
    expect(commands).toEqual(
      expect.arrayContaining([
        'npm start',
        'zab explore --servers 1 --observers 1 --restarts 1 --window 0',
        'zab explain',
      ]),
    )
    expect(commands.filter((command) => checks[command] === undefined)).toEqual([])
  })

  it.each(commands)('%s', (command) => {
    const check = checks[command]
    switch (check?.kind) {
      case 'run': {
        const { status, output } = run(command)
        expect(status, output).toBe(0)
        return
      }
      case 'sample': {
        const { status, output } = run(sized(`${command} ${check.more}`, command))
        expect(status, output).toBe(0)
        return
      }
      case 'elsewhere':
        expect(read(check.by)).toContain(check.evidence)
        return
      case undefined:
        expect.fail(`add an entry to checks for ${command}`)
    }
  })
})

it('replays a completed write, a stale read and a fresh read after sync, as in docs/guarantees.md', () => {
  const { output } = run('npm run zab -- fuzz --replay docs/examples/stale-read.json')
  expect(output.replace(/\s+/g, ' ')).toMatch(
    /create2 \/ready → OK .*at zxid 1:3 .*client 1: exists .*→ NONODE at zxid 1:2 .*client 1: sync .*exists \/ready → OK /,
  )
})

describe('npm scripts', () => {
  const text = pages.map(read).join('\n')

  // npm forwards signals only to its child shell. Without exec, the shell exits and the servers keep running.
  it('use exec so that they stop with npm', () => {
    const bootstrapped = Object.values(scripts()).filter((script) => script.includes('tools/build/bootstrap.mjs'))
    expect(bootstrapped).not.toEqual([])
    expect(bootstrapped.filter((script) => !script.startsWith('exec node '))).toEqual([])
  })

  it('every npm script that the docs mention exists', () => {
    const named = Array.from(
      text.matchAll(/\bnpm (?:run (?:-s )?([\w:-]+)|(start|test)\b)/g),
      ([, run, short]) => run ?? short ?? '',
    )
    expect(named).toContain('start')
    expect(named.filter((name) => scripts()[name] === undefined)).toEqual([])
  })

  it('every zab subcommand that the docs mention exists', () => {
    const groups = read('tools/cli/command-groups.ts')
    const named = Array.from(text.matchAll(/\bnpm (?:run zab -- ([\w-]+)|(start)\b)|^zab ([a-z][\w-]*) /gm), (found) =>
      found.slice(1).join(''),
    )
    expect(named).toContain('start')
    expect(named.filter((name) => !groups.includes(`'./commands/${name}.js'`))).toEqual([])
  })
})

describe('the helpers of this test', () => {
  it('extract commands from sh blocks, and ignore other code', () => {
    expect(commandsIn('```sh\nnpm start\n\n# no\nnpm test\n```\n\n```js\nlet x\n```\n')).toEqual([
      'npm start',
      'npm test',
    ])
  })

  it('detect a failing command', () => {
    expect(run('node --no-such-option').status).not.toBe(0)
  })
})
