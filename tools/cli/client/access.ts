/** Shell commands for ACLs, authentication and ensemble membership. */
import { isLeft, left } from 'fp-ts/lib/Either.js'
import type { EnsembleConfiguration } from '../../../src/client/node/index.js'
import { isError } from '../../../src/client/node/index.js'
import { parseMembersFile } from '../../../src/configuration/members-file.js'
import { readTextSync } from '../../../src/host/node/small-file.js'
import { ensembleProperties } from '../../../src/membership/ensemble-keys.js'
import { errorLines } from '../../../src/text/configuration-error.js'
import type { CommandArguments } from './flags.js'
import { readAcls, versionOf } from './nodes.js'
import type { CommandResult, ShellCommand } from './shell-command.js'
import { UsageError } from './shell-command.js'
import { aclJson, showAcls, showStat, statJson, withStat } from './show.js'
import { plainValue } from '../../../src/text/plain-text.js'
import { walk } from '../../transfer/subtree.js'

const getAcl: ShellCommand = {
  usage: '[-s] path',
  flags: { s: 'boolean' },
  arity: [1, 1],
  run: async ({ client, options }, args) => {
    const [path = ''] = args.words
    const { acl, stat } = await client.getAcl(path, options)
    return {
      out: withStat(showAcls(acl), stat, args.flags.has('s')),
      json: { path, acl: aclJson(acl), stat: statJson(stat) },
    }
  },
}

const setAcl: ShellCommand = {
  usage: '[-s] [-v version] [-R] path acl',
  flags: { s: 'boolean', v: 'value', R: 'boolean' },
  arity: [2, 2],
  run: async ({ client, options }, args) => {
    const [root = '', text = ''] = args.words
    const acl = readAcls(text)
    const version = versionOf(args)
    if (!args.flags.has('R')) {
      const stat = await client.setAcl(root, acl, { ...options, version })
      return { ...(args.flags.has('s') ? { out: showStat(stat) } : {}), json: { path: root, stat: statJson(stat) } }
    }
    let changed = 0
    /**
     * Sets a node's ACL and returns its children, or undefined if a descendant has been deleted. It lists the children
     * first, because the new ACL may forbid that.
     */
    const setAclAndList = async (path: string): Promise<readonly string[] | undefined> => {
      try {
        const children = await client.children(path, options)
        await client.setAcl(path, acl, { ...options, version })
        return children
      } catch (error) {
        if (path !== root && isError(error, 'NONODE')) return undefined
        throw error
      }
    }
    // The walk calls `setAclAndList` on every node of the subtree, so the loop only counts.
    for await (const _ of walk(root, setAclAndList, (names) => names)) changed += 1
    return { json: { path: root, changed } }
  },
}

const addauth: ShellCommand = {
  usage: 'scheme auth',
  arity: [1, 2],
  run: async ({ client, options }, { words: [scheme = '', auth = ''] }) => {
    await client.addAuth(scheme, auth, options)
    return { json: { scheme } }
  },
}

const whoami: ShellCommand = {
  usage: '',
  arity: [0, 0],
  run: async ({ client, options }) => {
    const clients = await client.whoami(options)
    const lines = clients.map(({ scheme, user }) => `${plainValue(scheme)}: ${plainValue(user)}`)
    return { out: ['Auth scheme: User', ...lines].join('\n'), json: { clients } }
  },
}

const config: ShellCommand = {
  usage: '[-c] [-w] [-s]',
  flags: { c: 'boolean', w: 'boolean', s: 'boolean' },
  arity: [0, 0],
  run: async ({ client, options, watch }, args) => {
    const found = await client.config({ ...options, watch: args.flags.has('w') ? watch : undefined })
    return configurationResult(found, args, args.flags.has('c') ? connectLine(found.text) : found.text)
  },
}

/** Returns the output of `config` or `reconfig`: the text `out`, followed by the stat if the user passed `-s`. */
const configurationResult = (
  { text, stat }: EnsembleConfiguration,
  { flags }: CommandArguments,
  out: string,
): CommandResult => ({
  out: flags.has('s') ? `${out}\n${showStat(stat)}` : out,
  json: { config: text, stat: statJson(stat) },
})

/** Formats the configuration version and the client addresses for `config -c`. */
const connectLine = (text: string): string => {
  const lines = text.split('\n')
  // In `server.1=host:2888:3888;0.0.0.0:2181`, the client address follows the semicolon.
  const addresses = lines.flatMap((line) => (line.startsWith('server.') ? (line.split(';')[1] ?? []) : []))
  const version = lines.find((line) => line.startsWith('version='))?.slice('version='.length) ?? ''
  return plainValue(`${version} ${addresses.join(',')}`)
}

const reconfig: ShellCommand = {
  usage:
    '[-s] [-v version] [[-file path] | [-members server.id=host:port1:port2;port3[,...]*]] | [-add server.id=host:port1:port2;port3[,...]]* [-remove id[,...]*]',
  flags: { s: 'boolean', v: 'value', file: 'value', members: 'list', add: 'list', remove: 'list' },
  arity: [0, 0],
  run: async ({ client, options }, args) => {
    const { flags } = args
    const file = flags.get('file')
    if (file !== undefined && flags.has('members')) throw new UsageError('Specify either -file or -members')
    // A change gives either the full membership (`members`) or a difference (`joining` and `leaving`).
    const members = file === undefined ? flags.get('members')?.split(',') : membersIn(file)
    const [joining, leaving] = [flags.get('add')?.split(','), flags.get('remove')?.split(',')]
    if (members === undefined && joining === undefined && leaving === undefined)
      throw new UsageError('Specify a change with -add or -remove, or the full membership with -members or -file')
    if (members !== undefined && (joining !== undefined || leaving !== undefined))
      throw new UsageError('-members and -file cannot be combined with -add or -remove')
    if (leaving?.some((id) => !/^\d{1,9}$/.test(id)) === true)
      throw new UsageError('-remove requires server ids, such as 2,3')
    const changed = await client.reconfig(
      { members, joining, leaving: leaving?.map(Number), version: zxidOf(flags.get('v')) },
      options,
    )
    return configurationResult(changed, args, `Committed new configuration:\n${changed.text}`)
  },
}

/** Parses a hexadecimal configuration version. */
const zxidOf = (text: string | undefined) => {
  if (text === undefined) return undefined
  if (!/^[\da-f]{1,16}$/i.test(text))
    throw new UsageError('-v requires the hexadecimal version that the config command prints')
  return BigInt.asIntN(64, BigInt(`0x${text}`))
}

/** Returns the servers, groups and weights of a zoo.cfg or a dynamic configuration file. */
const membersIn = (file: string): readonly string[] => {
  const text = readTextSync(file)
  const members = isLeft(text) ? left([text.left]) : parseMembersFile(text.right, file)
  if (isLeft(members)) throw new UsageError(`-file ${errorLines(members.left).join('\n')}`)
  return ensembleProperties(members.right).map((entry) => entry.join('='))
}

export const accessCommands = { getAcl, setAcl, addauth, whoami, config, reconfig } as const
