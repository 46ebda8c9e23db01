/** Runs `zab conform` against the real server and against a mutant that commits without a quorum. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import type { Bug } from '../../proofs/museum/bug.js'
import type { CatalogueId } from '../../proofs/museum/catalogue.js'
import { catalogue } from '../../proofs/museum/catalogue.js'
import { temporaryDirectory } from '../support/ensemble.js'
import { mentioning } from '../support/messages.js'
import { ROOT } from '../support/server-process.js'
import { startZab } from '../support/zab-process.js'
import { conformArguments } from './mutants/server.js'

const SERVER = `${process.execPath} ${join(ROOT, 'dist/bundle/main.js')} server {cfg}`

const conform = (directory: string, server: string, ...more: readonly string[]) =>
  startZab(['conform', '--server', server, '--out-dir', directory, ...more]).waitForExit()

it('does not report a violation for the real server, and can replay the faults of that run', async () => {
  const directory = temporaryDirectory()
  const { code, output } = await conform(directory, SERVER, '--budget', '4s', '--seed', '2')
  expect(code, output).toBe(0)
  const moves = join(directory, 'moves.json')
  expect(await conform(temporaryDirectory(), SERVER, '--replay', moves)).toMatchObject({
    code: 0,
    output: expect.stringMatching(mentioning('server 3')),
  })
})

it('does not report a violation for the real server in generated scenarios', async () => {
  const { code, output } = await conform(temporaryDirectory(), SERVER, '--cases', '1', '--budget', '3m', '--json')
  expect(code, output).toBe(0)
})

it.each([
  [2, SERVER, ['--scenario', '3:write,lead']],
  [2, SERVER, ['--scenario', 'log-gap-3', '--generate']],
  [2, SERVER, ['--scenario', 'log-gap-3', '--replay', 'moves.json']],
  [2, SERVER, ['--out-dir', process.execPath]],
  [4, 'false {cfg}', ['--generate']],
  [4, SERVER, ['--scenario', '3:write', '3:sync']],
])('exits with %i for the server %s and the options %j', async (code, server, options) => {
  expect(await conform(temporaryDirectory(), server, ...options)).toMatchObject({ code })
})

it('is inconclusive if only some of the selected scenarios run', async () => {
  const startsOnce = `mkdir ${temporaryDirectory()}/started && exec ${SERVER}`
  const { code, output } = await conform(temporaryDirectory(), startsOnce, '--scenario', '3:sync', '5:sync')
  expect(code, output).toBe(4)
})

it('stops the server and is inconclusive if it is interrupted repeatedly', async () => {
  const file = join(temporaryDirectory(), 'pid')
  // The server interrupts its parent until that parent kills it.
  const server = `echo $$ > ${file}; while kill -INT $PPID; do :; done; exec sleep 60 # {cfg}`
  const { code, output } = await conform(temporaryDirectory(), server, '--generate', '--json')
  expect({ code, output }).toEqual({ code: 4, output: expect.stringContaining('"subject":"test run"') })
  expect(() => process.kill(Number(readFileSync(file, 'utf8')), 0)).toThrow()
})

it.each<CatalogueId>(['commit-without-quorum'])('detects the bug %s in a running server', async (id) => {
  const [, ...args] = conformArguments(id)
  const { code, output } = await startZab([...args, '--scenario', 'incomplete-quorum']).waitForExit()
  const { breaks }: Bug = catalogue[id]
  expect({ code, clauses: breaks.filter((clause) => output.includes(clause)) }).toEqual({ code: 1, clauses: breaks })
})
