#!/usr/bin/env node
/** The `zab` command. Each command is a file in commands/, loaded when it is needed. */
import { Command, CommanderError } from 'commander'
import { inColumns } from '../../model/reports/columns.js'
import type { AddCommand } from './command.js'
import { ZAB } from './command.js'
import { EXIT } from './exit-code.js'
import { checkNpmOptions } from './npm-options.js'
import { problemOf } from '../../src/shell/runtime/problem.js'

type Loaders = Readonly<Record<string, () => Promise<AddCommand>>>

/** Commands by help heading, in display order. */
const groups: Readonly<Record<string, Loaders>> = {
  Run: {
    start: async () => (await import('./commands/start.js')).addStart,
    init: async () => (await import('./commands/init.js')).addInit,
    server: async () => (await import('./commands/server.js')).addServer,
    backup: async () => (await import('./commands/backup.js')).addBackup,
    restore: async () => (await import('./commands/restore.js')).addRestore,
  },
  Inspect: {
    status: async () => (await import('./commands/status.js')).addStatus,
    cli: async () => (await import('./commands/cli.js')).addCli,
  },
  Verify: {
    fuzz: async () => (await import('./commands/fuzz.js')).addFuzz,
    prove: async () => (await import('./commands/prove.js')).addProve,
    explore: async () => (await import('./commands/explore.js')).addExplore,
    check: async () => (await import('./commands/check.js')).addCheck,
    conform: async () => (await import('./commands/conform.js')).addConform,
  },
  Learn: {
    explain: async () => (await import('./commands/explain.js')).addExplain,
    museum: async () => (await import('./commands/museum.js')).addMuseum,
  },
}

/** Removed commands and their replacements. */
const REPLACEMENTS: ReadonlyMap<string, string> = new Map([
  ['simulate', 'fuzz --cases <number>'],
  ['doctor', 'check data --explain <directory>'],
])

const FIRST_STEPS = [
  ['start', 'Start three local servers'],
  ['init --hosts a,b,c', 'Configure three hosts with TLS'],
  ['status 127.0.0.1:2181', 'Check a server'],
  ['cli 127.0.0.1:2181 ls /', 'List znodes'],
  ['fuzz --budget 60s', 'Search for bugs'],
  ['explain', 'Learn the protocol'],
  ['prove', 'Run the safety proof'],
] as const

const HELP = `
Exit codes:
  0 success, 1 violation or failure, 2 usage, 3 budget exhausted, 4 unknown

First steps:
${inColumns(FIRST_STEPS.map(([command, what]) => [`${ZAB} ${command}`, what])).join('\n')}`

const program = new Command('zab')
  .description('ZooKeeper Atomic Broadcast: a compatible server and verification tools')
  .version('0.1.0')
  .addHelpText('after', HELP)
  .showHelpAfterError('Add --help for usage.')

// Configure the program before adding commands, because a new command copies the program's settings.
program.exitOverride().configureHelp({ subcommandTerm: (command) => command.name() })

const finish = (exitCode: number): void => {
  process.exit(exitCode)
}

const [commandName = ''] = process.argv.slice(2)
const replacement = REPLACEMENTS.get(commandName)
if (replacement !== undefined) {
  process.stderr.write(`error: the command "${commandName}" was removed. Use: ${ZAB} ${replacement}\n`)
  process.exit(EXIT.usage)
}

/** Loading only the requested command halves a server's startup time. Help and typo suggestions need all commands. */
const isNamed = Object.values(groups).some((loaders) => Object.hasOwn(loaders, commandName))
for (const [heading, loaders] of Object.entries(groups)) {
  program.commandsGroup(`${heading}:`)
  for (const [name, load] of Object.entries(loaders))
    if (!isNamed || name === commandName) (await load())(program, finish)
}
program.helpCommand('help [command]', 'Show the options of a command')

program.hook('preSubcommand', (_program, command) => {
  const options = [command, ...command.commands].flatMap((each) => each.options)
  const problem = checkNpmOptions(command.name(), options, process.env)
  if (problem !== undefined) command.error(`error: ${problem}`)
})

try {
  await program.parseAsync()
} catch (error) {
  // Commander has already printed its message. Help and version exit with 0, and usage errors with 2.
  if (error instanceof CommanderError) process.exit(error.exitCode === 0 ? EXIT.held : EXIT.usage)
  process.stderr.write(`error: ${problemOf(error)}\n`)
  process.exit(EXIT.violated)
}
