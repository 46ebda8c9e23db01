/** `zab server <zoo.cfg>` runs one server in the foreground. */
import { setFlagsFromString } from 'node:v8'
import type { Command } from 'commander'
import { exitCode } from '../../../src/shell/runtime/limits.js'
import type { AddCommand } from '../command.js'
import { withExample } from '../command.js'

const MEANINGS: Readonly<Record<(typeof exitCode)[keyof typeof exitCode], string>> = {
  [exitCode.stopped]: 'stopped on request',
  [exitCode.fatal]: 'unsafe to continue, or an internal error',
  [exitCode.misconfigured]: 'invalid arguments, or a missing or invalid zoo.cfg',
  [exitCode.cannotListen]: 'a port or address is unavailable',
  [exitCode.storage]: 'the data cannot be read or written',
  [exitCode.unavailable]: 'another file, directory or certificate is missing or unusable',
}

/** Adds the exit codes of a server to the help of a command. */
export const withExitCodes = (command: Command): Command => {
  const lines = Object.entries(MEANINGS).map(([code, meaning]) => `  ${code.padEnd(4)}${meaning}`)
  return command.addHelpText('after', `\nExit codes:\n${lines.join('\n')}`)
}

/**
 * Loads and runs a server, and resolves to its exit code.
 *
 * Node 20 optimizes the write path only after about ten thousand sequential writes, so this lowers V8's threshold.
 * Later versions lack the flag. It is set after loading, because V8 rejects a code cache made with other flags.
 */
export const loadAndServe = async (file: string, trace?: string): Promise<number> => {
  const { serve } = await import('../serve.js')
  if (process.version.startsWith('v20.')) setFlagsFromString('--interrupt-budget=8192')
  return serve(file, trace)
}

/** Registers `zab server`. */
export const addServer: AddCommand = (program, finish) => {
  const command = program
    .command('server')
    .description('Run one server from a zoo.cfg file')
    .argument('<zoo.cfg>', 'ZooKeeper configuration file')
    .option('--trace <file>', 'record protocol events for zab check trace')
    .action(async (file: string, { trace }: { readonly trace?: string }) => {
      finish(await loadAndServe(file, trace))
    })
  withExample(withExitCodes(command), 'zab server data/server.1/zoo.cfg')
}
