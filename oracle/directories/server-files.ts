/** A summary of one server's data directory. */
import type { Configuration, ServerId } from '../../src/core/configuration.js'
import type { Epoch, Zxid } from '../../src/core/zxid.js'
import * as Zxids from '../../src/core/zxid.js'
import type { Evidence } from '../verdict.js'
import type { Block } from './contents.js'
import type { Lineage, RecordLocation } from './lineage.js'
import { endOf } from './lineage.js'

export interface ServerFiles {
  /** The directory name that the user supplied. */
  readonly name: string
  /** The id in the `myid` file, if that file exists. */
  readonly server: ServerId | undefined
  readonly acceptedEpoch: EpochFile | undefined
  readonly currentEpoch: EpochFile | undefined
  readonly lineage: Lineage
  readonly contents: readonly Block[]
  /** The newest configuration in the directory. */
  readonly configuration: Configuration | undefined
  /** The commit point that the server recorded. Only this implementation records one. */
  readonly committed: { readonly zxid: Zxid; readonly file: string } | undefined
  /** True if part of the history is unreadable. In that case, a missing transaction does not count as a violation. */
  readonly isPartial: boolean
}

export interface EpochFile {
  readonly epoch: Epoch
  readonly file: string
}

/** Returns `server <id>`, or the directory name if the id is unknown. */
export const nameOf = ({ name, server }: ServerFiles): string => (server === undefined ? name : `server ${server}`)

// --- evidence

/** Returns evidence that points to a log record, with an optional description. */
export const ofRecord = (files: ServerFiles, { zxid, file, offset }: RecordLocation, what = ''): Evidence => ({
  place: { source: file, unit: 'byte', position: offset },
  text: `${nameOf(files)} has ${Zxids.show(zxid)}${what === '' ? '' : `, ${what}`}`,
  ...(files.server === undefined ? {} : { from: files.server }),
})

/** Returns evidence that points to an epoch file. */
export const ofEpoch = (files: ServerFiles, { epoch, file }: EpochFile, name: string): Evidence => ({
  place: { source: file, unit: 'byte', position: 0 },
  text: `${name} of ${nameOf(files)} is ${epoch}`,
  ...(files.server === undefined ? {} : { from: files.server }),
})

/** Returns evidence that points to the end of a server's history. */
export const ofEnd = (files: ServerFiles): Evidence => {
  const last = files.lineage.runs.at(-1)?.last
  return last === undefined
    ? {
        place: { source: files.name, unit: 'byte', position: 0 },
        text: `${nameOf(files)} has no transactions after ${Zxids.show(endOf(files.lineage))}`,
        ...(files.server === undefined ? {} : { from: files.server }),
      }
    : ofRecord(files, last, 'its last transaction')
}
