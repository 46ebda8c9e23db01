/** Checks the proof against edited sources. */
import { attribute } from '../../../proofs/source/attribution.js'
import { buildIn } from '../../../proofs/source/lake.js'
import { filesOf, THEOREMS } from '../../../proofs/source/project.js'
import type { Problem } from '../../../proofs/source/verdict.js'
import { verdictOf } from '../../../proofs/source/verdict.js'
import { ROOT } from '../../support/server-process.js'
import { cachedBuildOf } from './cache.js'
import { translationOf } from './edits.js'

/** Builds the modules on top of the edited files, and returns their problems. Lake reuses what the edits do not affect. */
export const problemsAfter = async (
  edited: ReadonlyMap<string, string>,
  targets: readonly string[],
): Promise<readonly Problem[]> => {
  const definitions = translationOf(edited)
  const files = filesOf(ROOT, definitions)
  const build = await buildIn(cachedBuildOf(files), files, { jobs: 2, targets })
  return verdictOf([...THEOREMS.keys()], build, (error) => attribute(files, definitions, error)).problems
}
