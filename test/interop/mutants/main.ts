/**
 * Checks that `zab conform` detects bugs injected into live servers:
 * `npx tsx test/interop/mutants/main.ts [--budget 120s] [--seed 2] [ZK-1282 …]`
 * By default, it runs the bugs that refuted.ts lists as detectable in a live server. This takes minutes, because the
 * bugs depend on timing.
 * Exits with 0 if each bug is reported with an expected clause, 1 otherwise, and 2 on a usage error.
 */
import { spawnSync } from 'node:child_process'
import { parseArgs } from 'node:util'
import type { Bug } from '../../../simulation/museum/bug.js'
import type { CatalogueId } from '../../../simulation/museum/catalogue.js'
import { catalogue } from '../../../simulation/museum/catalogue.js'
import { build, ROOT } from '../../support/server-process.js'
import { refutedBy } from '../../oracle/protocol/refuted.js'
import { peerTestArguments } from './server.js'

const isId = (name: string): name is CatalogueId => name in catalogue

/** Runs `zab conform` on a mutant and returns the violated clauses. */
const clausesBy = (id: CatalogueId, budget: string, seed: string): readonly string[] => {
  const { status, stdout } = spawnSync(
    process.execPath,
    [...peerTestArguments(id), '--budget', budget, '--seed', seed, '--json'],
    {
      cwd: ROOT,
      encoding: 'utf8',
    },
  )
  return status === 1 ? [...new Set(stdout.match(/\b[A-Z]+-\d+\b/g))] : []
}

const main = (): number => {
  const { values, positionals } = parseArgs({
    allowPositionals: true,
    options: { budget: { type: 'string', default: '120s' }, seed: { type: 'string', default: '2' } },
  })
  const unknown = positionals.find((name) => !isId(name))
  if (unknown !== undefined) {
    process.stderr.write(`error: unknown bug ${unknown}. List the bugs with: npm run zab -- museum\n`)
    return 2
  }
  build()
  const ids = positionals.length === 0 ? refutedBy('live').map(([id]) => id) : positionals.filter(isId)
  let missed = 0
  for (const id of ids) {
    const { breaks }: Bug = catalogue[id]
    const named = clausesBy(id, values.budget, values.seed).filter((clause) => breaks.some((each) => each === clause))
    if (named.length === 0) missed += 1
    process.stdout.write(`${id}: ${named.length === 0 ? 'not refuted' : `refuted, ${named.join(', ')}`}\n`)
  }
  return missed === 0 ? 0 : 1
}

process.exit(main())
