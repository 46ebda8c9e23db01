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
  /** Returns the names in the `version-2` of a directory. */
  readonly dataFilesIn: (directory: string) => readonly string[]
}

/** The prefix of the files in `dataDir` or in `dataLogDir`. */
type Kind = 'snapshot' | 'log'

/** The directories of another image. */
interface Layout extends Readonly<Record<Kind, string>> {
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
    // The server already keeps its data elsewhere, so the volume is a leftover.
    if (!isWithin(dataDir, layout.home) && hasFiles(container, dataDir, 'snapshot')) return []
    const dataLogDir = settings.get('dataLogDir') ?? dataDir
    const data = directoryFor('snapshot', dataDir, layout, container)
    const logs = directoryFor('log', dataLogDir, layout, container)
    const empty = [
      ...(hasFiles(container, data, 'snapshot') ? [] : [data]),
      ...(hasFiles(container, logs, 'log') ? [] : [logs]),
    ]
    if (data === dataDir && logs === dataLogDir && empty.every((each) => isOnVolume(each, container))) return []
    const missing = new Set(empty.filter((each) => layout.hasAnonymousVolumes || !isOnVolume(each, container)))
    const place = placeOfKeys(container, variables)
    const steps = [
      ...(missing.size === 0 ? [] : [mountAdvice([...missing])]),
      `set ZOO_DATA_DIR=${data} and ZOO_DATA_LOG_DIR=${logs}`,
      ...(place === undefined ? [] : [`set dataDir=${data} and dataLogDir=${logs} in ${place}`]),
    ].join(', then ')
    const alternative = empty.length === 2 ? '. If this is a new installation, you can remove the volume instead' : ''
    return [{ name, equivalent: steps + alternative }]
  })

const mountAdvice = (directories: readonly string[]): string =>
  `mount the old container's data at ${directories.join(' and ')} ("docker inspect" also lists its anonymous volumes; ` +
  'only a new installation may use empty ones)'

/** Returns the place whose keys override the variables for the directories, if there is one. */
const placeOfKeys = ({ zooCfg }: Volumes, { ZOO_CFG_EXTRA = '' }: Variables): string | undefined => {
  if (zooCfg !== undefined) return 'zoo.cfg'
  return /\bdata(?:Log)?Dir=/.test(ZOO_CFG_EXTRA) ? 'ZOO_CFG_EXTRA' : undefined
}

/** Returns the directory that has such files, or else the directory that the user chose, or else the other image's. */
const directoryFor = (kind: Kind, current: string, layout: Layout, container: Volumes): string => {
  const candidates = [current, layout[kind], layout.snapshot, `${layout.home}/dataLog`, layout.home]
  const { data, logs } = imageDirectoriesOf({})
  const fallback = [data, logs].includes(current) ? layout[kind] : current
  return candidates.find((directory) => hasFiles(container, directory, kind)) ?? fallback
}

const hasFiles = ({ dataFilesIn }: Volumes, directory: string, kind: Kind): boolean =>
  dataFilesIn(directory).some((name) => name.startsWith(`${kind}.`))

const isOnVolume = (directory: string, { mounts }: Volumes): boolean =>
  mounts.some((mount) => mount !== '/' && isWithin(directory, mount))

const isWithin = (directory: string, parent: string): boolean => `${directory}/`.startsWith(`${parent}/`)
