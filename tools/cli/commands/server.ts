/**
 * `zab server <zoo.cfg>` runs one server in the foreground. With `--from-env`, the environment variables of the
 * official ZooKeeper image configure the server.
 */
import { type Command, Option } from 'commander'
import { exitCode } from '../../../src/configuration/limits.js'
import type { AddCommand } from '../command.js'
import { withExample } from '../command.js'
import { reportUsageError } from '../output.js'

interface Flags {
  readonly fromEnv?: true
  readonly prepareOnly?: true
}

const MEANINGS: Readonly<Record<(typeof exitCode)[keyof typeof exitCode], string>> = {
  [exitCode.stopped]: 'stopped on request',
  [exitCode.fatal]: 'unsafe to continue, or an internal error',
  [exitCode.misconfigured]: 'invalid arguments, or a missing or invalid zoo.cfg',
  [exitCode.cannotListen]: 'a port or address is unavailable',
  [exitCode.storage]: 'the data cannot be read or written',
  [exitCode.unavailable]: 'another file, directory or certificate is missing or unusable',
}

/** Adds the exit codes of a server to the help of a command. */
const withExitCodes = (command: Command): Command => {
  const lines = Object.entries(MEANINGS).map(([code, meaning]) => `  ${code.padEnd(4)}${meaning}`)
  return command.addHelpText('after', `\nExit codes:\n${lines.join('\n')}`)
}

export const addServer: AddCommand = (program, finish) => {
  const command = program
    .command('server')
    .description('Run one server from a zoo.cfg file')
    .argument('[zoo.cfg]', 'ZooKeeper configuration file')
    .option('--from-env', 'drop root, and create missing files from ZOO_* variables')
    .addOption(new Option('--prepare-only', 'create those files, but run no server').implies({ fromEnv: true }))
    .action(async (file: string | undefined, flags: Flags) => finish(await runServer(file, flags)))
  withExample(withExitCodes(command), 'zab server data/server.1/zoo.cfg')
}

/** Runs the server with the configuration that the arguments select. Returns the exit code. */
const runServer = async (file: string | undefined, { fromEnv, prepareOnly }: Flags): Promise<number> => {
  const { prepareImage, serveInImage, serveOnHost } = await import('../serve.js')
  if (prepareOnly) return prepareImage(file)
  if (fromEnv) return serveInImage(file)
  return file === undefined
    ? reportUsageError('no configuration given. Pass a zoo.cfg, or --from-env')
    : serveOnHost(file)
}
