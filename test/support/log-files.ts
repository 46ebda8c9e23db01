/** Reads and rewrites the transaction log files of a test server. */
import { readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { encodeLogHeader, encodeLogRecord, LOG_HEADER_SIZE, scanRecord } from '../../src/wire/log.js'
import { Writer } from '../../src/wire/jute.js'
import type { ServerProcess } from './server-process.js'

/** Returns the server's log files, oldest first. */
const logsOf = (server: ServerProcess): readonly string[] => {
  const directory = join(server.dataDirectory, 'version-2')
  return readdirSync(directory)
    .filter((name) => name.startsWith('log.'))
    .toSorted((one, other) => numberOf(one) - numberOf(other))
    .map((name) => join(directory, name))
}

const numberOf = (name: string): number => Number.parseInt(name.slice('log.'.length), 16)

/** Returns the path of the newest log file. */
export const newestLog = (server: ServerProcess): string => {
  const newest = logsOf(server).at(-1)
  if (newest === undefined) throw new Error(`server ${server.id} has no log`)
  return newest
}

/** Returns whether any transaction log file contains the text, such as a node path. */
export const logsContain = (server: ServerProcess, text: string): boolean =>
  logsOf(server).some((file) => readFileSync(file).includes(text))

export interface LocatedRecord {
  readonly offset: number
  readonly end: number
  /** The encoded transaction header, body and digest. */
  readonly payload: Uint8Array
}

/** Returns the records of a log file with their byte offsets. */
export const recordsOf = (file: string): readonly LocatedRecord[] => recordsIn(readFileSync(file))

/** Returns the records in the content of a log file. */
export const recordsIn = (bytes: Uint8Array): readonly LocatedRecord[] => {
  const records: LocatedRecord[] = []
  for (let offset = LOG_HEADER_SIZE; ;) {
    const scan = scanRecord(bytes, offset, true)
    if (scan.kind !== 'Record') return records
    records.push({ offset, end: scan.next, payload: scan.payload })
    offset = scan.next
  }
}

/** Returns whether a zxid in the log is less than or equal to the preceding zxid. */
export const hasZxidRegression = (server: ServerProcess): boolean => {
  const zxids = logsOf(server)
    .flatMap(recordsOf)
    .map(({ payload }) => Buffer.from(payload).readBigUInt64BE(ZXID_OFFSET))
  return zxids.some((zxid, index) => index > 0 && zxid <= (zxids[index - 1] ?? 0n))
}

/** The zxid follows the session id and the cxid. */
const ZXID_OFFSET = 12

/** Returns the content of a log file with the given records. */
export const logOf = (payloads: readonly Uint8Array[]): Buffer => {
  const writer = new Writer()
  encodeLogHeader(writer)
  for (const payload of payloads) encodeLogRecord(writer, payload)
  return Buffer.from(writer.written())
}

/** Overwrites a log file with the given records. */
export const writeLog = (file: string, payloads: readonly Uint8Array[]): void => writeFileSync(file, logOf(payloads))
