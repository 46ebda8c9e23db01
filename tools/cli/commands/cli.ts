/**
 * `zab cli [hosts] [command…]` is a zkCli.sh-compatible shell that needs no Java. Its subcommands `dump` and `load`
 * copy a subtree. See docs/client.md.
 *
 * Exit codes: 0 success, 1 request rejected, 2 usage error, 4 no response or unknown outcome.
 */
import type { Command } from 'commander'
import { isRight } from 'fp-ts/lib/Either.js'
import { LOCAL_SERVER, showConnectString } from '../../../src/client/connect-string.js'
import { showAddress } from '../../../src/addresses/host-port.js'
import type { AddCommand } from '../command.js'
import { stopOnSignal, withExample } from '../command.js'
import { durationOption } from '../duration.js'
import { reportUsageError } from '../output.js'
import type { ShellSettings } from '../client/interactive.js'
import type { AccessFlags, ClientFileFlags } from '../client/credentials.js'
import { accessOf, withAccess } from '../client/credentials.js'
import { addDump } from '../client/dump.js'
import { readJavaOptions } from '../client/java-options.js'
import { addLoad } from '../client/load.js'
import { resolveHosts } from '../client/open.js'
import type { Target } from '../client/transfer.js'

interface CliFlags extends AccessFlags, ClientFileFlags {
  readonly json?: true
  readonly fromEnv?: true
  /** In milliseconds. */
  readonly sessionTimeout?: number
}

const MIN_SESSION_TIMEOUT_MS = 1000

export const addCli: AddCommand = (program, finish) => {
  // Flags after the connect string belong to the shell command.
  program.enablePositionalOptions()
  const command = program
    .command('cli')
    .description('Read and write znodes with a zkCli-compatible shell')
    .usage('[options] [hosts] [command...]')
    .argument(
      '[hosts]',
      `connect string with an optional chroot path (default: from the client file, or ${showAddress(LOCAL_SERVER)})`,
    )
    .argument('[command...]', 'command to run (default: start an interactive shell)')
    .option('--json', 'print each result as a JSON object')
    .addOption(durationOption('--session-timeout', 'session timeout to request from the server'))
    .option('--from-env', "also read Java options from the image's java.env")
    .passThroughOptions()
  acceptZkCliFlags(command)
  let hosts: string | undefined
  const targetOf = (): Target => targetFor(hosts, command.opts<CliFlags>())
  for (const add of [addDump, addLoad]) add(command, targetOf, finish)
  command.action(async (first: string | undefined, words: readonly string[], flags: CliFlags) => {
    if ((flags.sessionTimeout ?? Infinity) < MIN_SESSION_TIMEOUT_MS)
      return finish(reportUsageError('--session-timeout is too short. Use at least 1s'))
    // Commander recognizes a subcommand only as the first argument, and not after the connect string.
    const subcommand = command.commands.find((each) => each.name() === words[0])
    if (subcommand === undefined || first === undefined || (await isShellCommand(first)))
      return finish(await runShell(first, words, flags))
    hosts = first
    await subcommand.parseAsync(words.slice(1), { from: 'user' })
  })
  withAccess(command, () => readJavaOptions(command.opts<CliFlags>().fromEnv === true))
  withExample(command, 'zab cli 127.0.0.1:2181 ls -R /')
}

/** Accepts the options of zkCli.sh. Commander cannot define a long option with a single dash. */
const acceptZkCliFlags = (command: Command): void => {
  const parseOptions = command.parseOptions.bind(command)
  command.parseOptions = (args) => {
    const parsed = parseOptions(args)
    if (parsed.operands.length > 0 || parsed.unknown.length === 0) return parsed
    const { options, hosts, rest } = fromZkCli(parsed.unknown)
    if (new Set(hosts).size > 1)
      command.error("error: option '-server' is given twice. Give it once, and separate the servers with commas")
    return parseOptions([...options, ...new Set(hosts), ...rest])
  }
}

/** Translates the leading options of zkCli.sh. `hosts` has the value of each `-server`. */
const fromZkCli = (args: readonly string[]): Readonly<Record<'options' | 'hosts' | 'rest', readonly string[]>> => {
  const [flag = '', value] = args
  // The shell always waits for its connection.
  if (flag === '-waitforconnection') return fromZkCli(args.slice(1))
  if (!['-server', '-client-configuration', '-timeout'].includes(flag) || value === undefined)
    return { options: [], hosts: [], rest: args }
  const later = fromZkCli(args.slice(2))
  if (flag === '-server') return { ...later, hosts: [value, ...later.hosts] }
  const option = flag === '-timeout' ? ['--session-timeout', `${value}ms`] : ['--client', value]
  return { ...later, options: [...option, ...later.options] }
}

/** Completes the connect string. An invalid one stays as it is, so that the attempt to connect reports it. */
const targetFor = (hosts: string | undefined, flags: CliFlags): Target => {
  const resolved = resolveHosts(hosts, flags.clientFile?.servers)
  return {
    hosts: isRight(resolved) ? showConnectString(resolved.right) : (hosts ?? ''),
    connection: connectionOf(flags),
  }
}

const connectionOf = (flags: CliFlags): Target['connection'] => ({
  ...accessOf(flags),
  ...(flags.sessionTimeout !== undefined && { sessionTimeoutMs: flags.sessionTimeout }),
})

const isShellCommand = async (word: string): Promise<boolean> =>
  (await import('../client/shell.js')).commandNames.includes(word)

/**
 * Runs the given command, or else an interactive shell or the script on standard input. Returns the exit code. `first`
 * is the connect string, unless it names a command.
 */
const runShell = async (first: string | undefined, rest: readonly string[], flags: CliFlags): Promise<number> => {
  // In `zab cli ls /`, treat `ls` as a command and not as a host name.
  const isCommand = first !== undefined && (await isShellCommand(first))
  const words = isCommand ? [first, ...rest] : rest
  if (words[0]?.startsWith('--') === true)
    return reportUsageError(`${words[0]} is not a command. Put options before the connect string`)
  // Node silently replaces the invalid bytes of an argument with U+FFFD.
  if (words.some((word) => word.includes('\ufffd')))
    return reportUsageError('an argument is not valid UTF-8. Use a UTF-8 locale, or pass the command on standard input')
  const settings: ShellSettings = {
    ...targetFor(isCommand ? undefined : first, flags),
    listedHosts: flags.clientFile?.servers,
    isJson: flags.json === true,
  }
  const { runInteractive, runOnce, runScript } = await import('../client/interactive.js')
  if (words.length === 0 && process.stdin.isTTY) return runInteractive(settings)
  const stop = stopOnSignal('once')
  return words.length === 0 ? runScript(settings, stop.signal) : runOnce(settings, words, stop.signal)
}
