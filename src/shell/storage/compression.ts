/** Streaming snapshot compression, with ZooKeeper's formats and file names: `snapshot.5.gz` and `snapshot.5.snappy`. */
import { pipeline, Readable } from 'node:stream'
import { createGunzip, createGzip, type Gunzip, type Gzip } from 'node:zlib'
import { limits } from '../../configuration/limits.js'
import type { File } from './file-system.js'
import { compressedStream, uncompressedStream } from './snappy.js'

export type Compression = 'none' | 'gz' | 'snappy'

type Chunks = AsyncIterable<Uint8Array>

/** Returns the compressed form of a stream. */
export const compress = (compression: Compression, chunks: Chunks): Chunks => {
  switch (compression) {
    case 'none':
      return chunks
    case 'gz':
      return through(chunks, createGzip({ chunkSize: limits.sliceBytes }))
    case 'snappy':
      return compressedStream(chunks)
  }
}

/** Returns the decompressed stream. Iteration throws if the input is not in the given format. */
export const decompress = (compression: Compression, chunks: Chunks): Chunks => {
  switch (compression) {
    case 'none':
      return chunks
    case 'gz':
      return through(chunks, createGunzip({ chunkSize: limits.sliceBytes }))
    case 'snappy':
      return uncompressedStream(chunks)
  }
}

/** Pipes the chunks through zlib. An error or early close destroys both streams, and the reader receives the error. */
const through = (chunks: Chunks, transform: Gzip | Gunzip): AsyncIterable<Buffer> => {
  pipeline(Readable.from(chunks), transform, () => undefined)
  return transform
}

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
