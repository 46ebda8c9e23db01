/** Implements `zab server`. */
import { stat } from 'node:fs/promises'
import { dirname } from 'node:path'
import { type ConfigurationError, errorLines, warningLines } from '../../src/text/configuration-error.js'
import { readStartConfiguration } from '../../src/shell/read-configuration.js'
import { SETTING_VARIABLES } from '../../src/configuration/java-options.js'
import { exitCode } from '../../src/configuration/limits.js'
import { environmentScriptsIn } from './environment-scripts.js'
import { healthSocketOf } from '../../src/shell/node/health-socket.js'
import { nodeHost } from '../../src/shell/node/host.js'
import { codeOf } from '../../src/host/runtime/problem.js'
import { runServer } from '../../src/shell/node/lifecycle.js'
import { enterImage } from './enter-image.js'

/** Prepares the container, and then runs the server. Resolves to the exit code. */
export const serveInImage = async (file: string | undefined): Promise<number> => {
  const zooCfg = await enterImage(file, 'now')
  return zooCfg._tag === 'Right' ? serve(zooCfg.right, healthSocketOf(process.env)) : refuseImage(zooCfg.left)
}

/** Prepares the container for a later start. Resolves to the exit code. */
export const prepareImage = async (file: string | undefined): Promise<number> => {
  const zooCfg = await enterImage(file, 'later')
  return zooCfg._tag === 'Right' ? exitCode.stopped : refuseImage(zooCfg.left)
}

const refuseImage = (errors: readonly ConfigurationError[]): number => {
  report('error', errorLines(errors))
  // An inaccessible file may be a temporary problem, but an invalid setting is permanent.
  return errors.every(({ kind }) => kind === 'Unreadable') ? exitCode.unavailable : exitCode.misconfigured
}

/**
 * Runs the server outside a container. It ignores scripts such as java.env, which another user may have written.
 * Resolves to the exit code.
 */
export const serveOnHost = (file: string): Promise<number> => {
  for (const script of environmentScriptsIn(dirname(file)))
    report('warning', [`${script}: ignored, including any security settings; copy its system properties to ${file}`])
  return serve(file)
}

/** Runs a server from a zoo.cfg until SIGINT, SIGTERM or a fatal error. Resolves to the exit code. */
const serve = async (file: string, healthSocket?: string): Promise<number> => {
  const read = await readStartConfiguration(nodeHost, file, process.env)
  if (read._tag === 'Left') {
    report('error', errorLines(read.left))
    if (await isWrongPath(file)) return exitCode.misconfigured
    // An error in zoo.cfg or a variable is permanent. Other errors may be temporary, such as an unmounted volume, a
    // missing secret or a wrong clock.
    const canRecover = read.left.some(
      (error) => error.kind === 'Unreadable' || ![file, ...SETTING_VARIABLES].includes(error.file),
    )
    return canRecover ? exitCode.unavailable : exitCode.misconfigured
  }
  report('warning', warningLines(read.right.warnings))
  report('note', warningLines(read.right.notes))
  return runServer(read.right.configuration, healthSocket)
}

const report = (kind: string, lines: readonly string[]): void => {
  for (const line of lines) process.stderr.write(`${kind}: ${line}\n`)
}

/**
 * Returns true if the path is missing or a directory. Other failures, such as a denied permission, may be temporary.
 */
const isWrongPath = (file: string): Promise<boolean> =>
  stat(file).then(
    (found) => found.isDirectory(),
    (error: unknown) => ['ENOENT', 'ENOTDIR'].includes(codeOf(error)),
  )
