/** Records what apply.ts does to fuzzy snapshots, as calls of the model in Replay/Statement.lean. */
import type { Database } from '../../../src/service/database.js'
import { find } from '../../../src/service/tree.js'
import { allLogs, allSnapshots, applyCorrectly, PATHS, type Part, partsOf } from '../../service/fuzzy-snapshots.js'
import type { Call } from './calls.js'

/** Returns one call per transaction, in the replay of every short log over each of its snapshots. */
export const replayCalls = (apply = applyCorrectly): readonly Call[] => {
  const calls = new Map<string, Call>()
  for (const log of allLogs(2)) {
    const parts = partsOf(log)
    for (let database of allSnapshots(log))
      for (const { entry } of log.steps) {
        const records = parts.filter((part) => part.entry === entry).map(recordOf)
        const input = toJson(['replay', PATHS.map(namesOf), treeOf(database), records])
        database = apply(database, entry)
        const output = toJson(treeOf(database))
        calls.set(input + output, { input, output })
      }
  }
  return [...calls.values()]
}

/** Returns the constructor of `Replay.Record` and its arguments. */
const recordOf = ({ entry: { zxid, transaction }, record, after }: Part): readonly unknown[] => {
  const path = namesOf(record.path)
  const child = [path.slice(0, -1), path.at(-1)]
  if ('parentCversion' in record) return ['create', ...child, znodeAt(after, record.path), zxid, record.parentCversion]
  if ('data' in record) return ['setData', path, record.data, zxid, transaction.timeMs, record.version]
  return 'acl' in record ? ['setAcl', path, record.acl, record.version] : ['delete', ...child, zxid]
}

const namesOf = (path: string): readonly string[] => path.split('/').slice(1)

const treeOf = (database: Database): readonly unknown[] => PATHS.map((path) => znodeAt(database, path))

const znodeAt = ({ tree }: Database, path: string): unknown => {
  const node = find(tree, path)
  return node && { data: node.data, acl: node.acl, stat: node.stat }
}

/** No rule inspects the data or the owner, so strings can stand for them. */
const toJson = (value: unknown): string =>
  JSON.stringify(value, (_, each: unknown) =>
    typeof each === 'bigint' || each instanceof Uint8Array ? String(each) : each,
  )
