/** Builds the commands that run `zab conform` against a server with a museum bug. */
import { join } from 'node:path'
import type { CatalogueId } from '../../../simulation/museum/catalogue.js'
import { ROOT } from '../../support/server-process.js'

const MAIN = join(ROOT, 'dist/tools/cli/main.js')

const HOOK = join(ROOT, 'test/interop/mutants/mutate.mjs')

/** Returns a command prefix that injects the bug into every server that the command starts. */
export const mutantEnvironment = (id: CatalogueId): readonly string[] => [
  'env',
  `ZAB_BUG=${id}`,
  `NODE_OPTIONS=--import=${HOOK}`,
]

/** Returns the command that starts the mutant. `{cfg}` is the placeholder for its zoo.cfg. */
export const mutantCommand = (id: CatalogueId): string =>
  [...mutantEnvironment(id), process.execPath, MAIN, 'server', '{cfg}'].join(' ')

/** Returns the Node.js arguments for `zab conform`. Only the server under test has the bug, not its simulated peers. */
export const peerTestArguments = (id: CatalogueId): readonly string[] => [
  MAIN,
  'conform',
  '--server',
  mutantCommand(id),
]
