/** Detects directories of different ensembles, whose histories must not be compared (RECV-16). */
import * as path from 'node:path'
import { isRight } from 'fp-ts/lib/Either.js'
import * as Zxids from '../../../src/core/zxid.js'
import type { FileSystem } from '../../../src/host/file-system.js'
import { confirmedTagIn, tagIn } from '../../../src/server/peers/history-id.js'
import { nodeHost } from '../../../src/shell/node/host.js'
import { SUPERBLOCK } from '../../../src/storage/files/names.js'
import { readSnapshot } from '../../../src/storage/snapshots/snapshots.js'
import { endOf } from '../../directories/lineage.js'
import { nameOf } from '../../directories/server-files.js'
import type { Violation } from '../../verdict.js'
import type { DirectoryScan } from './scan.js'
import { readEntries } from './scan.js'

/** An id, and where a directory has it. */
interface FoundId {
  readonly scanned: DirectoryScan
  readonly id: string
  readonly file: string
  readonly offset: number
}

/** Returns a violation if two directories have different values of `ensembleId`. An empty one adopts any id. */
export const checkEnsembleIds = (all: readonly DirectoryScan[]): Violation | undefined =>
  compareIds(
    'ensembleId',
    'data-of-another-ensemble',
    all.flatMap((scanned) => {
      const { ensembleId: id, files, location } = scanned
      if (id === undefined || Zxids.equals(endOf(files.lineage), Zxids.ZERO)) return []
      return [{ scanned, id, file: path.join(location.dataDirectory, SUPERBLOCK), offset: 0 }]
    }),
  )

/** Returns a violation if two histories have different confirmed ids. An unconfirmed id may still be discarded. */
export const checkHistoryIds = async (
  fileSystem: FileSystem,
  all: readonly DirectoryScan[],
): Promise<Violation | undefined> => {
  const found: FoundId[] = []
  for (const scanned of all) {
    const id = (await findInLogs(fileSystem, scanned)) ?? (await findInSnapshots(fileSystem, scanned))
    if (id !== undefined) found.push(id)
  }
  return compareIds('id', 'the-ids-of-the-histories-differ', found)
}

const findInLogs = async (fileSystem: FileSystem, scanned: DirectoryScan): Promise<FoundId | undefined> => {
  let found: FoundId | undefined
  await readEntries(fileSystem, scanned.logs, scanned.files.lineage.base, (entry, file, offset) => {
    const [tag] = tagIn(entry)
    if (tag?.confirmedAt !== undefined) found = { scanned, id: tag.id, file, offset }
    return found === undefined
  })
  return found
}

/** Looks in the newest readable snapshot. */
const findInSnapshots = async (fileSystem: FileSystem, scanned: DirectoryScan): Promise<FoundId | undefined> => {
  const { dataDirectory } = scanned.location
  for (const { name, zxid } of scanned.snapshots.toReversed()) {
    const read = await readSnapshot({ host: nodeHost, fileSystem, dataDirectory }, name, zxid)
    if (!isRight(read)) continue
    const id = confirmedTagIn(read.right.database)?.id
    return id === undefined ? undefined : { scanned, id, file: path.join(dataDirectory, name), offset: 0 }
  }
  return undefined
}

/** @param section the anchor of the remedy in docs/troubleshooting.md */
const compareIds = (name: string, section: string, found: readonly FoundId[]): Violation | undefined => {
  if (new Set(found.map(({ id }) => id)).size < 2) return undefined
  const describe = ({ id, scanned }: FoundId): string => `${nameOf(scanned.files)} has data with the ${name} ${id}`
  return {
    kind: 'Violation',
    property: 'RECV-16',
    clauses: [],
    what:
      `The directories belong to different ensembles: ${found.map(describe).join(', ')}. ` +
      `Delete nothing, and follow docs/troubleshooting.md#${section}`,
    instead: [],
    evidence: found.map((each) => ({
      place: { source: each.file, unit: 'byte', position: each.offset },
      text: describe(each),
    })),
  }
}
