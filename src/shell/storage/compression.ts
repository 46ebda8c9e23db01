/** Compressed snapshots, as ZooKeeper writes and names them: `snapshot.5.gz`, `snapshot.5.snappy`. Streams, of any length. */
import { pipeline, Readable } from 'node:stream'
import { createGunzip, createGzip } from 'node:zlib'
import type { Gunzip, Gzip } from 'node:zlib'
import type { File } from './file-system.js'
import { compressedStream, uncompressedStream } from './snappy.js'

export type Compression = 'none' | 'gz' | 'snappy'

type Chunks = AsyncIterable<Uint8Array>

/** Bytes that zlib makes at once. */
const CHUNK_BYTES = 64 * 1024

export const compressed = (compression: Compression, chunks: Chunks): Chunks => {
  switch (compression) {
    case 'none':
      return chunks
    case 'gz':
      return through(chunks, createGzip({ chunkSize: CHUNK_BYTES }))
    case 'snappy':
      return compressedStream(chunks)
  }
}

/** Iterating throws when the bytes are not so compressed. */
export const uncompressed = (compression: Compression, chunks: Chunks): Chunks => {
  switch (compression) {
    case 'none':
      return chunks
    case 'gz':
      return through(chunks, createGunzip({ chunkSize: CHUNK_BYTES }))
    case 'snappy':
      return uncompressedStream(chunks)
  }
}

/** Whatever fails, or an end before the end, ends the other side too; the error comes out where the result is read. */
const through = (chunks: Chunks, transform: Gzip | Gunzip): AsyncIterable<Buffer> => {
  pipeline(Readable.from(chunks), transform, () => undefined)
  return transform
}

// --- names

const SUFFIX = /\.(gz|snappy)$/

/** `snapshot.5.gz` is `gz`. */
export const compressionOf = (name: string): Compression => {
  const [, suffix] = SUFFIX.exec(name) ?? []
  return suffix === 'gz' || suffix === 'snappy' ? suffix : 'none'
}

export const withoutSuffix = (name: string): string => name.replace(SUFFIX, '')

const BEGINNINGS = { gz: [0x1f, 0x8b], snappy: [0x82, 0x53] } as const

/** Bytes that tell. */
const BEGINNING = 2

/** What the file holds, whatever it is called. Decides its name, and is ZooKeeper's quick test of a compressed one. */
export const compressionIn = async (file: File): Promise<Compression> => {
  const bytes = new Uint8Array(BEGINNING)
  await file.read(bytes, bytes.length, 0)
  return (
    (['gz', 'snappy'] as const).find((one) => BEGINNINGS[one].every((byte, index) => byte === bytes[index])) ?? 'none'
  )
}

/** The name under which ZooKeeper looks for it. */
export const withSuffix = (name: string, compression: Compression): string =>
  compression === 'none' ? name : `${name}.${compression}`
