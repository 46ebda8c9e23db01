/** A diagnosis describes a data directory and predicts the outcome of a restart without modifying any file. */
import { createHash } from 'node:crypto'
import { readdirSync, readFileSync, rmSync, truncateSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { nodeFileSystem } from '../../../src/storage/node/file-system.js'
import { renderDiagnosis } from '../../../tools/cli/check/render-diagnosis.js'
import { addCheckData } from '../../../tools/cli/check/data.js'
import type { Diagnosis } from '../../../oracle/runners/directories/diagnosis.js'
import { rangeAtRisk, diagnose } from '../../../oracle/runners/directories/diagnosis.js'
import { locate } from '../../../src/operator/node/location.js'
import { nodeHost } from '../../../src/shell/node/host.js'
import { diskOf } from '../../../src/storage/inspection/disk.js'
import * as Zxids from '../../../src/core/zxid.js'
import { runCommand } from '../../support/run-command.js'
import { entries, open } from '../../storage/support/harness.js'
import { temporaryDirectory } from '../../support/ensemble.js'
import { mentioning } from '../../support/messages.js'
import { value } from '../../support/decoded.js'

/** Creates a directory with ten transactions, of which seven are known to be committed. */
const directory = async (): Promise<string> => {
  const dataDir = temporaryDirectory()
  const { storage, persist, append } = await open(nodeFileSystem, { dataDir, dataLogDir: dataDir })
  await persist({ kind: 'AcceptedEpoch', epoch: 1 })
  await persist({ kind: 'CurrentEpoch', epoch: 1 })
  await append(entries(1, 1, 10))
  storage.noteCommitted(Zxids.zxid(1, 7))
  await storage.close()
  return dataDir
}

const diagnosisOf = async (dataDir: string): Promise<Diagnosis> =>
  diagnose(diskOf(nodeHost), value(locate(dataDir)), () => undefined)

const digest = (dataDir: string): string => {
  const hash = createHash('sha256')
  for (const name of readdirSync(join(dataDir, 'version-2')).sort())
    hash.update(name).update(readFileSync(join(dataDir, 'version-2', name)))
  return hash.digest('hex')
}

const LOG = 'version-2/log.100000001'

it('reports the epochs, history and possibly uncommitted zxids of an intact directory', async () => {
  const dataDir = await directory()
  const diagnosis = await diagnosisOf(dataDir)
  expect(diagnosis).toMatchObject({
    acceptedEpoch: 1,
    currentEpoch: 1,
    problems: [],
    start: { kind: 'Starts', changes: [] },
  })
  expect(rangeAtRisk(diagnosis)?.map(Zxids.show)).toEqual(['1:7', '1:10'])
  expect(renderDiagnosis(diagnosis).split('\n')).toContainEqual(expect.stringMatching(mentioning(1, '1:1', '1:10')))
})

it('check data --explain reports each directory, and exits with 1 if any is damaged', async () => {
  const [intact, damaged] = [await directory(), await directory()]
  writeFileSync(join(damaged, 'version-2/currentEpoch'), 'invalid')
  const one = await runCommand(addCheckData, ['data', '--explain', '--json', intact])
  expect([one.status, JSON.parse(one.stdout)]).toMatchObject([
    0,
    [{ directory: intact, acceptedEpoch: 1, end: '1:10' }],
  ])
  const both = await runCommand(addCheckData, ['data', '--explain', intact, damaged])
  expect(both.status).toBe(1)
  for (const name of [intact, damaged]) expect(both.stdout).toContain(name)
})

it.each(['.', 'missing'])('check data --explain labels the unused dataDir %j of a zoo.cfg as empty', async (name) => {
  const parent = temporaryDirectory()
  const zooCfg = join(parent, 'zoo.cfg')
  const lines = [1, 2, 3].map((id) => `server.${id}=host${id}:2888:3888;2181`)
  const settings = ['serverId=1', 'initLimit=5', 'syncLimit=2', 'db.autocreate=false', `dataDir=${join(parent, name)}`]
  writeFileSync(zooCfg, [...settings, 'plaintextBeyondLoopback=yes', ...lines].join('\n'))
  const { status, stdout } = await runCommand(addCheckData, ['data', '--explain', '--json', zooCfg])
  expect([status, JSON.parse(stdout)]).toMatchObject([0, [{ isUnused: true, start: { label: 'empty' } }]])
  expect(readdirSync(parent)).toEqual(['zoo.cfg'])
})

it.each([
  ['192.0.2.1', '', 'Refuses'],
  ['192.0.2.1', 'plaintextBeyondLoopback=no', 'Refuses'],
  ['192.0.2.1', 'plaintextBeyondLoopback=yes', 'Starts'],
  ['127.0.0.1', '', 'Starts'],
])('check data --explain predicts that a member on %s with "%s" %s', async (host, line, kind) => {
  const zooCfg = join(temporaryDirectory(), 'zoo.cfg')
  const settings = ['serverId=1', 'initLimit=5', 'syncLimit=2', `dataDir=${await directory()}`, line]
  writeFileSync(zooCfg, [...settings, `server.1=${host}:2888:3888`, 'standaloneEnabled=false'].join('\n'))
  const { status, stdout } = await runCommand(addCheckData, ['data', '--explain', '--json', zooCfg])
  const refusal = { kind, reason: expect.stringContaining(host), afterwards: { kind: 'Starts' } }
  const [code, start] = kind === 'Starts' ? [0, { kind }] : [1, refusal]
  expect([status, JSON.parse(stdout)]).toMatchObject([code, [{ end: '1:10', start }]])
})

it('does not call a directory unused from which a server has served, even without its epoch file', async () => {
  const dataDir = await directory()
  const before = await diagnosisOf(dataDir)
  rmSync(join(before.location.dataDirectory, 'currentEpoch'))
  expect([before.isUnused, (await diagnosisOf(dataDir)).isUnused]).toEqual([false, false])
})

it('predicts the truncation of a torn record without modifying the log', async () => {
  const dataDir = await directory()
  const { offset = 0 } = (await diagnosisOf(dataDir)).logs[0]?.end ?? {}
  truncateSync(join(dataDir, LOG), offset - 5)
  const before = digest(dataDir)
  const diagnosis = await diagnosisOf(dataDir)
  expect(diagnosis.start).toMatchObject({ kind: 'Starts', changes: [{ kind: 'Cut' }] })
  expect(Zxids.show(diagnosis.end)).toBe('1:9')
  expect(digest(dataDir)).toBe(before)
})

it('explains why a corrupt log would prevent a restart', async () => {
  const dataDir = await directory()
  const bytes = readFileSync(join(dataDir, LOG))
  bytes.fill(0x78, 200, 240)
  writeFileSync(join(dataDir, LOG), bytes)
  const diagnosis = await diagnosisOf(dataDir)
  const end = diagnosis.logs[0]?.end ?? expect.fail('no log was found')
  expect(end.kind).toBe('Damaged')
  expect(diagnosis.start).toMatchObject({
    kind: 'StartsIncomplete',
    warnings: expect.arrayContaining([expect.stringMatching(mentioning(LOG, end.offset))]),
  })
  expect(diagnosis.problems).toContainEqual(expect.stringMatching(mentioning(LOG, end.offset, 'RECV-11')))
})
