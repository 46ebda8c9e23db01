// A test program with only the `fuzz` command.
import { Command, CommanderError } from 'commander'
import { addFuzz } from '../../../../tools/cli/commands/fuzz.js'
import { EXIT } from '../../../../tools/cli/exit-code.js'

/** Runs a command line and returns its exit code. */
export const zab = async (args: readonly string[]): Promise<number> => {
  let status = -1
  const program = new Command('zab').exitOverride()
  const finish = (exitCode: number): void => {
    status = exitCode
  }
  addFuzz(program, finish)
  // A worker thread cannot load the sources. workers.test.ts runs the built program.
  program.commands[0]?.setOptionValueWithSource('jobs', 1, 'default')
  try {
    await program.parseAsync(args, { from: 'user' })
  } catch (error) {
    if (!(error instanceof CommanderError)) throw error
    status = error.exitCode === 0 ? EXIT.held : EXIT.usage
  }
  return status
}
