/** Prepares the standard streams of a command. */
import { fstatSync, writeFileSync } from 'node:fs'
import { inspect } from 'node:util'
import { EXIT } from './exit-code.js'
import { codeOf, problemOf } from '../../src/host/runtime/problem.js'
import { reportError, reportUsageError } from './output.js'
import { escapeAllWrites } from './terminal.js'

/** Escapes all text that this process prints from now on, and handles its write errors. */
export const guardStandardStreams = (): void => {
  for (const stream of [process.stdout, process.stderr]) escapeAllWrites(stream)
  // Node would print an uncaught error directly, without escaping. A server and a simulated host handle such errors
  // themselves.
  process.on('uncaughtExceptionMonitor', (error) => {
    if (process.listenerCount('uncaughtException') === 0) process.exit(reportError(inspect(error), EXIT.violated))
  })
  handleWriteErrors()
}

/**
 * Handles the write errors of the standard streams for the whole process. If standard output fails, the command
 * continues and prints an error, and exit code 0 becomes 2. A closed pipe is no failure, because a reader such as `head`
 * has received all that it wants. Errors on standard error cannot be reported.
 */
const handleWriteErrors = (): void => {
  const { stdout, stderr } = process
  let hasFailed = false
  const onError = (error: unknown): void => {
    if (hasFailed || codeOf(error) === 'EPIPE') return
    hasFailed = true
    reportUsageError(`cannot write to standard output: ${problemOf(error)}. Redirect it to a writable file`)
  }
  stdout.on('error', onError)
  stderr.on('error', () => undefined)
  if (fstatSync(stdout.fd).isFile()) stdout._write = writeCompletely
  process.on('exit', (exitCode) => {
    // The process may exit before the stream emits its error.
    if (stdout.errored !== null) onError(stdout.errored)
    if (hasFailed && exitCode === EXIT.held) process.exitCode = EXIT.usage
  })
}

/** Replaces Node's write to a redirected standard output, which ignores a partial write when the disk fills up. */
const writeCompletely = (bytes: Uint8Array, _encoding: unknown, done: (error?: Error) => void): void => {
  try {
    writeFileSync(process.stdout.fd, bytes)
  } catch (error) {
    return done(error instanceof Error ? error : new Error(problemOf(error)))
  }
  done()
}
