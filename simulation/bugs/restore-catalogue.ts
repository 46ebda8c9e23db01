/** The injected faults of `zab backup` and `zab restore`. Each wraps the real procedure, and changes what it is given. */
import { isLeft, right } from 'fp-ts/lib/Either.js'
import { HOME, ZOO_CFG } from '../host/ensemble/installation.js'
import { PROCEDURES, type Procedures } from '../host/operator/procedures.js'

type Files = Parameters<Procedures['restore']>[0]['files']

/** Returns a restore in which some file operations are replaced. */
const restoreWith = (change: (files: Files) => Partial<Files>): Partial<Procedures> => ({
  restore: (host, request) => PROCEDURES.restore({ ...host, files: { ...host.files, ...change(host.files) } }, request),
})

/** A wiped server that has acknowledged writes takes the backup again, and votes as if it had never had them. */
const ignoresIdInZooCfg: Partial<Procedures> = {
  restore: (host, request) =>
    PROCEDURES.restore(host, {
      ...request,
      readConfiguration: async (file) => {
        const read = await request.readConfiguration(file)
        if (file !== ZOO_CFG || isLeft(read)) return read
        return right({ configuration: { ...read.right.configuration, ensembleId: undefined } })
      },
    }),
}

const skipsSyncOfSnapshot = restoreWith(({ open }) => ({
  open: async (path, mode) => {
    const file = await open(path, mode)
    return path.includes('saving-snapshot') ? { ...file, sync: () => Promise.resolve() } : file
  },
}))

/** The first new superblock is the one that keeps the server from starting. */
const omitsMark = restoreWith(({ remove, rename }) => {
  let isOmitted = false
  return {
    rename: (from, to) => {
      if (isOmitted || !to.endsWith('/superblock')) return rename(from, to)
      isOmitted = true
      return remove(from)
    },
  }
})

/** The folder for the old files has its final name from the start, so an interruption leaves a partial one. */
const namesFolderEarly: Partial<Procedures> = {
  restore: async (host, request) => {
    const { link, list, makeDirectory, rename, syncDirectory } = host.files
    const names = await list(`${HOME}/version-2`).catch(() => [])
    const folder = `before-restore-${names.filter((name) => name.startsWith('before-restore-')).length}`
    const final = (path: string): string => path.replace('before-restore.part', folder)
    const files: Files = {
      ...host.files,
      makeDirectory: (path) => makeDirectory(final(path)),
      list: (path) => list(final(path)),
      link: (from, to) => link(from, final(to)),
      syncDirectory: (path) => syncDirectory(final(path)),
      rename: (from, to) => (final(from) === from ? rename(from, to) : Promise.resolve()),
    }
    return PROCEDURES.restore({ ...host, files }, request)
  },
}

const skipsSyncOfBackupName: Partial<Procedures> = {
  backUp: (host, ...request) =>
    PROCEDURES.backUp({ ...host, files: { ...host.files, syncDirectory: () => Promise.resolve() } }, ...request),
}

export const restoreFaults = {
  'repeated restore ignores the id in zoo.cfg': ignoresIdInZooCfg,
  'restore does not sync its snapshot': skipsSyncOfSnapshot,
  'restore deletes the old files before it marks the directory': omitsMark,
  'restore names the folder of the old files before it has all': namesFolderEarly,
  'backup does not sync its name': skipsSyncOfBackupName,
} as const
