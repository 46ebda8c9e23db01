/** Refuses a command line on which a command would overwrite one of its own inputs or outputs. */
import { existsSync, realpathSync, statSync } from 'node:fs'
import path from 'node:path'
import type { Command } from 'commander'
import { STANDARD_OUTPUT } from './file-options.js'

/** The options whose file a command writes. Two other options may name one file, as for a key and its certificate. */
const OUTPUTS: readonly string[] = ['--html', '--junit', '--out', '--write-expect']

/** Matches the placeholder of each option and argument that may name a file. */
const FILE_PLACEHOLDER = /file|schedule|source|directory|zoo\.cfg/

/** A path, and the option or the argument that names it. */
interface Use {
  readonly by: string
  readonly file: string
}

/** Makes the command and its subcommands refuse an output file that another option or an argument also names. */
export const refuseSharedFiles = (command: Command): Command => {
  // The parser of an option may replace its path with the file's contents.
  const byOptions: Use[] = []
  for (const option of command.options.filter(({ flags }) => FILE_PLACEHOLDER.test(flags)))
    command.on(`option:${option.name()}`, (file: string) => byOptions.push({ by: `--${option.name()}`, file }))
  command.hook('preAction', (_, action) => {
    const problem = action === command ? findConflict([...byOptions, ...usesOfArguments(command)]) : undefined
    if (problem !== undefined) command.error(`error: ${problem}`)
  })
  for (const subcommand of command.commands) refuseSharedFiles(subcommand)
  return command
}

const usesOfArguments = ({ registeredArguments, args }: Command): readonly Use[] =>
  registeredArguments.flatMap((argument, index) =>
    FILE_PLACEHOLDER.test(argument.name())
      ? args.slice(index, argument.variadic ? undefined : index + 1).map((file) => ({ by: 'an argument', file }))
      : [],
  )

const findConflict = (uses: readonly Use[]): string | undefined => {
  for (const output of uses.filter(({ by }) => OUTPUTS.includes(by))) {
    const identity = identityOf(output.file)
    const other = uses.find(({ by, file }) => by !== output.by && identityOf(file) === identity)
    if (identity !== undefined && other !== undefined)
      return `${output.by} ${output.file}: ${other.by} names the same file, which would be overwritten. Choose another path for ${output.by}`
  }
  return undefined
}

/** Returns one value for all paths of a file, including its links. A stream or a device has none, so it can be shared. */
const identityOf = (file: string): string | undefined => {
  if (file === STANDARD_OUTPUT) return undefined
  if (existsSync(file)) {
    const found = statSync(file, { bigint: true })
    return found.isFile() ? `${found.dev}:${found.ino}` : undefined
  }
  const directory = path.dirname(file)
  return existsSync(directory) ? path.join(realpathSync.native(directory), path.basename(file)) : undefined
}
