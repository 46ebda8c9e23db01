/**
 * `zab check`: what evidence says of another implementation; a subcommand for each kind of evidence.
 *
 * Exit codes: 0 consistent, 1 violation, 2 wrong usage or a file that cannot be read, 4 inconclusive.
 */
import { addCheckData } from '../check/data.js'
import { addCheckHistory } from '../check/history.js'
import { addCheckTrace } from '../check/trace.js'
import { addCheckWire } from '../check/wire.js'
import type { AddCommand } from '../command.js'

const kinds: readonly AddCommand[] = [addCheckHistory, addCheckData, addCheckTrace, addCheckWire]

export const addCheck: AddCommand = (program, finish) => {
  const check = program.command('check').description('Check client histories, data directories, traces or captures')
  for (const add of kinds) add(check, finish)
}
