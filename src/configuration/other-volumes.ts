/**
 * Decides where a server must keep its data if a volume for Confluent's or Bitnami's image is mounted. Performs no I/O.
 *
 * Invariant: no remedy moves the server away from a directory that contains its data.
 */
import { imageDirectoriesOf } from './image-variables.js'
import type { Variables } from './java-options.js'

/** A container's files before the image writes any. */
export interface Volumes {
  /** The paths at which volumes are mounted. */
  readonly mounts: readonly string[]
  /** The text of zoo.cfg, if that file exists. */
  readonly zooCfg: string | undefined
  /** Returns undefined if the directory has no readable `version-2`. */
  readonly dataIn: (directory: string) => Data | undefined
}

/** The `version-2` of a directory. */
export interface Data {
  /** The same for all paths to one directory, because a volume can be mounted twice. */
  readonly identity: string
  readonly files: readonly string[]
  /** Whether a superblock exists, with which the server itself notices missing logs (RECV-10). */
  readonly hasSuperblock: boolean
}

/** The prefix of the files in `dataDir` or in `dataLogDir`. */
type Kind = 'snapshot' | 'log'

type Directories = Readonly<Record<Kind, string>>

/** The directories of another image. */
interface Layout extends Directories {
  /** The directory that contains both others. */
  readonly home: string
  /** The usual mount points. */
  readonly volumes: readonly string[]
  /** Whether the image declares a volume for each directory, so that Docker creates one if the user names none. */
  readonly hasAnonymousVolumes: boolean
}

const LAYOUTS: readonly Layout[] = [
  {
    home: '/var/lib/zookeeper',
    snapshot: '/var/lib/zookeeper/data',
    log: '/var/lib/zookeeper/log',
    volumes: ['/var/lib/zookeeper', '/var/lib/zookeeper/data', '/var/lib/zookeeper/log'],
    hasAnonymousVolumes: true,
  },
  {
    home: '/bitnami/zookeeper',
    snapshot: '/bitnami/zookeeper/data',
    log: '/bitnami/zookeeper/data',
    volumes: ['/bitnami', '/bitnami/zookeeper', '/bitnami/zookeeper/data'],
    hasAnonymousVolumes: false,
  },
]

/** The directories of this image, unless a variable moves them. */
const DEFAULTS: readonly string[] = [imageDirectoriesOf({}).data, imageDirectoriesOf({}).logs]

/** A volume whose data the server would neither read nor keep. */
export interface UnusedVolume {
  readonly name: string
  readonly equivalent: string
}

/** Returns at most one volume per image. `settings` has the value of each key with which the server would start. */
export const unusedVolumesOf = (
  container: Volumes,
  variables: Variables,
  settings: ReadonlyMap<string, string>,
): readonly UnusedVolume[] =>
  LAYOUTS.flatMap((layout) => {
    const name = layout.volumes.find((volume) => container.mounts.includes(volume))
    const dataDir = settings.get('dataDir')
    if (name === undefined || dataDir === undefined) return []
    const current = { snapshot: dataDir, log: settings.get('dataLogDir') ?? dataDir }
    const equivalent = remedyFor(current, layout, container, placeOfKeys(container, variables))
    return equivalent === undefined ? [] : [{ name, equivalent }]
  })

/** Returns undefined if the server can start with its `current` directories. */
const remedyFor = (current: Directories, layout: Layout, container: Volumes, place?: string): string | undefined => {
  const snapshots = directoriesWith('snapshot', current, layout, container)
  const logs = directoriesWith('log', current, layout, container)
  const isInLayout = (directory: string): boolean => isWithin(directory, layout.home)
  // Snapshots and logs in the places of two images belong together only if the operator has configured that pair.
  const isMixed = new Set([...snapshots, ...logs].map(isInLayout)).size > 1
  const isConfigured = snapshots[0] === current.snapshot && logs[0] === current.log
  if (snapshots.length > 1 || logs.length > 1 || (isMixed && !isConfigured)) return choiceAdvice(snapshots, logs, place)
  const snapshot = snapshots[0] ?? chosenOr(current.snapshot, layout.snapshot)
  // If the other image has written these snapshots, their logs may be on a volume that is not mounted.
  const isForeign = hasFiles(container, layout.snapshot, 'snapshot') && !container.dataIn(snapshot)?.hasSuperblock
  const mayLackLogs = isForeign && layout.hasAnonymousVolumes
  const readsAllData = isConfigured || (snapshots[0] === current.snapshot && logs.length === 0 && !mayLackLogs)
  // The server already keeps its data elsewhere, so the volume is a leftover.
  if (readsAllData && !isInLayout(snapshot)) return undefined
  const log = logs[0] ?? (mayLackLogs ? layout.log : chosenOr(current.log, layout.log))
  const empty = [...(snapshots.length === 0 ? [snapshot] : []), ...(logs.length === 0 ? [log] : [])]
  const unmounted = empty.filter((each) => !isOnVolume(each, container))
  if (snapshot === current.snapshot && log === current.log && unmounted.length === 0) return undefined
  const missing = new Set(layout.hasAnonymousVolumes ? empty : unmounted)
  const steps = [
    ...(missing.size === 0 ? [] : [mountAdvice([...missing])]),
    `set ZOO_DATA_DIR=${snapshot} and ZOO_DATA_LOG_DIR=${log}`,
    ...(place === undefined ? [] : [`set dataDir=${snapshot} and dataLogDir=${log} in ${place}`]),
  ].join(', then ')
  return empty.length === 2 ? `${steps}. If this is a new installation, you can remove the volume instead` : steps
}

/** The directories may hold different histories, and only the operator knows which one the clients need. */
const choiceAdvice = (snapshots: readonly string[], logs: readonly string[], place?: string): string =>
  `find out which directories hold your data (snapshots: ${snapshots.join(', ') || 'none'}; ` +
  `logs: ${logs.join(', ') || 'none'}). Both must come from the same server, so first mount any volume of that ` +
  'server that is missing here ("docker inspect" also lists anonymous volumes). ' +
  `Name both in ${place ?? 'ZOO_DATA_DIR and ZOO_DATA_LOG_DIR'}. ` +
  'Then unmount the other snapshots and logs, or move them to a backup. Delete nothing'

const mountAdvice = (directories: readonly string[]): string =>
  `mount the old container's data at ${directories.join(' and ')} ("docker inspect" also lists its anonymous volumes; ` +
  'use an empty one only if no server has written such files)'

/** Returns the place whose keys override the variables for the directories, if there is one. */
const placeOfKeys = ({ zooCfg }: Volumes, { ZOO_CFG_EXTRA = '' }: Variables): string | undefined => {
  if (zooCfg !== undefined) return 'zoo.cfg'
  return /\bdata(?:Log)?Dir=/.test(ZOO_CFG_EXTRA) ? 'ZOO_CFG_EXTRA' : undefined
}

/** Returns the distinct directories that have such files, beginning with the current one. */
const directoriesWith = (kind: Kind, current: Directories, layout: Layout, container: Volumes): readonly string[] => {
  const candidates = [current[kind], layout[kind], layout.snapshot, `${layout.home}/dataLog`, layout.home, ...DEFAULTS]
  const found = candidates.filter((directory) => hasFiles(container, directory, kind))
  const identities = found.map((directory) => container.dataIn(directory)?.identity)
  return found.filter((_, index) => identities.indexOf(identities[index]) === index)
}

/** Returns `directory` if the user has chosen it, and `fallback` if it is a default of this image. */
const chosenOr = (directory: string, fallback: string): string => (DEFAULTS.includes(directory) ? fallback : directory)

const hasFiles = ({ dataIn }: Volumes, directory: string, kind: Kind): boolean =>
  dataIn(directory)?.files.some((name) => name.startsWith(`${kind}.`)) ?? false

const isOnVolume = (directory: string, { mounts }: Volumes): boolean =>
  mounts.some((mount) => mount !== '/' && isWithin(directory, mount))

const isWithin = (directory: string, parent: string): boolean => `${directory}/`.startsWith(`${parent}/`)
