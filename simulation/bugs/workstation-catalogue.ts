/** The injected faults of `zab init` and `zab member`. Each wraps the real procedures, and changes their host. */
import * as Zxids from '../../src/core/zxid.js'
import { editingRequests } from '../host/clients/requests.js'
import { PROCEDURES, type Procedures } from '../host/operator/procedures.js'

type FolderHost = Parameters<Procedures['createEnsemble']>[0]
type Files = FolderHost['files']
type Dial = Parameters<Procedures['changeMembers']>[0]['dial']

/** Returns the commands that write folders, with some parts of their host replaced. */
const foldersWith = (change: (host: FolderHost) => Partial<FolderHost>): Partial<Procedures> => ({
  createEnsemble: (host, ...rest) => PROCEDURES.createEnsemble({ ...host, ...change(host) }, ...rest),
  renewCertificates: (host, ...rest) => PROCEDURES.renewCertificates({ ...host, ...change(host) }, ...rest),
  changeMembers: (host, ...rest) => PROCEDURES.changeMembers({ ...host, ...change(host) }, ...rest),
})

type File = Awaited<ReturnType<Files['open']>>

/** Changes each open file whose path contains `part`. */
const filesWith = (part: string, change: (file: File) => Partial<File>): Partial<Procedures> =>
  foldersWith(({ files }) => {
    const open: Files['open'] = async (path, mode) => {
      const file = await files.open(path, mode)
      return path.includes(part) ? { ...file, ...change(file) } : file
    }
    return { files: { ...files, open } }
  })

const edited = (bytes: Uint8Array, edit: (text: string) => string): Uint8Array =>
  new TextEncoder().encode(edit(new TextDecoder().decode(bytes)))

/** A request that has waited, or that a colleague's has overtaken, applies to members that the command has never seen. */
const omitsVersion: Partial<Procedures> = {
  changeMembers: (host, ...rest) => {
    const dial = editingRequests(host.dial, (request) =>
      request.op === 'reconfig' ? { ...request, fromConfig: Zxids.UNTRUSTED } : request,
    )
    return PROCEDURES.changeMembers({ ...host, dial }, ...rest)
  },
}

const skipsSyncOfAuthority = filesWith('authority/key', () => ({ sync: () => Promise.resolve() }))

/** The line becomes a comment. */
const omitsAutocreate = filesWith('zoo.cfg', ({ write }) => ({
  write: (bytes, length, position) =>
    write(
      edited(bytes, (text) => text.replace('db.autocreate', '#b.autocreate')),
      length,
      position,
    ),
}))

/** Edits the plaintext that arrives on each connection, such as a report. `edit` must keep the length of its text. */
export const editingInput =
  (dial: Dial, edit: (text: string) => string): Dial =>
  (...target) =>
    dial(...target).on('data', (chunk: Buffer) => chunk.write(edit(chunk.toString('latin1')), 'latin1'))

/** Neither the directory nor a report shows the command a removed server. */
const forgetsRemovedIds: Partial<Procedures> = {
  changeMembers: (host, ...rest) => {
    const readFile: Files['readFile'] = async (path) => {
      const bytes = await host.files.readFile(path)
      return path.endsWith('roster.json') ? edited(bytes, withoutRemoved) : bytes
    }
    const files = { ...host.files, readFile }
    return PROCEDURES.changeMembers({ ...host, files, dial: editingInput(host.dial, withoutLastId) }, ...rest)
  },
}

const withoutLastId = (report: string): string => report.replace(/(?<="lastId":)\d+/, (id) => '0'.padEnd(id.length))

const withoutRemoved = (roster: string): string =>
  JSON.stringify(JSON.parse(roster), (key, value: unknown) => {
    if (key === 'lastId') return 0
    return Array.isArray(value) ? value.filter((each) => !JSON.stringify(each).includes('"removed"')) : value
  })

export const workstationFaults = {
  'request of zab member has no version': omitsVersion,
  'zab init does not sync the key of the authority': skipsSyncOfAuthority,
  'derived folder lacks db.autocreate=false': omitsAutocreate,
  'new server gets the id of a removed one': forgetsRemovedIds,
} as const
