/** Checks the theorems about the source. This module loads TypeScript's compiler, which only a checkout has. */
import { isLeft } from 'fp-ts/lib/Either.js'
import { attribute } from './attribution.js'
import type { BuildOptions } from './lake.js'
import { buildWithLake } from './lake.js'
import { filesOf, ROOTS, THEOREMS } from './project.js'
import { loadCore, translate } from './translator/translate.js'
import type { Verdict } from './verdict.js'
import { verdictOf } from './verdict.js'

/** Translates the checkout's source, and builds the proofs. */
export const checkSource = async (checkout: string, options: BuildOptions): Promise<Verdict> => {
  const translation = translate(loadCore(checkout), ROOTS)
  if (isLeft(translation)) return { theorems: [], problems: [{ kind: 'Untranslatable', ...translation.left }] }
  const files = filesOf(checkout, translation.right)
  const build = await buildWithLake(files, options)
  return verdictOf([...THEOREMS.keys()], build, (error) => attribute(files, translation.right, error))
}
