/**
 * `zab replay` reruns a schedule from a replay token or a file, and prints its events.
 *
 * Exit codes: 0 held, 1 violated, 2 invalid schedule or unwritable HTML file, 4 inconclusive.
 */
import type { AddCommand } from '../command.js'
import { withExample } from '../command.js'
import { withNodeOptions } from '../fuzz/flags.js'
import type { ReplayFlags } from '../fuzz/replay.js'

/** Registers `zab replay`. */
export const addReplay: AddCommand = (program, finish) => {
  const command = program
    .command('replay')
    .description('Replay a schedule from a token or file')
    .argument('<token|file>', 'replay token from zab fuzz, or a corpus file')
    .option('--summary', 'print only the numbered events')
    .option('--mermaid', 'print only the sequence diagram, as Mermaid source')
    .option('--html <file>', 'save the run as a self-contained HTML page')
    .option('--json', 'print the result as JSON')
    .option('--root <directory>', 'project checkout, used to locate the failing code', '.')
    .action(async (token: string, flags: ReplayFlags) => {
      const { replay } = await import('../fuzz/replay.js')
      finish(await replay(token, flags))
    })
  withNodeOptions(command)
  withExample(command, 'zab replay corpus/0123456789abcdef.json --html run.html')
}
