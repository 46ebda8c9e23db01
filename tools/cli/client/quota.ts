/** Shell commands for subtree quotas. */
import { isError } from '../../../src/client/api/index.js'
import { QUOTA_PATH } from '../../../src/service/path.js'
import { LIMITS, STATS } from '../../../src/service/quota.js'
import { failureOf } from './errors.js'
import type { Quota } from './quota-nodes.js'
import { createQuota, deleteQuota, limitsOf, NO_QUOTA, parseQuota, updateQuota } from './quota-nodes.js'
import type { CommandArguments } from './flags.js'
import type { ShellCommand } from './shell-command.js'
import { UsageError, numberOf } from './shell-command.js'
import { showData } from './show.js'
import { plainValue } from '../../../src/text/plain-text.js'

const FLAGS: readonly (readonly [flag: string, limit: keyof Quota])[] = [
  ['n', 'count'],
  ['b', 'bytes'],
  ['N', 'countHardLimit'],
  ['B', 'byteHardLimit'],
]

const pathOf = ({ words: [path = ''] }: CommandArguments): string => {
  if (path.startsWith('/') && path !== '/') return path
  throw new UsageError(`${path}: a quota requires an absolute path other than /`)
}

const setquota: ShellCommand = {
  usage: '-n|-b|-N|-B val path',
  flags: { n: 'value', b: 'value', N: 'value', B: 'value' },
  arity: [1, 1],
  run: async ({ client, options }, args) => {
    const path = pathOf(args)
    const requested = FLAGS.flatMap(([flag, limit]) => {
      const value = numberOf(args, flag, 'a whole number')
      return value === undefined ? [] : [[limit, value] as const]
    })
    if (requested.length === 0)
      throw new UsageError('Specify a limit: -n (nodes) or -b (bytes) for a soft limit, -N or -B for a hard limit')
    if ((await client.exists(path, options)) === undefined) throw new UsageError(`${path} does not exist.`)
    const before = await limitsOf(client, path, options)
    // Limits that the command does not mention keep their values.
    const quota = { ...parseQuota(before?.data ?? null), ...Object.fromEntries(requested) }
    if (before === undefined) {
      const problem = await createQuota(client, path, quota, options)
      if (problem !== undefined) throw new UsageError(problem)
    } else await updateQuota(client, path, quota, options)
    return { json: { path, quota } }
  },
}

const listquota: ShellCommand = {
  usage: 'path',
  arity: [1, 1],
  run: async ({ client, options }, args) => {
    const path = pathOf(args)
    const note = `absolute path is ${QUOTA_PATH}${path}/${LIMITS}`
    const limits = await limitsOf(client, path, options)
    if (limits === undefined) return { note: `${note}\nquota for ${plainValue(path)} does not exist.`, json: { path } }
    const out = `Output quota for ${path} ${showData(limits)}`
    const json = { path, quota: parseQuota(limits.data) }
    const statsPath = `${QUOTA_PATH}${path}/${STATS}`
    try {
      const stat = showData(await client.get(statsPath, options))
      return { note, out: `${out}\nOutput stat for ${path} ${stat}`, json: { ...json, stat } }
    } catch (error) {
      if (!isError(error, 'NOAUTH')) throw error
      // A client that may only write still needs the limits that reject its writes.
      const errors = [failureOf(error, { command: 'listquota', path }).text]
      return { note, out, errors, json: { ...json, refused: [statsPath] } }
    }
  },
}

const delquota: ShellCommand = {
  usage: '[-n|-b|-N|-B] path',
  flags: { n: 'boolean', b: 'boolean', N: 'boolean', B: 'boolean' },
  arity: [1, 1],
  run: async ({ client, options }, args) => {
    const path = pathOf(args)
    const limits = await limitsOf(client, path, options)
    if (limits === undefined) return { out: `Quota does not exist for ${path}`, json: { path } }
    // A limit of -1 means unlimited. Without any flag, the whole quota is deleted.
    const cleared = FLAGS.filter(([flag]) => args.flags.has(flag)).map(([, limit]) => [limit, -1] as const)
    if (cleared.length > 0) {
      const quota = { ...parseQuota(limits.data), ...Object.fromEntries(cleared) }
      await updateQuota(client, path, quota, options)
      return { json: { path, quota } }
    }
    await deleteQuota(client, path, options)
    return { json: { path, quota: NO_QUOTA } }
  },
}

export const quotaCommands = { listquota, setquota, delquota } as const
