/** Connection handling, progress output and error reporting for `zab cli dump` and `zab cli load`. */
import type { Command } from 'commander'
import type { Client, ConnectOptions } from '../../../src/client/node/index.js'
import { failureOf } from './errors.js'
import { reportConnectError, open } from './open.js'
import { EXIT } from '../exit-code.js'
import { makeProgressLine } from '../progress-line.js'
import { stopOnSignal } from '../command.js'
import { reportError } from '../output.js'
import { DumpFailure } from '../../transfer/dump.js'
import { InputError } from '../../../src/host/small-file.js'
import { pluralize } from '../../../src/text/quantities.js'

/** The ensemble to connect to, and the settings of the session. */
export interface Target {
  readonly hosts: string
  readonly connection: Pick<ConnectOptions, 'credentials' | 'tls' | 'sessionTimeoutMs'>
}

/** Adds a subcommand to `zab cli`. `targetOf` returns the target that the arguments before the subcommand select. */
export type AddTransfer = (cli: Command, targetOf: () => Target, finish: (exitCode: number) => void) => void

export interface Transfer {
  readonly client: Client
  readonly signal: AbortSignal
  /** Updates the progress line. */
  readonly tick: () => void
}

/**
 * Connects, runs `work` and closes the session. Returns undefined on success. Otherwise prints the error and returns
 * the exit code. `count` returns the number of nodes transferred so far, for the progress line.
 */
export const transfer = async (
  command: 'dump' | 'load',
  { hosts, connection }: Target,
  count: () => number,
  work: (transfer: Transfer) => Promise<void>,
): Promise<number | undefined> => {
  const stop = stopOnSignal('once')
  const line = makeProgressLine(process.stderr)
  let client: Client
  try {
    client = await open(hosts, { ...connection, signal: stop.signal })
  } catch (error) {
    return reportConnectError(error)
  }
  try {
    await work({
      client,
      signal: stop.signal,
      tick: () =>
        line.tick(
          (elapsedMs) => `${pluralize(count(), 'node')}, ${Math.round(count() / (elapsedMs / 1000))} per second`,
        ),
    })
    return undefined
  } catch (error) {
    line.end()
    if (error instanceof DumpFailure) return reportError(error.message, EXIT.violated)
    if (error instanceof InputError) return reportError(error.message, EXIT.usage)
    const { text, exitCode } = failureOf(error, { command, path: '/' })
    return reportError(text, exitCode)
  } finally {
    line.end()
    await client.close()
  }
}
