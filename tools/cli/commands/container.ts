/** `zab container` runs one server, configured by the environment variables of the official ZooKeeper image. */
import { isLeft } from 'fp-ts/lib/Either.js'
import { showError } from '../../../src/service/configuration/error.js'
import { writeImageFiles } from '../../../src/shell/configuration/image-files.js'
import { exitCode } from '../../../src/shell/runtime/limits.js'
import { plainLines } from '../../../src/wire/plain-text.js'
import type { AddCommand } from '../command.js'
import { withExample } from '../command.js'
import { loadAndServe, withExitCodes } from './server.js'

/** Registers `zab container`. */
export const addContainer: AddCommand = (program, finish) => {
  const command = program
    .command('container')
    .summary('Run one server configured by ZOO_* environment variables')
    .description('Run one server configured by ZOO_* environment variables. Writes zoo.cfg and myid unless they exist.')
    .action(async () => finish(await configureAndServe()))
  withExample(withExitCodes(command), 'ZOO_DATA_DIR=/data ZOO_MY_ID=1 zab container')
}

/** Writes the configuration files from the environment, then runs the server. Returns the exit code. */
const configureAndServe = async (): Promise<number> => {
  const zooCfg = await writeImageFiles(process.env)
  if (isLeft(zooCfg)) {
    for (const error of zooCfg.left) process.stderr.write(plainLines(`error: ${showError(error)}\n`))
    // An inaccessible file may be a temporary problem, but an invalid setting is permanent.
    return zooCfg.left.every(({ kind }) => kind === 'Unreadable') ? exitCode.unavailable : exitCode.misconfigured
  }
  return loadAndServe(zooCfg.right)
}
