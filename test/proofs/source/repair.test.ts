/** Tests the example under "Repair a proof" in CONTRIBUTING.md. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { isLeft } from 'fp-ts/lib/Either.js'
import { beforeAll, expect, it } from 'vitest'
import { buildWithLake } from '../../../proofs/source/lake.js'
import { filesOf, ROOTS } from '../../../proofs/source/project.js'
import { loadCore, translate } from '../../../proofs/source/translator/translate.js'
import { addLeanToPath } from '../../groups/lean.js'
import { ROOT } from '../../support/server-process.js'
import { applied } from './edits.js'

beforeAll(addLeanToPath)

const PAGE = readFileSync(join(ROOT, 'CONTRIBUTING.md'), 'utf8')
const PROOFS = 'proofs/source'

/** Returns the lines of a hunk that start with the sign, without that sign. */
const linesWith = (sign: string, hunk: string): string =>
  hunk
    .split('\n')
    .flatMap((line) => (line.startsWith(sign) ? [line.slice(1)] : []))
    .join('\n')

/** Returns the files after the page's diff for a file in the folder. */
const afterDiff = (folder: string): ReadonlyMap<string, string> => {
  const [, file = '', body = ''] = new RegExp(`^--- ${folder}/(\\S+)\\n([^]*?)^\`\`\``, 'm').exec(PAGE) ?? []
  const edits = body.split('@@\n').map((hunk) => ({ file, from: linesWith('-', hunk), to: linesWith('+', hunk) }))
  return applied(edits, folder)
}

it('has diffs that apply to the current source', () => {
  expect([afterDiff('src/core').size, afterDiff(PROOFS).size]).toEqual([1, 1])
})

it('leaves the goal that the page shows, and is proved after the repair', { tags: 'full' }, async () => {
  const translation = translate(loadCore(ROOT, afterDiff('src/core')), ROOTS)
  if (isLeft(translation)) throw new Error(translation.left.reason)
  const files = filesOf(ROOT, translation.right)
  const broken = await buildWithLake(files, { jobs: 2, targets: ['Ensemble.Handlers.Learner.Discovery'] })
  expect(PAGE.match(/^⊢ .*/gm)).toHaveLength(1)
  expect(broken.output.match(/^⊢ .*/gm)).toEqual(PAGE.match(/^⊢ .*/gm))
  expect(broken.output).toContain('Core.Discovery.onLearnerPromiseStored')

  const repairs = [...afterDiff(PROOFS)].map(([path, text]) => [path.slice(PROOFS.length + 1), text] as const)
  const repaired = await buildWithLake(new Map([...files, ...repairs]), { jobs: 2, targets: ['Audit'] })
  expect(repaired.isSuccess, repaired.output).toBe(true)
})
