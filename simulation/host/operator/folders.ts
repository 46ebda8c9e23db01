/** Reads the directory of `zab init` as an operator does, without the code that maintains it. */
import { pemBlocksIn } from '../../../src/configuration/pem-blocks.js'
import { memberOf, membersIn, valueIn } from '../../../src/configuration/server-lines.js'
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

export const SETTINGS = 'source/settings.cfg'
export const TRUSTED = 'source/trusted.pem'

/** Operators add the first key, and omit the second. The simulated servers use neither. */
export const EDITED_KEYS = ['ssl.handshakeDetectionTimeoutMillis', 'client.certReload'] as const

/** The parts of a folder that operators edit. */
export interface Editable {
  /** The values of `EDITED_KEYS`. */
  readonly values: readonly (string | undefined)[]
  readonly trusted: readonly string[]
}

/** Returns what a folder has. */
export const editableIn = ({ trustStore, zooCfg }: Folder): Editable => ({
  values: EDITED_KEYS.map((key) => valueIn(zooCfg, key)),
  trusted: pemBlocksIn('', trustStore).toSorted(),
})

/** Returns what the source gives a server, as docs/operate.md describes it. */
export const wantedBy = (directory: Directory, id: ServerId): Editable => {
  const get = (key: string): string | undefined => valueIn(directory.get(SETTINGS) ?? '', key)
  const isOmitted = (key: string): boolean => get(`server.${id}.omits`)?.split(',').includes(key) === true
  return {
    values: EDITED_KEYS.map((key) => (isOmitted(key) ? undefined : (get(`server.${id}.${key}`) ?? get(key)))),
    trusted: pemBlocksIn('', directory.get(TRUSTED) ?? '').toSorted(),
  }
}
