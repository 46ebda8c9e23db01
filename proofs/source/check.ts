/** Checks the theorems about the source. This module loads TypeScript's compiler, which only a checkout has. */
import { isLeft } from 'fp-ts/lib/Either.js'
import type { Verdict } from '../lean/verdict.js'
import { verdictOf } from '../lean/verdict.js'
import type { BuildOptions } from '../solvers/lake.js'
import { buildWithLake } from '../solvers/lake.js'
import { attribute } from './attribution.js'
import { filesOf, ROOTS, statements } from './project.js'
import { loadCore, translate } from './translator/translate.js'

/** Translates the checkout's src/core, and builds the proofs. Tests pass `edits`, which replace source files. */
export const checkSource = async (
  checkout: string,
  options: BuildOptions,
  edits?: ReadonlyMap<string, string>,
): Promise<Verdict> => {
  const translation = translate(loadCore(checkout, edits), ROOTS)
  if (isLeft(translation)) return { theorems: [], problems: [{ kind: 'Untranslatable', ...translation.left }] }
  const files = filesOf(checkout, translation.right)
  const { theorems, problems } = verdictOf(statements, files, await buildWithLake(files, options))
  return { theorems, problems: problems.map((problem) => attribute(files, translation.right, problem)) }
}
