/** Tests proofs/repair.md: its example, and the refactorings that need no repair. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { beforeAll, expect, it } from 'vitest'
import { buildWithLake } from '../../../proofs/source/lake.js'
import { addLeanToPath } from '../../groups/lean.js'
import { ROOT } from '../../support/server-process.js'
import type { Edit } from './edits.js'
import { applied, projectAfter, REFACTORINGS } from './edits.js'

beforeAll(addLeanToPath)

const PAGE = readFileSync(join(ROOT, 'proofs/repair.md'), 'utf8')
const PROOFS = 'proofs/source'

/** Returns the lines of a hunk that start with the sign, without that sign. */
const linesWith = (sign: string, hunk: string): string =>
  hunk
    .split('\n')
    .flatMap((line) => (line.startsWith(sign) ? [line.slice(1)] : []))
    .join('\n')

/** Returns the edits in the page's diff for a file in the folder. */
const diffIn = (folder: string): readonly Edit[] => {
  const [, file = '', body = ''] = new RegExp(`^--- ${folder}/(\\S+)\\n([^]*?)^\`\`\``, 'm').exec(PAGE) ?? []
  return body.split('@@\n').map((hunk) => ({ file, from: linesWith('-', hunk), to: linesWith('+', hunk) }))
}

const EXAMPLE = diffIn('src/core')
const REPAIR = diffIn(PROOFS)
/** These changes share one build, which takes several minutes. The example uses a name that a refactoring changes. */
const HARMLESS = [...EXAMPLE, ...Object.values(REFACTORINGS)]

it('has only edits that apply to the current source', () => {
  applied(HARMLESS)
  applied(REPAIR, PROOFS)
})

it('leaves the goal that the page shows', { tags: 'full' }, async () => {
  const targets = ['Ensemble.Handlers.Learner.Discovery']
  const broken = await buildWithLake(projectAfter(EXAMPLE), { jobs: 2, targets })
  expect(PAGE.match(/^⊢ .*/gm)).toHaveLength(1)
  expect(broken.output.match(/^⊢ .*/gm)).toEqual(PAGE.match(/^⊢ .*/gm))
  expect(broken.output).toContain('Core.Discovery.onLearnerPromiseStored')
})

/** Only these modules and their imports unfold the edited handlers. The others reason about their contract. */
const READERS_OF_HANDLERS = ['Ensemble.Handlers.Step', 'Ensemble.Tokens', 'Ensemble.Witness']

it('proves the handlers after the repair, and needs none for refactorings', { tags: 'full' }, async () => {
  const repairs = [...applied(REPAIR, PROOFS)].map(([path, text]) => [path.slice(PROOFS.length + 1), text] as const)
  const files = new Map([...projectAfter(HARMLESS), ...repairs])
  const repaired = await buildWithLake(files, { jobs: 2, targets: READERS_OF_HANDLERS })
  expect(repaired.isSuccess, repaired.output).toBe(true)
  expect(repaired.output).not.toContain('sorry')
})
