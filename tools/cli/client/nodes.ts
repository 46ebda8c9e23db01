/** Shell commands that read, write and watch znodes. */
import { isLeft } from 'fp-ts/lib/Either.js'
import { findMaskedDigest, parseAcls } from '../../../src/client/acl-text.js'
import type { Acl } from '../../../src/client/node/index.js'
import { isError } from '../../../src/client/node/index.js'
import { failureOf } from './errors.js'
import type { CommandArguments } from './flags.js'
import type { CommandResult, CommandContext, ShellCommand } from './shell-command.js'
import { UsageError, numberOf } from './shell-command.js'
import { showData, showNames, showStat, statJson, withStat } from './show.js'
import { plainValue } from '../../../src/text/plain-text.js'
import { childrenOf, deleteSubtree, join, walk } from '../../transfer/subtree.js'
import { dataJson } from '../../transfer/node-line.js'

const pathOf = ({ words }: CommandArguments): string => words[0] ?? ''

/** Returns the request options, with the shell's watcher if the user passed `-w`. */
const watchOf = ({ watch, options }: CommandContext, { flags }: CommandArguments) => ({
  ...options,
  watch: flags.has('w') ? watch : undefined,
})

const ls: ShellCommand = {
  usage: '[-s] [-w] [-R] path',
  flags: { s: 'boolean', w: 'boolean', R: 'boolean' },
  arity: [1, 1],
  run: async (context, args) => {
    const path = pathOf(args)
    if (args.flags.has('R')) return listRecursively(context, args)
    const children = (await context.client.children(path, watchOf(context, args))).toSorted()
    if (!args.flags.has('s')) return { out: showNames(children), json: { path, children } }
    const stat = await context.client.exists(path, context.options)
    return {
      out: showNames(children) + (stat ? `\n${showStat(stat)}` : ''),
      json: { path, children, stat: stat && statJson(stat) },
    }
  },
}

/**
 * Lists a subtree in zkCli.sh order: all children of a node, then the subtree of each child. If an ACL denies access to
 * a descendant, the listing reports the error and continues. As in zkCli.sh, `-w` watches the root's data and the
 * children of every node.
 */
const listRecursively = async (context: CommandContext, args: CommandArguments): Promise<CommandResult> => {
  const { client } = context
  const root = pathOf(args)
  const options = watchOf(context, args)
  if (options.watch !== undefined) await client.get(root, options)
  const paths: string[] = [root]
  const refused = new Map<string, string>()
  const children = childrenOf(client, options, root)
  /** Returns a node's children. If an ACL denies access to a descendant, records the error and returns undefined. */
  const childrenIfPermitted = (path: string): Promise<readonly string[] | undefined> =>
    children(path).catch((error: unknown) => {
      if (path === root || !isError(error, 'NOAUTH')) throw error
      refused.set(path, failureOf(error, { command: 'ls', path }).text)
      return undefined
    })
  for await (const { path, node } of walk(root, childrenIfPermitted, (names) => names))
    for (const name of node.toSorted()) paths.push(join(path, name))
  return {
    out: paths.map(plainValue).join('\n'),
    errors: [...refused.values()],
    json: { path: root, paths, refused: [...refused.keys()] },
  }
}

const get: ShellCommand = {
  usage: '[-s] [-w] path',
  flags: { s: 'boolean', w: 'boolean' },
  arity: [1, 1],
  run: async (context, args) => {
    const path = pathOf(args)
    const { data, isNull, stat } = await context.client.get(path, watchOf(context, args))
    return {
      out: withStat(showData({ data, isNull }), stat, args.flags.has('s')),
      json: { path, ...dataJson(isNull ? null : data), stat: statJson(stat) },
    }
  },
}

const stat: ShellCommand = {
  usage: '[-w] path',
  flags: { w: 'boolean' },
  arity: [1, 1],
  run: async (context, args) => {
    const path = pathOf(args)
    const found = await context.client.exists(path, watchOf(context, args))
    // For a missing node, `get` throws the usual NONODE error.
    const known = found ?? (await context.client.get(path, context.options)).stat
    return { out: showStat(known), json: { path, stat: statJson(known) } }
  },
}

const getAllChildrenNumber: ShellCommand = {
  usage: 'path',
  arity: [1, 1],
  run: async ({ client, options }, args) => {
    const count = await client.descendantCount(pathOf(args), options)
    return { out: String(count), json: { path: pathOf(args), count } }
  },
}

const getEphemerals: ShellCommand = {
  usage: '[path]',
  arity: [0, 1],
  run: async ({ client, options }, args) => {
    const paths = (await client.ephemerals(args.words[0], options)).toSorted()
    return { out: showNames(paths), json: { paths } }
  },
}

const create: ShellCommand = {
  usage: '[-s] [-e] [-c] [-t ttl] path [data] [acl]',
  flags: { s: 'boolean', e: 'boolean', c: 'boolean', t: 'value' },
  arity: [1, 3],
  run: async ({ client, options }, args) => {
    const [path = '', data = null, acl] = args.words
    const [sequential, ephemeral, container] = ['s', 'e', 'c'].map((name) => args.flags.has(name))
    const ttlMs = numberOf(args, 't', 'a whole number of milliseconds')
    if (container === true && (sequential === true || ephemeral === true))
      throw new UsageError('-c cannot be combined with -s or -e. Containers cannot be ephemeral or sequential.')
    if (ttlMs !== undefined && (ephemeral === true || container === true))
      throw new UsageError('TTLs cannot be used with Ephemeral znodes or containers')
    const mode = { sequential: sequential === true, ephemeral: ephemeral === true, container: container === true }
    const createdPath = await client.create(path, data, {
      ...options,
      ...mode,
      ...(ttlMs === undefined ? {} : { ttlMs }),
      ...(acl === undefined ? {} : { acl: readAcls(acl, QUOTING_HINT) }),
    })
    return { note: `Created ${plainValue(createdPath)}`, json: { path: createdPath } }
  },
}

/**
 * If data with spaces is not quoted, its second word is parsed as an ACL. An ACL error may therefore mean that quotes
 * are missing.
 */
const QUOTING_HINT = '; put quotes around data that contains spaces'

/** Parses an ACL. Throws a UsageError if it is invalid or has a masked digest. `hint` is appended to syntax errors. */
export const readAcls = (text: string, hint = ''): readonly Acl[] => {
  const acls = parseAcls(text)
  if (isLeft(acls)) throw new UsageError(`${acls.left}${hint}`)
  const masked = findMaskedDigest(acls.right)
  if (masked !== undefined) throw new UsageError(masked)
  return acls.right
}

const set: ShellCommand = {
  usage: '[-s] [-v version] path data',
  flags: { s: 'boolean', v: 'value' },
  arity: [2, 2],
  run: async ({ client, options }, args) => {
    const [path = '', data = ''] = args.words
    const changed = await client.set(path, data, { ...options, version: versionOf(args) })
    return { ...(args.flags.has('s') ? { out: showStat(changed) } : {}), json: { path, stat: statJson(changed) } }
  },
}

/** Returns the expected node version from `-v`, or undefined without that flag. */
export const versionOf = (args: CommandArguments): number | undefined => numberOf(args, 'v', 'an integer version')

const remove: ShellCommand = {
  usage: '[-v version] path',
  flags: { v: 'value' },
  arity: [1, 1],
  run: async ({ client, options }, args) => {
    await client.delete(pathOf(args), { ...options, version: versionOf(args) })
    return { json: { path: pathOf(args), deleted: 1 } }
  },
}

/** The default limit on the nodes per multi request. Long paths make a request end sooner. */
const BATCH = 1000

const deleteall: ShellCommand = {
  usage: 'path [-b batch size]',
  flags: { b: 'value' },
  arity: [1, 1],
  run: async ({ client, options, chroot }, args) => {
    const root = pathOf(args)
    const maxNodes = Math.max(1, numberOf(args, 'b', 'a whole number of nodes') ?? BATCH)
    return { json: { path: root, deleted: await deleteSubtree(client, root, { maxNodes, chroot }, options) } }
  },
}

const sync: ShellCommand = {
  usage: 'path',
  arity: [1, 1],
  run: async ({ client, options }, args) => {
    await client.sync(pathOf(args), options)
    return { out: 'Sync is OK', json: { path: pathOf(args) } }
  },
}

const MODES = ['PERSISTENT', 'PERSISTENT_RECURSIVE'] as const

const addWatch: ShellCommand = {
  usage:
    '[-m mode] path # optional mode is one of [PERSISTENT, PERSISTENT_RECURSIVE] - default is PERSISTENT_RECURSIVE',
  flags: { m: 'value' },
  arity: [1, 1],
  run: async ({ client, options, watch }, args) => {
    const mode = args.flags.get('m') ?? 'PERSISTENT_RECURSIVE'
    if (!MODES.some((known) => known === mode)) throw new UsageError(`-m must be one of ${MODES.join(', ')}`)
    await client.addWatch(pathOf(args), watch, { ...options, recursive: mode === 'PERSISTENT_RECURSIVE' })
    return { json: { path: pathOf(args), mode } }
  },
}

const removewatches: ShellCommand = {
  usage: 'path [-c|-d|-a]',
  flags: { c: 'boolean', d: 'boolean', a: 'boolean' },
  arity: [1, 1],
  run: async ({ client, options }, args) => {
    const kind = args.flags.has('c') ? 'children' : args.flags.has('d') ? 'data' : 'any'
    await client.removeWatches(pathOf(args), kind, options)
    return { json: { path: pathOf(args), kind } }
  },
}

export const nodeCommands = {
  ls,
  get,
  stat,
  create,
  set,
  delete: remove,
  deleteall,
  sync,
  getAllChildrenNumber,
  getEphemerals,
  addWatch,
  removewatches,
} as const
