/** Implements `zab server`. */
import { stat } from 'node:fs/promises'
import { showError, showWarning } from '../../src/service/configuration/error.js'
import { readStartConfiguration } from '../../src/shell/configuration/read.js'
import { JAVA_VARIABLES } from '../../src/configuration/java-options.js'
import { exitCode } from '../../src/configuration/limits.js'
import { nodeHost } from '../../src/shell/node/host.js'
import { codeOf } from '../../src/shell/runtime/problem.js'
import { runServer } from '../../src/shell/node/run.js'
import { plainLines } from '../../src/wire/plain-text.js'

/** Runs a server from a zoo.cfg until SIGINT, SIGTERM or a fatal error. Resolves to the exit code. */
export const serve = async (file: string): Promise<number> => {
  const read = await readStartConfiguration(nodeHost, file, process.env)
  if (read._tag === 'Left') {
    for (const error of read.left) report('error', showError(error))
    if (await isWrongPath(file)) return exitCode.misconfigured
    // An error in zoo.cfg or a variable is permanent. Other errors may be temporary, such as an unmounted volume, a
    // missing secret or a wrong clock.
    const canRecover = read.left.some(
      (error) => error.kind === 'Unreadable' || ![file, ...JAVA_VARIABLES].includes(error.file),
    )
    return canRecover ? exitCode.unavailable : exitCode.misconfigured
  }
  for (const warning of read.right.warnings) report('warning', showWarning(warning))
  for (const note of read.right.notes) report('note', showWarning(note))
  return runServer(read.right.configuration)
}

const report = (kind: string, text: string): void => {
  process.stderr.write(plainLines(`${kind}: ${text}\n`))
}

/**
 * Returns true if the path is missing or a directory. Other failures, such as a denied permission, may be temporary.
 */
const isWrongPath = (file: string): Promise<boolean> =>
  stat(file).then(
    (found) => found.isDirectory(),
    (error: unknown) => ['ENOENT', 'ENOTDIR'].includes(codeOf(error)),
  )
