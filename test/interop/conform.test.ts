/** `zab conform`: our own server holds among faults; one that commits without a quorum is refuted; moves can be made again. */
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

const SERVER = `${process.execPath} ${join(ROOT, 'dist/cli/main.js')} server {cfg}`

const conform = (directory: string, server: string, ...more: readonly string[]) =>
  startZab(['conform', '--server', server, '--directory', directory, ...more]).ended()

it('our own server holds, and again with the same moves', async () => {
  const directory = temporaryDirectory()
  const { code, output } = await conform(directory, SERVER, '--budget', '4s', '--seed', '2')
  expect(code, output).toBe(0)
  const moves = join(directory, 'moves.json')
  expect(await conform(temporaryDirectory(), SERVER, '--replay', moves)).toMatchObject({
    code: 0,
    output: expect.stringMatching(mentioning('server 3')),
  })
})

it.each<CatalogueId>(['commit-without-quorum'])('a server with %s is refuted while it runs', async (id) => {
  const [, ...words] = conformArguments(id)
  const { code, output } = await startZab([...words, '--scene', 'one-missing']).ended()
  const { breaks }: Bug = catalogue[id]
  expect({ code, clauses: breaks.filter((clause) => output.includes(clause)) }).toEqual({ code: 1, clauses: breaks })
})
