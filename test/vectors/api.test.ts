/**
 * Tests that this implementation and Apache ZooKeeper pass the scenarios in spec/vectors/api, and that both checker scripts
 * detect mismatches.
 */
import { execFile } from 'node:child_process'
import { once } from 'node:events'
import { cpSync, readFileSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:net'
import { join } from 'node:path'
import * as t from 'io-ts'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { RELEASE } from '../support/apache.js'
import { startStandalone } from '../support/standalone.js'
import { mentioning } from '../support/messages.js'
import { freePort } from '../support/ports.js'
import { jsonOf } from '../support/json.js'
import { ROOT } from '../support/server-process.js'
import type { Kind, ServerProcess } from '../support/server-process.js'
import { record } from './generate/api/record.js'
import { NOT_IN_3_8 } from './generate/api/scenario.js'
import { scenarios } from './generate/api/scenarios.js'
import { sharedDirectory } from '../support/ensemble.js'

const FOLDER = join(ROOT, 'spec/vectors/api')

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

/** Runs the JavaScript and Python checkers concurrently against one server. */
const check = (port: number, folder = FOLDER, part = ''): Promise<readonly Verdict[]> =>
  Promise.all([
    run('node', [join(folder, 'check.mjs'), `127.0.0.1:${port}`, part]),
    run('python3', [join(folder, 'check.py'), `127.0.0.1:${port}`, part]),
  ])

const same = { status: 0, output: expect.stringMatching(/^\D*(\d+)\D+\1\D*$/) }

const directory = sharedDirectory()
const running: ServerProcess[] = []
const start = async (kind: Kind): Promise<number> => {
  const server = await startStandalone(kind, join(directory, kind), ['extendedTypesEnabled=true'])
  running.push(server)
  return server.clientPort
}
afterAll(async () => {
  await Promise.all(running.map((server) => server.stop()))
})

// --- injected faults

const frameCodec = t.type({ expect: t.unknown, hex: t.string })
const vectorsCodec = t.type({
  scenarios: t.readonlyArray(t.type({ name: t.string, frames: t.readonlyArray(frameCodec) })),
})
type Frame = t.TypeOf<typeof frameCodec>
type Fault = (frames: readonly Frame[]) => readonly Frame[]

const text = readFileSync(join(FOLDER, 'api.json'), 'utf8')

const replaceBytes =
  (pattern: RegExp, other: (found: string) => string): Fault =>
  (frames) =>
    frames.map((frame) => ({ ...frame, hex: frame.hex.replace(pattern, other) }))

/** Mutations that make a scenario's expectations wrong, by scenario name. */
const faults: Readonly<Record<string, Fault>> = {
  // Expect a different error code.
  'create: returns NODEEXISTS for an existing node': replaceBytes(/ffffff92$/, () => 'ffffff9b'),
  // Expect two equal zxids to differ.
  'create2: returns the name and the stat of the new node': replaceBytes(
    /G{32}/,
    () => 'G'.repeat(16) + 'H'.repeat(16),
  ),
  // Expect two different zxids to be equal.
  'setData: does not change the parent': replaceBytes(/G{16}I{16}|H{16}I{16}/, (found) => found.slice(0, 16).repeat(2)),
  // Swap the order of two zxids.
  'setData: updates the data, version, mzxid and mtime': replaceBytes(/[GH]/g, (one) => (one === 'G' ? 'H' : 'G')),
  // Omit a watch event.
  'watch: a getData watch fires once when the data changes': (frames) =>
    frames.filter(({ expect: description }) => !JSON.stringify(description ?? '').includes('NodeDataChanged')),
  // Expect the connection to stay open.
  'an unknown opcode returns UNIMPLEMENTED and closes the connection': replaceBytes(/^$/, () => '00000000'),
}

const faulty = (): string => {
  const folder = join(directory, 'faulty')
  cpSync(FOLDER, folder, { recursive: true })
  const vectors = jsonOf(vectorsCodec, text)
  const mutated = vectors.scenarios.flatMap(({ name, frames }) => {
    const fault = faults[name]
    return fault === undefined ? [] : [{ name, frames: fault(frames) }]
  })
  writeFileSync(join(folder, 'api.json'), JSON.stringify({ ...vectors, scenarios: mutated }))
  return folder
}

// These tests run concurrently because they mostly wait for I/O.
describe.concurrent('API scenarios', () => {
  let port = 0
  beforeAll(async () => {
    port = await start('zab')
  })

  it('Apache ZooKeeper passes all scenarios that apply to its release, and fails the others', async () => {
    const names = scenarios.map(({ name }) => name)
    const failing = RELEASE === '3.9' ? [] : names.filter((name) => name.endsWith(NOT_IN_3_8))
    for (const { status, output } of await check(await start('apache'))) {
      expect(names.filter((name) => output.includes(`${name}: frame `))).toEqual(failing)
      expect(output.trimEnd().split('\n').at(-1)).toMatch(mentioning(names.length - failing.length, names.length))
      expect(status).toBe(failing.length === 0 ? 0 : 1)
    }
  })

  it('the scenarios pass against this implementation and match a fresh recording', async () => {
    expect(await check(port)).toEqual([same, same])
    expect(await record(port)).toBe(text)
  })

  it('the scenarios fail when their expectations are mutated', async () => {
    for (const { status, output } of await check(port, faulty())) {
      expect(status).toBe(1)
      expect(output.trimEnd().split('\n').at(-1)).toMatch(mentioning(0, Object.keys(faults).length))
      for (const name of Object.keys(faults)) expect(output).toContain(`${name}: frame `)
    }
  })

  it('the scenarios fail against a server that never responds', async () => {
    const silent = createServer().listen(0, '127.0.0.1')
    await once(silent, 'listening')
    const address = silent.address()
    const silentPort = typeof address === 'object' ? (address?.port ?? 0) : 0
    // When a response times out, the checkers print the word `nothing` in place of its bytes.
    const silence = { status: 1, output: expect.stringMatching(/nothing\n\D*0\D+1\D*$/) }
    expect(await check(silentPort, FOLDER, 'ping:')).toEqual([silence, silence])
    silent.close()
  })

  it('the checkers exit with code 2 if the server is unreachable', async () => {
    const unused = await freePort()
    const unreachable = { status: 2, output: expect.stringContaining(`:${unused}`) }
    expect(await check(unused)).toEqual([unreachable, unreachable])
  })
})
