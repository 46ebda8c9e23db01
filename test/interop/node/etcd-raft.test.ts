/** Runs the commands of the example in docs/node.md, with the correct adapter and with mistakes of an integrator. */
import { execSync } from 'node:child_process'
import { cpSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, it } from 'vitest'
import { temporaryDirectory } from '../../support/ensemble.js'
import { ROOT } from '../../support/server-process.js'
import { startInstallation, zabProgram } from '../../support/zab-process.js'

const ADAPTER = 'docs/examples/etcd-raft'
const source = readFileSync(join(ROOT, ADAPTER, 'server.go'), 'utf8')
const page = readFileSync(join(ROOT, 'docs/node.md'), 'utf8')
const [, buildCommand = '', fuzzArguments = ''] = /^(GO111MODULE=.*)\nzab (.*)$/m.exec(page) ?? []
const [, removedLine = '', addedLine = ''] = /^```diff\n-(.*)\n\+(.*)$/m.exec(page) ?? []

/** Builds a copy of the adapter with the given server.go, and fuzzes it. */
const fuzz = (server: string, ...more: readonly string[]) => {
  const cwd = temporaryDirectory()
  cpSync(join(ROOT, ADAPTER), join(cwd, ADAPTER), { recursive: true })
  writeFileSync(join(cwd, ADAPTER, 'server.go'), server)
  execSync(buildCommand, { cwd })
  return startInstallation([process.execPath, zabProgram()], [...fuzzArguments.split(' '), ...more], cwd).waitForExit()
}

describe("the adapter for etcd's Raft", { tags: 'full' }, () => {
  it('passes', async () => {
    const { code, output } = await fuzz(source)
    expect(code, output).toBe(0)
    expect(output).not.toMatch(/^not checked/m)
  })

  it.each([
    [
      'sends messages before the entries are durable',
      's.pending = &ready',
      's.send(ready.Messages); ready.Messages = nil; $&',
    ],
    ['stores its term and vote only with new entries', removedLine, addedLine],
    ['applies entries before they are committed', 'ready.CommittedEntries', 'ready.Entries'],
  ])('fails if it %s', async (_, correct, wrong) => {
    expect(source.split(correct)).toHaveLength(2)
    const { code, output } = await fuzz(source.replace(correct, wrong), '--shrink', '1ms')
    expect(code, output).toBe(1)
    expect(output).toMatch(/^violated: (?:AGREEMENT|DURABILITY|UNIQUE-LEADER|UNIQUE-PRIMARY|PRIMARY-INTEGRITY)$/m)
  })
})
