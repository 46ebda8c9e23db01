/**
 * An unhandled `error` event from a socket, child process or stream would crash the server. The table below lists every
 * file that creates such an emitter, together with its listeners.
 */
import { readdirSync, readFileSync } from 'node:fs'
import path from 'node:path'
import { fileURLToPath } from 'node:url'
import { expect, it } from 'vitest'

const root = fileURLToPath(new URL('../..', import.meta.url))

/** The source code of the server and of `zab start`. */
const SOURCE_PATHS = [
  ...['host', 'storage', 'transport', 'shell', 'client/shell', 'client/node'].map((folder) => `src/${folder}`),
  'src/operator',
  'src/launcher',
  'tools/local',
  'tools/cli/start',
  'tools/cli/commands/start.ts',
  'tools/cli/main.ts',
  'tools/cli/standard-streams.ts',
  'tools/cli/serve.ts',
  'tools/cli/environment-scripts.ts',
]

/** Matches calls that create or pass on an emitter of `error` events. */
const EMITTER_CALLS =
  /(?:\bnet\.|(?<![.\w]))(?:createServer|createConnection|connect|dialSocket|dial|spawn|fork|exec|execFile|createWriteStream|createReadStream|watch|pipeline)\(|\.pipe\(|new (?:Socket|Server|Worker)\(|process\.std(?:in|out|err)\.(?:resume|write)|makeScreen\(process|accepted: \(socket|accept = \(socket|transport\.dial\(|(?:plaintext|network)\.dial\(/g

interface Entry {
  readonly makers: number
  /** Patterns that the file must match to show that each emitter has a listener. */
  readonly listens: readonly RegExp[]
}

const TABLE: Readonly<Record<string, Entry>> = {
  'src/transport/listener.ts': {
    makers: 2,
    listens: [/accepted\(socket\.on\('error'/],
  },
  'src/transport/connection.ts': { makers: 2, listens: [/socket\.on\('error'/, /= new Connection\(socket/] },
  // `execFile` adds its own listener and passes the error to its callback.
  'src/shell/node/service-manager.ts': { makers: 1, listens: [/execFile\([^)]*\}, \(error\) =>/] },
  // `for await` and `yield*` reject on an error of their stream.
  'src/host/node/lines.ts': { makers: 1, listens: [/yield\* [^\n]*createReadStream\(/] },
  'src/host/node/small-file.ts': { makers: 1, listens: [/for await \(const chunk of createReadStream\(/] },
  // `text` rejects on an error of its stream.
  'src/shell/node/health-socket.ts': {
    makers: 2,
    listens: [/socket\.on\('error'/, /\)\s+\.on\('error'/, /await text\(connect\(/],
  },
  // The callers of `listen` and `dial` add the listeners of the sockets.
  'src/host/host.ts': { makers: 1, listens: [/readonly dial: Dial/] },
  'src/transport/node/network.ts': { makers: 2, listens: [/await once\(server\.listen/, /server\.on\('error'/] },
  'src/transport/node/tls/secure-dial.ts': { makers: 1, listens: [/Transport\['dial'\]/] },
  'src/transport/node/tls/secure-transport.ts': {
    makers: 1,
    listens: [/server\.on\('tlsClientError'/, /accepted\.on\('error'/],
  },
  'src/shell/node/http/http-port.ts': {
    makers: 2,
    listens: [
      /accept = \(socket: Socket\): void => \{\s+socket\.on\('error'/,
      /request\.on\('error'[^]*response\.on\('error'/,
    ],
  },
  // These calls are the ports' own methods, which create a Connection.
  'src/transport/election-port.ts': { makers: 1, listens: [/Connection\.dial\(/] },
  'src/transport/quorum-port.ts': { makers: 1, listens: [/Connection\.dial\(/] },
  'src/client/shell/session.ts': {
    makers: 2,
    listens: [/network\.dial\(address,[\s\S]{0,600}socket\.on\('error'/],
  },
  'src/shell/node/lifecycle.ts': { makers: 1, listens: [/process\.stdin\.once\('error'/, /surviveBrokenStreams\(\)/] },
  'src/storage/node/lock-directory.ts': {
    makers: 3,
    listens: [
      /text\(\s*net\.connect\(/,
      /server\.on\('error'/,
      /net\.connect\(socketPath\)\.on\('error'/,
      /pauseOnConnect[\s\S]{0,40}socket\.on\('error'/,
    ],
  },
  'src/storage/node/compressors.ts': { makers: 1, listens: [/pipeline\(.*, \(\) => undefined\)/] },
  'src/launcher/node/launched-server.ts': {
    makers: 3,
    listens: [/child\.on\('error'/, /child\.stdin\?\.on\('error'/, /log\.on\('error'/],
  },
  'src/launcher/node/ports.ts': { makers: 2, listens: [/server\.once\('error'/, /socket\.on\('error'/] },
  'src/operator/restore/old-servers.ts': { makers: 1, listens: [/\.on\('error'/] },
  // The HTTP request receives the errors of its socket.
  'src/operator/node/admin-snapshot.ts': { makers: 1, listens: [/outgoing\.on\('response', resolve\)\.on\('error'/] },
  // These two use the standard streams, which the entry point guards for all commands.
  'tools/cli/serve.ts': { makers: 1, listens: [] },
  'tools/cli/commands/start.ts': { makers: 1, listens: [] },
  'tools/cli/main.ts': { makers: 0, listens: [/^guardStandardStreams\(\)/m] },
  'tools/cli/standard-streams.ts': { makers: 0, listens: [/stdout\.on\('error'/, /stderr\.on\('error'/] },
  'src/client/shell/four-letter.ts': { makers: 1, listens: [/\.on\('error'/] },
}

const NOTHING: Entry = { makers: 0, listens: [] }

const withoutComments = (text: string): string => text.replace(/\/\*[\s\S]*?\*\/|\/\/[^\n]*/g, '')

/** Returns the differences between a file and its table entry. */
const problemsOf = (text: string, { makers, listens }: Entry): readonly string[] => {
  const found = [...withoutComments(text).matchAll(EMITTER_CALLS)].map(([call]) => call)
  return [
    ...(found.length === makers ? [] : [`found ${found.length} emitters, expected ${makers}: ${found.join(' ')}`]),
    ...listens.filter((listener) => !listener.test(text)).map((listener) => `does not contain ${String(listener)}`),
  ]
}

const files = SOURCE_PATHS.flatMap((source) =>
  source.endsWith('.ts')
    ? [source]
    : readdirSync(path.join(root, source), { recursive: true, encoding: 'utf8' })
        .filter((name) => name.endsWith('.ts'))
        .map((name) => path.posix.join(source, name)),
)

it('every emitter of error events has the listener that this test lists for it', () => {
  const problems = files.flatMap((file) =>
    problemsOf(readFileSync(path.join(root, file), 'utf8'), TABLE[file] ?? NOTHING).map((what) => `${file}: ${what}`),
  )
  expect(problems).toEqual([])
  expect(Object.keys(TABLE).filter((file) => !files.includes(file))).toEqual([])
})

it.each([
  'const socket = connect({ host, port })',
  'net.createServer(accept).listen(port)',
  "spawn('sh', [])",
  'createWriteStream(file)',
  'process.stdout.write(line)',
  'new Worker(file)',
  'input.pipe(output)',
])('detects an unlisted emitter: %s', (line) => {
  expect(problemsOf(`/** connect( in a comment */\n${line}\n`, NOTHING)).toHaveLength(1)
})

it('detects a removed listener', () => {
  const file = 'src/transport/connection.ts'
  const text = readFileSync(path.join(root, file), 'utf8').replace("socket.on('error'", '')
  expect(problemsOf(text, TABLE[file] ?? NOTHING)).toHaveLength(1)
})
