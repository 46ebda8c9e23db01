/**
 * `zab check` checks the recorded behaviour of an implementation. It has one subcommand per kind of input, and
 * infers an omitted subcommand from the input.
 *
 * Exit codes: 0 consistent, 1 violation, 2 usage error or unreadable file, 4 inconclusive.
 */
import { addCheckData } from '../check/data.js'
import { addCheckHistory } from '../check/history.js'
import { withKind } from '../check/kind.js'
import { addCheckTrace } from '../check/trace.js'
import type { AddCommand } from '../command.js'

const kinds: readonly AddCommand[] = [addCheckHistory, addCheckData, addCheckTrace]

export const addCheck: AddCommand = (program, finish) => {
  // This passes all arguments of `check` to its `parseOptions`.
  program.enablePositionalOptions()
  const check = program.command('check').description('Check client histories, data directories or traces')
  for (const add of kinds) add(check, finish)
  const parseOptions = check.parseOptions.bind(check)
  check.parseOptions = (args) =>
    parseOptions(check.commands.some((kind) => kind.name() === args[0]) ? args : [...withKind(args)])
}
