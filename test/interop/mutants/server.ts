/** Builds the commands that run `zab conform` against a server with a museum bug. */
import { join } from 'node:path'
import type { CatalogueId } from '../../../proofs/museum/catalogue.js'
import { ROOT } from '../../support/server-process.js'

const MAIN = join(ROOT, 'dist/tools/cli/main.js')

/** Returns the command that starts the mutant. `{cfg}` is the placeholder for its zoo.cfg. */
export const mutantCommand = (id: CatalogueId): string =>
  `env ZAB_BUG=${id} ${process.execPath} --import ${join(ROOT, 'test/interop/mutants/mutate.mjs')} ${MAIN} server {cfg}`

/** Returns the Node.js arguments for `zab conform`. Only the server under test has the bug, not its simulated peers. */
export const conformArguments = (id: CatalogueId): readonly string[] => [MAIN, 'conform', '--server', mutantCommand(id)]
