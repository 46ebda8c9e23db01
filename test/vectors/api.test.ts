/** The stories of vectors/api: our server and Apache's tell them, to checks in both languages, and these see what is wrong. */
import { execFile } from 'node:child_process'
import { once } from 'node:events'
import { cpSync, readFileSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:net'
import { join } from 'node:path'
import * as t from 'io-ts'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { startAlone } from '../support/alone.js'
import { mentioning } from '../support/messages.js'
import { freePort } from '../support/ports.js'
import { jsonOf } from '../support/json.js'
import { ROOT } from '../support/server-process.js'
import type { Kind, ServerProcess } from '../support/server-process.js'
import { record } from './generate/api/record.js'
import { sharedDirectory } from '../support/ensemble.js'

const FOLDER = join(ROOT, 'vectors/api')

interface Verdict {
  readonly status: number | string | null | undefined
  readonly output: string
}

const run = (program: string, args: readonly string[]): Promise<Verdict> =>
  new Promise((resolve) =>
    execFile(program, args, { timeout: 50_000 }, (error, stdout, stderr) =>
      resolve({ status: error === null ? 0 : error.code, output: stdout + stderr }),
    ),
  )

/** What both checks say; they run on the same server at the same time. */
const check = (port: number, folder = FOLDER, part = ''): Promise<readonly Verdict[]> =>
  Promise.all([
    run('node', [join(folder, 'check.mjs'), `127.0.0.1:${port}`, part]),
    run('python3', [join(folder, 'check.py'), `127.0.0.1:${port}`, part]),
  ])

const same = { status: 0, output: expect.stringMatching(/^\D*(\d+)\D+\1\D*$/) }

const directory = sharedDirectory()
const running: ServerProcess[] = []
const start = async (kind: Kind): Promise<number> => {
  const server = await startAlone(kind, join(directory, kind))
  running.push(server)
  return server.clientPort
}
afterAll(async () => {
  await Promise.all(running.map((server) => server.stop()))
})

// --- planted faults

const frameCodec = t.type({ expect: t.unknown, hex: t.string })
const vectorsCodec = t.type({
  stories: t.readonlyArray(t.type({ name: t.string, frames: t.readonlyArray(frameCodec) })),
})
type Frame = t.TypeOf<typeof frameCodec>
type Fault = (frames: readonly Frame[]) => readonly Frame[]

const text = readFileSync(join(FOLDER, 'api.json'), 'utf8')

const otherBytes =
  (pattern: RegExp, other: (found: string) => string): Fault =>
  (frames) =>
    frames.map((frame) => ({ ...frame, hex: frame.hex.replace(pattern, other) }))

/** What a story wrongly expects; the key is the name of the story. */
const faults: Readonly<Record<string, Fault>> = {
  // Another error.
  'create: twice is NODEEXISTS': otherBytes(/ffffff92$/, () => 'ffffff9b'),
  // Two zxids that are one.
  'create2: the reply has the stat, too': otherBytes(/G{32}/, () => 'G'.repeat(16) + 'H'.repeat(16)),
  // One zxid that is two.
  'setData: the parent does not change': otherBytes(/G{16}I{16}|H{16}I{16}/, (found) => found.slice(0, 16).repeat(2)),
  // The older zxid is the newer one.
  'setData: version, mzxid and mtime change, and nothing else': otherBytes(/[GH]/g, (one) => (one === 'G' ? 'H' : 'G')),
  // An event is missing.
  'watch: getData waits for other data, once': (frames) =>
    frames.filter(({ expect: words }) => !JSON.stringify(words ?? '').includes('NodeDataChanged')),
  // The connection goes on.
  'an opcode that there is not is UNIMPLEMENTED, and ends the connection': otherBytes(/^$/, () => '00000000'),
}

const faulty = (): string => {
  const folder = join(directory, 'faulty')
  cpSync(FOLDER, folder, { recursive: true })
  const vectors = jsonOf(vectorsCodec, text)
  const stories = vectors.stories.flatMap(({ name, frames }) => {
    const fault = faults[name]
    return fault === undefined ? [] : [{ name, frames: fault(frames) }]
  })
  writeFileSync(join(folder, 'api.json'), JSON.stringify({ ...vectors, stories }))
  return folder
}

// All at the same time: most of it is waiting.
describe.concurrent('the stories', () => {
  let port = 0
  beforeAll(async () => {
    port = await start('zab')
  })

  it('are told by Apache’s server', async () => {
    expect(await check(await start('apache'))).toEqual([same, same])
  })

  it('are told by our server, and written down as it tells them', async () => {
    expect(await check(port)).toEqual([same, same])
    expect(await record(port)).toBe(text)
  })

  it('are not told by it when something else is expected', async () => {
    for (const { status, output } of await check(port, faulty())) {
      expect(status).toBe(1)
      expect(output.trimEnd().split('\n').at(-1)).toMatch(mentioning(0, Object.keys(faults).length))
      for (const name of Object.keys(faults)) expect(output).toContain(`${name}: frame `)
    }
  })

  it('are not told by a server that says nothing', async () => {
    const silent = createServer().listen(0, '127.0.0.1')
    await once(silent, 'listening')
    const address = silent.address()
    const silentPort = typeof address === 'object' ? (address?.port ?? 0) : 0
    // `nothing` stands in for the bytes of a response that timed out.
    const silence = { status: 1, output: expect.stringMatching(/nothing\n\D*0\D+1\D*$/) }
    expect(await check(silentPort, FOLDER, 'ping')).toEqual([silence, silence])
    silent.close()
  })

  it('cannot be told where no server is', async () => {
    const unused = await freePort()
    const unreachable = { status: 2, output: expect.stringContaining(`:${unused}`) }
    expect(await check(unused)).toEqual([unreachable, unreachable])
  })
})
