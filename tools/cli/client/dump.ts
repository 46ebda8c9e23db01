/**
 * `zab cli [hosts] dump [path]` exports a subtree for `load`, with one line of JSON per node.
 *
 * Exit codes: 0 success, 1 a read or write failed, 2 usage error, 4 no response or connection lost.
 */
import { isRight } from 'fp-ts/lib/Either.js'
import { parseConnectString } from '../../../src/client/connect-string.js'
import { withExample } from '../command.js'
import { EXIT } from '../exit-code.js'
import { printText } from '../output.js'
import { dump, writeLines } from '../../transfer/dump.js'
import type { AddTransfer, Target } from './transfer.js'
import { transfer } from './transfer.js'
import { pluralize } from '../../../src/text/quantities.js'

interface DumpFlags {
  readonly omitAcls?: true
  readonly json?: true
}

const NOT_EXPORTED =
  'A dump omits quotas, versions and sequence counters. Container and TTL nodes become persistent nodes.'

export const addDump: AddTransfer = (cli, targetOf, finish) => {
  const command = cli
    .command('dump')
    .description('Export a subtree as JSON lines')
    .argument('[path]', 'root of the subtree', '/')
    .option('--omit-acls', 'export only data; loaded nodes are open to all clients')
    .option('--json', 'print the summary to standard error as JSON')
    .action(async (path: string) => {
      finish(await dumpSubtree(targetOf(), path, command.optsWithGlobals()))
    })
  withExample(command, 'zab cli 127.0.0.1:2181 dump /app > app.ndjson')
}

/** Writes the subtree to standard output and a summary to standard error. Returns the exit code. */
const dumpSubtree = async (target: Target, path: string, flags: DumpFlags): Promise<number> => {
  const counts = { nodes: 0, ephemerals: 0 }
  const parsed = parseConnectString(target.hosts)
  // Without a chroot, the client sees the whole tree.
  const isWhole = isRight(parsed) && parsed.right.chroot === ''
  const nodes = (): number => counts.nodes
  const scope = { root: path, isWhole, omitsAcls: flags.omitAcls === true }
  const errorExitCode = await transfer('dump', target, nodes, ({ client, signal, tick }) =>
    writeLines(process.stdout, dump(client, scope, counts, { signal }), tick),
  )
  const complete = errorExitCode === undefined
  const aclWarning = scope.omitsAcls ? '\nACLs were omitted: loading this dump opens its nodes to all clients.' : ''
  const text = complete
    ? `Exported ${pluralize(counts.nodes, 'node')} and skipped ${pluralize(counts.ephemerals, 'ephemeral node')}.\n${NOT_EXPORTED}${aclWarning}`
    : 'The dump failed. Its output is incomplete: discard it.'
  await printText(`${flags.json === true ? JSON.stringify({ ...counts, complete }) : text}\n`, process.stderr)
  return errorExitCode ?? EXIT.held
}
