/**
 * `zab cli [hosts] [command…]`: ZooKeeper's shell, with nothing but Node. docs/client.md shows it.
 *
 * Exit codes: 0 done, 1 refused, 2 wrong usage, 4 no server has answered, or nobody knows whether it was done.
 */
import type { AddCommand } from '../command.js'
import { integerBetween, withExample } from '../command.js'
import type { Conversation } from '../client/interactive.js'
import type { AccessFlags } from '../client/credentials.js'
import { accessOf, withAccess } from '../client/credentials.js'

interface CliFlags extends AccessFlags {
  readonly json?: true
  readonly timeout?: number
}

const DEFAULT_HOSTS = '127.0.0.1:2181'

export const addCli: AddCommand = (program, finish) => {
  // Flags behind the address belong to the command of the shell.
  program.enablePositionalOptions()
  const command = program
    .command('cli')
    .description('Read and write znodes with a zkCli-compatible shell')
    .argument(
      '[hosts]',
      `where clients connect, with a path behind it to begin there; ${DEFAULT_HOSTS} unless told otherwise`,
    )
    .argument('[command...]', 'one command, and its words; none: they are asked for')
    .option('--json', 'one JSON object for each answer')
    .option('--timeout <ms>', 'of the session', integerBetween(1000, 3_600_000))
    .passThroughOptions()
    .action(async (hosts: string | undefined, words: readonly string[], flags: CliFlags) => {
      finish(await run(hosts, words, flags))
    })
  withExample(withAccess(command), 'zab cli 127.0.0.1:2181 ls -R /')
}

const run = async (first: string | undefined, rest: readonly string[], flags: CliFlags): Promise<number> => {
  const { commandNames } = await import('../client/shell.js')
  // `zab cli ls /`: nobody calls a server so.
  const isCommand = first !== undefined && commandNames.includes(first)
  const words = isCommand ? [first, ...rest] : rest
  const conversation: Conversation = {
    hosts: isCommand ? DEFAULT_HOSTS : (first ?? DEFAULT_HOSTS),
    isJson: flags.json === true,
    connection: {
      ...accessOf(flags),
      ...(flags.timeout !== undefined && { sessionTimeoutMs: flags.timeout }),
    },
  }
  const { converse, runOnce, runScript } = await import('../client/interactive.js')
  if (words.length === 0 && process.stdin.isTTY) return converse(conversation)
  const stop = new AbortController()
  for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const) process.once(signal, () => stop.abort())
  return words.length === 0 ? runScript(conversation, stop.signal) : runOnce(conversation, words, stop.signal)
}
