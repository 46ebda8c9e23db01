/** Reads the directory of `zab init` as an operator does, without the code that maintains it. */
import { memberOf, membersIn } from '../../../src/configuration/server-lines.js'
import type { Member, ServerId } from '../../../src/core/configuration.js'
import type { SimulatedDisk } from '../system/disk.js'

/** The directory on a workstation. */
export const OUT = '/desk/ensemble'

/** The texts of the files, by their paths within the directory. */
export type Directory = ReadonlyMap<string, string>

export const directoryOn = (disk: SimulatedDisk): Directory =>
  new Map(
    disk
      .paths()
      .filter((path) => path.startsWith(`${OUT}/`))
      .map((path) => [path.slice(OUT.length + 1), new TextDecoder().decode(disk.read(path))]),
  )

/** The files of one server. A missing file is empty. */
export interface Folder {
  readonly id: ServerId
  readonly zooCfg: string
  readonly keyStore: string
  readonly trustStore: string
  /** The servers that zoo.cfg lists, and the host of its own line. */
  readonly members: readonly Member[]
  readonly host: string | undefined
}

export const folderIn = (directory: Directory, id: ServerId): Folder => {
  const read = (name: string): string => directory.get(`server.${id}/${name}`) ?? ''
  const zooCfg = read('zoo.cfg')
  const listed = membersIn(zooCfg)
  const [members, host] = [listed?.members ?? [], listed && memberOf(listed, id)?.host]
  return { id, zooCfg, keyStore: read('server.pem'), trustStore: read('authority.pem'), members, host }
}

/** Returns the server whose zoo.cfg has this path, if any. */
export const ownerOf = (path: string): readonly ServerId[] =>
  /(?:^|\/)server\.(\d+)\/zoo\.cfg$/.exec(path)?.slice(1).map(Number) ?? []

/** Returns the folders that have a zoo.cfg. */
export const foldersIn = (directory: Directory): readonly Folder[] =>
  [...directory.keys()].flatMap(ownerOf).map((id) => folderIn(directory, id))
