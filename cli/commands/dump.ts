/**
 * `zab dump <hosts> [path]`: all nodes below a path, a line of JSON each, for `zab load`.
 *
 * Exit codes: 0 all of them, 1 some could not be read, 2 wrong usage, 4 no server has answered, or the connection was lost.
 */
import { isRight } from 'fp-ts/lib/Either.js'
import { parseConnectString } from '../../src/client/connect-string.js'
import type { AccessFlags } from '../client/credentials.js'
import { accessOf, withAccess } from '../client/credentials.js'
import { HOSTS } from '../client/open.js'
import type { AddCommand } from '../command.js'
import { withExample } from '../command.js'
import { EXIT } from '../exit-code.js'
import { say } from '../fuzz/output.js'

interface DumpFlags extends AccessFlags {
  readonly json?: true
}

/** Lines are written together: one by one they would take longer than the nodes. */
const CHUNK_CHARACTERS = 1 << 16

export const addDump: AddCommand = (program, finish) => {
  const command = program
    .command('dump')
    .description('Export a subtree as JSON lines')
    .argument('<hosts>', HOSTS)
    .argument('[path]', 'where to begin', '/')
    .option('--json', 'the summary, which goes to standard error, as one JSON object')
    .action(async (hosts: string, path: string, flags: DumpFlags) => {
      finish(await run(hosts, path, flags))
    })
  withExample(withAccess(command), 'zab dump 127.0.0.1:2181 /app > app.ndjson')
}

const run = async (hosts: string, path: string, flags: DumpFlags): Promise<number> => {
  const { dump } = await import('../transfer/dump.js')
  const { transfer } = await import('../transfer/transfer.js')
  const counts = { nodes: 0, ephemerals: 0 }
  const place = parseConnectString(hosts)
  const isWhole = isRight(place) && place.right.chroot === ''
  const nodes = (): number => counts.nodes
  const failed = await transfer(hosts, accessOf(flags), nodes, async ({ client, signal, tick }) => {
    let chunk = ''
    for await (const line of dump(client, path, isWhole, counts, { signal })) {
      chunk += `${line}\n`
      tick()
      if (chunk.length < CHUNK_CHARACTERS) continue
      await say(chunk)
      chunk = ''
      // Whoever has read enough has closed the pipe.
      if (!process.stdout.writable) return
    }
    await say(chunk)
  })
  const text = `${counts.nodes} nodes; ${counts.ephemerals} ephemeral ones left out`
  await say(
    `${flags.json === true ? JSON.stringify(counts) : text}${failed === undefined ? '' : ', and not all'}\n`,
    process.stderr,
  )
  return failed ?? EXIT.held
}
