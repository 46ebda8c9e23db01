/** Writes the generated files of proofs/source, so that `lake build` and an editor work there. Git ignores them. */
import { writeFileSync } from 'node:fs'
import path from 'node:path'
import { isLeft } from 'fp-ts/lib/Either.js'
import { generatedFilesOf, ROOTS } from '../../proofs/source/project.js'
import { loadCore, translate } from '../../proofs/source/translator/translate.js'
import { checkout } from '../../src/shell/node/project.js'
import { makeDirectorySync } from '../../src/shell/node/storage/make-directory.js'

const translation = translate(loadCore(checkout()), ROOTS)
if (isLeft(translation)) throw new Error(`${translation.left.place}: ${translation.left.reason}`)
for (const [name, text] of generatedFilesOf(checkout(), translation.right)) {
  const file = path.join(checkout(), 'proofs/source', name)
  makeDirectorySync(path.dirname(file))
  writeFileSync(file, text)
}
