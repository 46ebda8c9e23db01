// Tests the output and exit codes of `zab museum`.
import { describe, expect, it } from 'vitest'
import { EXIT } from '../../../../tools/cli/exit-code.js'
import type { Flags } from '../../../../tools/cli/museum/museum.js'
import { museum } from '../../../../tools/cli/museum/museum.js'
import { readClauseTitles } from '../../../../tools/cli/clauses/clause-files.js'
import { catalogue, catalogueIds } from '../../../../simulation/museum/catalogue.js'
import { counterexamples } from '../../../../simulation/museum/counterexamples.js'
import { explorationTargets } from '../../../../simulation/museum/exploration-targets.js'
import { showBounds } from '../../../../simulation/exploration/bounds.js'
import { renderFuzzingReport } from '../../../../simulation/museum/report.js'
import { firstLine, lastLine, unwrap } from '../../../support/messages.js'
import { captureOutput } from '../../../support/run-command.js'

const flags = { seed: 1, root: '.' }

const run = (id: string | undefined, more: Partial<Flags> = {}) =>
  captureOutput(() => museum(id, { ...flags, ...more }))

/** Returns the output of a run that must succeed. */
const outputOf = async (id: string | undefined, more?: Partial<Flags>): Promise<string> => {
  const { status, stdout } = await run(id, more)
  expect(status).toBe(EXIT.held)
  return stdout
}

const titles = readClauseTitles()

const fuzzingReport = (id: keyof typeof catalogue): string =>
  renderFuzzingReport(catalogue[id], counterexamples[id], (clause) => titles.get(clause), false)

describe('zab museum', () => {
  it('lists every bug', async () => {
    const out = await outputOf(undefined)
    for (const id of catalogueIds) expect(out).toContain(id)
    expect(JSON.parse(await outputOf(undefined, { json: true })).bugs).toEqual(
      catalogueIds.map((id): unknown => expect.objectContaining({ id, title: catalogue[id].title })),
    )
  })

  it('prints the report on one bug as JSON', async () => {
    expect(JSON.parse(await outputOf('ZK-1291', { json: true }))).toMatchObject({ id: 'ZK-1291', isReproduced: true })
  })

  it('prints the exploration counterexample by default', { tags: 'gate' }, async () => {
    const out = await outputOf('zk-4643')
    expect(firstLine(out)).toContain('ZK-4643')
    const target = explorationTargets['ZK-4643']
    if (target.kind !== 'Detectable') expect.fail(target.kind)
    for (const part of [catalogue['ZK-4643'].title, titles.get('SYNC-2'), showBounds(target.bounds)])
      expect(unwrap(out)).toContain(part)
    expect(lastLine(out)).toContain('npm run -s zab -- museum ZK-4643 --by fuzzing')
  })

  it('accepts an issue tracker id and prints the background of the bug', async () => {
    const out = await outputOf('ZOOKEEPER-4643', { by: 'fuzzing' })
    expect(out).toMatch(/^ZK-4643\b[^]*SYNC-2/)
    expect(unwrap(out)).toContain(catalogue['ZK-4643'].background)
  })

  it('prints the fuzzing counterexample with --by fuzzing', async () => {
    const out = await outputOf('ZK-4643', { by: 'fuzzing' })
    expect(out).toContain(fuzzingReport('ZK-4643'))
    expect(out).toMatch(/npm run -s zab -- museum ZK-4643\n$/)
  })

  it.each(['exploration', 'fuzzing'] as const)(
    'with --by %s, prints Mermaid source only if --mermaid is given',
    async (by) => {
      const out = await outputOf('ZK-1291', { by })
      expect(out).toContain('ZK-1291')
      expect(out).not.toMatch(/mermaid|sequenceDiagram/)
      expect(await outputOf('ZK-1291', { by, mermaid: true })).toContain('sequenceDiagram')
    },
  )

  it('explains why exploration cannot detect a bug', async () => {
    const out = await outputOf('ZK-1367')
    expect(out).toContain(fuzzingReport('ZK-1367'))
    const target = explorationTargets['ZK-1367']
    if (target.kind !== 'Undetectable') expect.fail(target.kind)
    expect(unwrap(out)).toContain(target.reason)
  })

  it('lists the known bugs when the id is unknown', async () => {
    const { status, stderr } = await run('ZK-1')
    expect(status).toBe(EXIT.usage)
    expect(stderr).toMatch(/ZK-1\b.*ZK-335/)
  })

  it('rejects --record outside a checkout', async () => {
    await expect(museum('ZK-4643', { ...flags, record: true, root: '/nowhere' })).rejects.toThrow(/\/nowhere\/.*--root/)
  })
})
