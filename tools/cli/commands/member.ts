/**
 * `zab member` changes the servers of a running ensemble from `zab init`. src/operator/members does the work.
 *
 * Exit codes: 0 success, 1 refused, 2 usage error, 4 interrupted or no leader.
 */
import { type Command, InvalidArgumentError } from 'commander'
import { isLeft } from 'fp-ts/lib/Either.js'
import type { Change } from '../../../src/operator/members/next-step.js'
import type { ServerId } from '../../../src/core/configuration.js'
import { parseId } from '../../../src/membership/server-line.js'
import { type HostEntry, parseHostEntry, TLS_CLIENT_PORT } from '../../../src/operator/folders/server-specs.js'
import { withClientFile } from '../client/credentials.js'
import { type AddCommand, withExample } from '../command.js'
import type { MemberFlags } from '../member/change.js'

interface AddFlags extends MemberFlags {
  readonly observer?: true
  readonly replace?: ServerId
}

export const addMember: AddCommand = (program, finish) => {
  const member = program
    .command('member')
    .summary('Add, replace or remove a server of a running ensemble')
    .description('Add, replace or remove a server of an ensemble from zab init. Repeat an interrupted command.')
  const withFlags = (command: Command): Command => withClientFile(command).option('--json', 'print the result as JSON')
  const run = async (change: Change, flags: MemberFlags): Promise<void> =>
    finish(await (await import('../member/change.js')).runChange(change, flags))
  const add = member
    .command('add')
    .description('Add a server, or replace one')
    .argument('<host>', 'name of the new host, or with ports, host:2281:2888:3888', readHost)
    .option('--observer', 'add a server that does not vote')
    .option('--replace <id>', 'remove this server, whether it is dead or alive', readId)
    .action(({ client = TLS_CLIENT_PORT, election, host, quorum }: HostEntry, flags: AddFlags) => {
      const place = { address: { host, port: client }, quorumPort: quorum, electionPort: election }
      const role = flags.observer ? 'observer' : 'participant'
      return run({ kind: 'Add', ...place, role, replaces: flags.replace }, flags)
    })
  const remove = member
    .command('remove')
    .description('Remove a server')
    .argument('<id>', 'server id, as zab status shows it', readId)
    .action((id: ServerId, flags: MemberFlags) => run({ kind: 'Remove', id }, flags))
  const refresh = member
    .command('refresh')
    .description('Update the folders of zab init after a restore')
    .action((flags: MemberFlags) => run({ kind: 'Refresh' }, flags))
  for (const command of [member, withFlags(add)]) withExample(command, 'zab member add four.example.org --replace 3')
  withExample(withFlags(remove), 'zab member remove 3')
  withExample(withFlags(refresh), 'zab member refresh')
}

const readHost = (text: string): HostEntry => {
  const entry = parseHostEntry(text)
  if (isLeft(entry)) throw new InvalidArgumentError(`${entry.left}.`)
  return entry.right
}

const readId = (text: string): ServerId => {
  const id = parseId(text)
  if (id === undefined || id < 1) throw new InvalidArgumentError('Expected a server id, such as 3.')
  return id
}
