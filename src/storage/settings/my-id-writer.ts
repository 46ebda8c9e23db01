/** Copies `serverId` to the file `myid`. Apache ZooKeeper and `zab check data` read the id only from that file. */
import type { ResolvedSettings } from '../../configuration/start-configuration.js'
import type { FileSystem } from '../../host/file-system.js'
import { replaceFile } from '../files/file-operations.js'

/** Durably writes `myid` if it is missing or damaged. The caller must hold the lock on dataDir. */
export const writeMissingMyId = async (
  files: FileSystem,
  { dataDir, isMyIdMissing, self }: ResolvedSettings,
): Promise<void> => {
  if (isMyIdMissing) await replaceFile(files, dataDir, 'myid', new TextEncoder().encode(`${self}\n`))
}
