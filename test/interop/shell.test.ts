/** Tests `zab cli` with `dump` and `load` on a real server, and compares the shell's output with zkCli.sh. */
import { spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { Shell } from '../../tools/cli/client/shell.js'
import { permission } from '../../src/service/acl.js'
import { connect } from '../../src/client/node/index.js'
import { splitEvents, zkCliArguments } from '../support/apache.js'
import { startStandalone } from '../support/standalone.js'
import { temporaryDirectory } from '../support/ensemble.js'
import { mentioning } from '../support/messages.js'
import { untilTrue } from '../support/wait.js'
import { runZab, zabProgram } from '../support/zab-process.js'

interface CommandResult {
  readonly status: number | null
  readonly stdout: string
  readonly stderr: string
}

const zab = (args: readonly string[], input = ''): CommandResult =>
  spawnSync(process.execPath, [zabProgram(), ...args], { input, encoding: 'utf8' })

/** Covers every command group, including error cases. */
const SCRIPT = `create /cmp hello
create /w
addWatch /w
create /w/x 1
set /w/x 2
addWatch -m PERSISTENT /w/x
set /w/x 3
deleteall /w
create /cmp hello
create -s /cmp/s- "with spaces"
create -e /cmp/e 'x y'
create -c /cmp/c
create -t 100000 /cmp/t {"a":1}
create /cmp/acl data world:anyone:r,ip:1.2.3.4:cdrwa
ls /cmp
ls -s /cmp
ls -R /cmp
ls -w /cmp
create /cmp/new 1
get /cmp
get -s /cmp
get /cmp/c
get /cmp/t
get /nope
get -w /cmp
set /cmp world
set -s /cmp world2
set -v 77 /cmp x
set -v77 /cmp x
set -sv 77 /cmp x
stat /cmp
delete /cmp
delete /cmp/new
create /b/c
getAcl /cmp/acl
getAcl -s /cmp
setAcl -s /cmp world:anyone:cdrwa
whoami
sync /cmp
getEphemerals
getAllChildrenNumber /cmp
setquota -n 10 /cmp
setquota -B 100 /cmp
get /zookeeper/quota/cmp/zookeeper_limits
listquota /cmp
setquota -n 5 /cmp/c
delquota -n /cmp
get /zookeeper/quota/cmp/zookeeper_limits
delquota /cmp
delquota /cmp
ls -R /zookeeper
config
config -c
config -s
reconfig -remove 1
set /a
ls a
history
redo 0
deleteall /cmp
ls /cmp
delete /
create -e -c /n
removewatches /cmp
`

/** Masks times and zxids. */
const masked = (text: string): string => text.replace(/^([cm]time = ).*$/gm, '$1…').replace(/0x[\da-f]{9,}/g, '0x…')

/** Matches the banner that zkCli.sh prints while it connects. */
const GREETING = /^[^]*?JLine support is \w+\n/

const ZKCLI_NO_NODE = 'Node does not exist'
const ZKCLI_NODE_EXISTS = 'Node already exists'

it('prints the same output and error prefixes as zkCli.sh of ZooKeeper 3.8.0', async () => {
  const server = await startStandalone('zab', temporaryDirectory(), ['extendedTypesEnabled=true'])
  // The shell of 3.9.6 also prints the zxid of each event, and has encoding options that `zab cli` lacks.
  const theirs: CommandResult = spawnSync('java', [...zkCliArguments('3.8'), '-server', server.address], {
    input: SCRIPT,
    encoding: 'utf8',
  })
  const ours = zab(['cli', server.address], SCRIPT)
  const [output, theirOutput] = [splitEvents(masked(ours.stdout)), splitEvents(masked(theirs.stdout))]
  expect(output.responses.split('\n')).toEqual(theirOutput.responses.replace(GREETING, '').split('\n'))
  // The first event of zkCli.sh announces the connection.
  expect(output.events).toEqual(theirOutput.events.slice(1))
  expect(output.events.length).toBeGreaterThan(5)
  const errors = masked(ours.stderr).split('\n')
  const expected = masked(theirs.stderr).split('\n')
  expect(expected.length).toBeGreaterThan(20)
  expect(errors.map((line, index) => line.slice(0, expected[index]?.length))).toEqual(expected)
  expect(ours.status).toBe(1)
  await server.kill()
})

it('prints the result of a single command and sets the exit code', async () => {
  const server = await startStandalone('zab', temporaryDirectory())
  const printed: string[] = []
  const collect = (text: string): void => void printed.push(text)
  const shell = new Shell({ hosts: server.address, isJson: false, connection: {}, print: collect, note: collect })
  await shell.connect()
  const cli = async (...args: readonly string[]): Promise<readonly [number, string]> => {
    printed.length = 0
    const exitCode = await shell.run(args)
    return [exitCode, printed.join('\n')]
  }
  expect(await cli('create', '/a', '\u001b[2Jtwo words')).toEqual([0, 'Created /a'])
  expect(runZab('cli', server.address, 'get', '/a')).toMatchObject({ status: 0, stdout: '\\u001b[2Jtwo words\n' })
  expect(await cli('get', '/a', '--json')).toEqual([0, expect.stringContaining('"data":"\\u001b[2Jtwo words"')])
  expect(await cli('get', '/b')).toEqual([1, `${ZKCLI_NO_NODE}: /b`])
  expect(await cli('--json', 'get', '/b')).toEqual([1, expect.stringContaining('"error":"NONODE","outcome":"refused"')])
  expect(await cli('set', '/a', 'two', 'surplus')).toEqual([2, expect.stringMatching(mentioning('set', 'surplus'))])
  expect(await cli('rmr', '/a')).toEqual([2, expect.stringMatching(mentioning('rmr', 'deleteall'))])
  expect(await cli('addauth', 'nothing', 'x')).toEqual([1, expect.stringMatching(mentioning('AuthFailed', 'connect'))])
  await shell.close()
  // Flags after the address belong to the shell command.
  expect(zab(['cli', `${server.address}/a`, 'ls', '-R', '/'])).toMatchObject({ status: 0, stdout: '/\n' })
  expect(zab(['status', server.address, '--send', 'what'])).toMatchObject({
    status: 1,
    stderr: expect.stringMatching(mentioning(server.address, '--tls-ca', 'what')),
  })
  await server.kill()
  const unreachable = zab(['cli', server.address, 'ls', '/'])
  expect(unreachable).toMatchObject({
    status: 4,
    stderr: expect.stringMatching(mentioning('CONNECTIONLOSS', server.address)),
  })
  expect(unreachable.stderr).not.toContain('--tls-ca')
})

it('ls -R lists readable nodes, reports unreadable ones on stderr and exits with 1', { tags: 'full' }, async () => {
  const server = await startStandalone('zab', temporaryDirectory())
  const owner = await connect(server.address, { credentials: [{ scheme: 'digest', auth: 'bob:secret' }] })
  for (const path of ['/a', '/a/below', '/b', '/b/hidden', '/c', '/c/below']) await owner.create(path)
  await owner.setAcl('/b', [{ permissions: permission.ALL, id: { scheme: 'auth', id: '' } }])
  await owner.close()
  const refusal = expect.stringMatching(/^Insufficient permission : \/b; .*\n$/)
  const seen = '/\n/a\n/b\n/c\n/zookeeper\n/a/below\n/c/below\n/zookeeper/config\n/zookeeper/quota\n'
  expect(zab(['cli', server.address, 'ls', '-R', '/'])).toMatchObject({ status: 1, stdout: seen, stderr: refusal })
  const json = zab(['cli', '--json', server.address, 'ls', '-R', '/'])
  expect(json).toMatchObject({ status: 1, stdout: expect.stringContaining('"refused":["/b"]'), stderr: '' })
  // If the starting node is unreadable, stdout is empty.
  expect(zab(['cli', server.address, 'ls', '-R', '/b'])).toMatchObject({ status: 1, stdout: '', stderr: refusal })
  const allowed = zab(['cli', '--auth', 'digest:bob:secret', server.address, 'ls', '-R', '/b'])
  expect(allowed).toMatchObject({ status: 0, stdout: '/b\n/b/hidden\n', stderr: '' })
  await server.kill()
})

/** Connects a shell to a new server. `run` returns a line's exit code, and `printed` collects all output. */
const openShell = async () => {
  const server = await startStandalone('zab', temporaryDirectory())
  const printed: string[] = []
  const collect = (text: string): void => void printed.push(text)
  const shell = new Shell({ hosts: server.address, isJson: false, connection: {}, print: collect, note: collect })
  await shell.connect()
  onTestFinished(async () => {
    await shell.close()
    await server.kill()
  })
  return { printed, run: (line: string): Promise<number> => shell.runLine(line) }
}

it('ls -R -w watches the children of every listed node and the data of the first', async () => {
  const { printed, run } = await openShell()
  for (const line of ['create /a', 'create /a/b', 'ls -R /a', 'create /a/unwatched', 'ls -R -w /a']) await run(line)
  for (const line of ['set /a/b unwatched', 'create /a/b/c', 'create /a/d', 'set /a new']) await run(line)
  const events = (): readonly string[] => splitEvents(printed.join('\n')).events
  await untilTrue('three watch events', () => events().length >= 3)
  expect(events()).toEqual([
    expect.stringMatching(/type:NodeChildrenChanged path:\/a\/b$/),
    expect.stringMatching(/type:NodeChildrenChanged path:\/a$/),
    expect.stringMatching(/type:NodeDataChanged path:\/a$/),
  ])
})

it('redo --json prints the result of the repeated command as JSON', async () => {
  const { printed, run } = await openShell()
  for (const line of ['ls /', 'redo 0 --json', 'redo 0']) expect(await run(line)).toBe(0)
  expect(printed).toEqual(['[zookeeper]', '{"path":"/","children":["zookeeper"]}', '[zookeeper]'])
})

it.each(['redo 0', '--json redo 0', '"redo" 0'])('redo refuses to repeat itself: %s', async (line) => {
  const { run } = await openShell()
  expect(await run(line)).toBe(2)
})

/** Runs a program in a pseudo-terminal that is connected to the test's pipes. */
const TERMINAL = 'import pty, sys; sys.exit(pty.spawn(sys.argv[1:]) >> 8)'

it('supports line editing and shows events and connection state in a terminal', { tags: 'full' }, async () => {
  const directory = temporaryDirectory()
  const server = await startStandalone('zab', directory)
  const program = [process.execPath, zabProgram(), 'cli', server.address]
  const environment = { ...process.env, TERM: 'xterm', ZAB_HISTORY: join(directory, 'history') }
  const terminal = spawn('/usr/bin/python3', ['-c', TERMINAL, ...program], { env: environment })
  onTestFinished(() => void terminal.kill('SIGKILL'))
  const ended = once(terminal, 'close')
  let screen = ''
  terminal.stdout.on('data', (chunk: unknown) => (screen += String(chunk)))
  /** Types the keys and waits for the expected output. */
  const type = async (keys: string, awaited: string): Promise<void> => {
    screen = ''
    terminal.stdin.write(keys)
    await untilTrue(`typing ${JSON.stringify(keys)} displays ${awaited}`, () => screen.includes(awaited))
  }
  await type('', `[zk: ${server.address}(CONNECTED) 0] `)
  await type('create /color red\r', 'CONNECTED) 1] ')
  await type('get -w /co\t', 'get -w /color')
  await type('\r', 'CONNECTED) 2] ')
  expect(screen).toContain('red\r\n')
  await type('forgotten\u0003', '^C')
  const other = await connect(server.address)
  await other.set('/color', 'blue')
  await untilTrue('the event is shown', () => screen.includes('type:NodeDataChanged path:/color'))
  await other.close()
  await type('addauth digest bob:secret\r', 'CONNECTED) 3] ')
  await server.kill()
  await untilTrue('the prompt shows CONNECTING', () => screen.includes('(CONNECTING) 3] '))
  server.start()
  await untilTrue('the prompt shows CONNECTED again', () =>
    screen.slice(screen.indexOf('CONNECTING')).includes('(CONNECTED) 3] '),
  )
  terminal.stdin.write('\u0004')
  expect((await ended)[0]).toBe(0)
  expect(readFileSync(environment.ZAB_HISTORY, 'utf8')).toBe('create /color red\nget -w /color\n')
  await server.kill()
})

it('dumps and loads a subtree, and skips or overwrites existing nodes on request', { tags: 'full' }, async () => {
  const directory = temporaryDirectory()
  const server = await startStandalone('zab', directory)
  const file = join(directory, 'nodes.ndjson')
  const numbers = Array.from({ length: 3000 }, (_, index) => index)
  const lines = [
    '{"path":"/app","data":null}',
    '{"path":"/app/bytes","base64":"AP8="}',
    ...numbers.map((number) => `{"path":"/app/n${String(number).padStart(4, '0')}","data":"${number}"}`),
    '{"path":"/app/z","data":"","acl":["ip:127.0.0.1:cdrwa","world:anyone:r"]}',
    '{"path":"/app/z/under","data":"ä\\u0000"}',
    '',
  ]
  writeFileSync(file, lines.join('\n'))
  const created = lines.length - 1
  const load = (...args: readonly string[]): CommandResult =>
    zab(['cli', server.address, 'load', file, '--json', ...args])
  expect(JSON.parse(load().stdout)).toEqual({ created, skipped: 0, overwritten: 0 })
  const dumped = zab(['cli', server.address, 'dump', '--json'])
  const counted = readFileSync(file, 'utf8').replace(/}\n$/, `,"count":${created + 1}}\n`)
  expect(dumped.stdout).toBe(`{"path":"/","data":"","begin":true}\n${counted}`)
  expect(JSON.parse(dumped.stderr)).toEqual({ nodes: created + 1, ephemerals: 0, complete: true })

  expect(load()).toMatchObject({ status: 1, stderr: expect.stringContaining(`${ZKCLI_NODE_EXISTS}: /app`) })
  const client = await connect(server.address)
  await client.set('/app/n0001', 'other')
  await client.delete('/app/n0002')
  expect(JSON.parse(load('--skip-existing').stdout)).toEqual({ created: 1, skipped: created - 1, overwritten: 0 })
  expect((await client.get('/app/n0001')).data.toString()).toBe('other')
  await client.close()
  expect(JSON.parse(load('--overwrite').stdout)).toEqual({ created: 0, skipped: 0, overwritten: created })
  expect(zab(['cli', server.address, 'dump']).stdout).toBe(dumped.stdout)

  const wrong = zab(
    ['cli', server.address, 'load'],
    '{"path":"/new","data":""}\n{"path":5}\n{"path":"/newer","data":""}\n',
  )
  expect(wrong).toMatchObject({ status: 2, stderr: expect.stringMatching(mentioning(2, 'path', 'string', 5)) })
  await server.kill()
})
