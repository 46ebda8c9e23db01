#!/usr/bin/env node
/** The entry point of `zab`. It parses the arguments and runs one command of command-groups.ts. */
import { Command, CommanderError } from 'commander'
import { refuseRepeatedOptions } from './command.js'
import { commandGroups } from './command-groups.js'
import { EXIT } from './exit-code.js'
import { zabCommand } from './invocation.js'
import { checkNpmOptions } from './npm-options.js'
import { refuseSharedFiles } from './shared-files.js'
import { guardStandardStreams } from './standard-streams.js'
import { reportError, reportUsageError } from './output.js'
import { problemOf } from '../../src/host/runtime/problem.js'
import { InputError } from '../../src/host/small-file.js'

const FIRST_STEPS = [
  ['start', 'Start three local servers'],
  ['init --hosts a,b,c', 'Configure three hosts with TLS'],
  ['status 127.0.0.1:2181', 'Check a server'],
  ['cli 127.0.0.1:2181 ls /', 'List znodes'],
  ['fuzz --budget 60s', 'Search for bugs'],
  ['explain', 'Learn the protocol'],
  ['prove', 'Check the proof with Lean'],
] as const

/** The commands can be long, and wrapped lines would not run. So the descriptions are shell comments. */
const helpFooter = (): string => {
  const width = FIRST_STEPS.reduce((longest, [command]) => Math.max(longest, command.length), 0)
  const steps = FIRST_STEPS.map(([command, what]) => `  ${zabCommand()} ${command.padEnd(width)}  # ${what}`)
  return `
Exit codes:
  0 success, 1 violation or failure, 2 usage, 3 budget exhausted, 4 unknown

First steps:
${steps.join('\n')}`
}

guardStandardStreams()

// npm only warns about `engines`, and a server would otherwise fail when it first needs a newer feature.
if (Number.parseInt(process.versions.node, 10) < 26)
  process.exit(reportUsageError(`Node ${process.versions.node} is not supported. Install 26 or later`))

const program = new Command('zab')
  .description('ZooKeeper Atomic Broadcast: a compatible server and verification tools')
  .version('0.3.0')
  .addHelpText('after', helpFooter)
  .showHelpAfterError('Add --help for usage.')

// Configure the program before adding commands, because a new command copies the program's settings.
program.exitOverride().configureHelp({
  subcommandTerm: (command) => command.name(),
  // Omit the implicit `help` command, which only repeats --help.
  visibleCommands: (command) => [...command.commands],
})

const finish = (exitCode: number): void => {
  process.exit(exitCode)
}

const [commandName = ''] = process.argv.slice(2)

/** Loading only the requested command halves a server's startup time. Help and typo suggestions need all commands. */
const isNamed = Object.values(commandGroups).some((loaders) => Object.hasOwn(loaders, commandName))
for (const [heading, loaders] of Object.entries(commandGroups)) {
  program.commandsGroup(`${heading}:`)
  for (const [name, load] of Object.entries(loaders))
    if (!isNamed || name === commandName) (await load())(program, finish)
}

refuseRepeatedOptions(program)
refuseSharedFiles(program)

program.hook('preSubcommand', (_program, command) => {
  const options = [command, ...command.commands].flatMap((each) => each.options)
  const problem = checkNpmOptions(command.name(), options, process.env)
  if (problem !== undefined) command.error(`error: ${problem}`)
})

/** Returns whether this is an error of the file system. A ZooKeeperError has a path too, but no system call. */
const hasPath = (error: unknown): boolean => error instanceof Error && 'path' in error && 'syscall' in error

/** Reports an error that the command has not handled, and returns the exit code. */
const reportUnhandled = (error: unknown): number => {
  // Commander has already printed its message. Help and version exit with 0, and usage errors with 2.
  if (error instanceof CommanderError) return error.exitCode === 0 ? EXIT.held : EXIT.usage
  // The cause may be temporary, and systemd never restarts a server after exit code 2.
  if (commandName === 'server') return reportError(problemOf(error), EXIT.violated)
  if (error instanceof InputError) return reportUsageError(error.message)
  const call = error instanceof Error && 'syscall' in error ? error.syscall : undefined
  // An unusable directory must not look like a violation.
  if (call === 'mkdtemp') return reportUsageError(`${problemOf(error)}. Set TMPDIR to a writable directory`)
  if (call === 'uv_cwd') return reportUsageError('the working directory does not exist. Change to another directory')
  if (hasPath(error))
    return reportUsageError(`${problemOf(error)}. Check the path and its permissions, or choose another path`)
  // `makeDirectorySync` adds its own remedy.
  const isPathError = error instanceof Error && hasPath(error.cause)
  return reportError(problemOf(error), isPathError ? EXIT.usage : EXIT.violated)
}

try {
  await program.parseAsync()
} catch (error) {
  finish(reportUnhandled(error))
}
