/** The names and magic numbers of ZooKeeper's compressed snapshots: `snapshot.5.gz` and `snapshot.5.snappy`. */
import type { File } from '../../host/file-system.js'

export type Compression = 'none' | 'gz' | 'snappy'

const SUFFIX = /\.(gz|snappy)$/

/** Returns the compression that a file name indicates, such as `gz` for `snapshot.5.gz`. */
export const compressionOf = (name: string): Compression => {
  const [, suffix] = SUFFIX.exec(name) ?? []
  return suffix === 'gz' || suffix === 'snappy' ? suffix : 'none'
}

/** Removes the compression suffix from a file name. */
export const withoutSuffix = (name: string): string => name.replace(SUFFIX, '')

const MAGIC_NUMBERS = { gz: [0x1f, 0x8b], snappy: [0x82, 0x53] } as const

/** The number of leading bytes that identify the format. */
const MAGIC_BYTES = 2

/**
 * Detects the compression from the file's magic number. ZooKeeper uses the same check to validate compressed snapshots.
 */
export const detectCompression = async (file: File): Promise<Compression> => {
  const bytes = new Uint8Array(MAGIC_BYTES)
  await file.read(bytes, bytes.length, 0)
  return (
    (['gz', 'snappy'] as const).find((one) => MAGIC_NUMBERS[one].every((byte, index) => byte === bytes[index])) ??
    'none'
  )
}

/** Appends the file name suffix that ZooKeeper expects for the compression. */
export const withSuffix = (name: string, compression: Compression): string =>
  compression === 'none' ? name : `${name}.${compression}`
