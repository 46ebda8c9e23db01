/** The files of the directory of `zab init` as a value, so that pure functions can decide about them. */
import path from 'node:path'
import { isRight, right } from 'fp-ts/lib/Either.js'
import { pemBlocksIn } from '../../configuration/pem-blocks.js'
import { decodeText } from '../../configuration/text-file.js'
import type { ServerId } from '../../core/configuration.js'
import type { Files } from '../../host/host.js'
import { readBytes } from '../../host/small-file.js'
import { showError } from '../../text/configuration-error.js'
import { parseId } from '../../membership/server-line.js'
import { CLIENTS, FILES, serverFileOf } from './layout.js'
import { type OrRefusal, refuse } from './refusal.js'

export interface Contents {
  /** The path of the directory. */
  readonly out: string
  /** The names directly in `out`. */
  readonly names: readonly string[]
  /** The files that commands use, by their relative paths. */
  readonly files: ReadonlyMap<string, Uint8Array>
}

/** Returns the text of a file, or undefined if it does not exist. */
export const textIn = ({ files }: Contents, name: string): string | undefined => {
  const bytes = files.get(name)
  return bytes && decodeText(bytes)
}

/** Returns the blocks of a PEM file. A missing file has none. */
export const blocksIn = (contents: Contents, name: string, ending = ''): readonly string[] =>
  pemBlocksIn(ending, textIn(contents, name) ?? '')

/** Returns the distinct blocks of these files that belong into a trust store. */
export const trustIn = (contents: Contents, ...names: readonly string[]): readonly string[] =>
  [...new Set(names.flatMap((name) => blocksIn(contents, name)))].filter((block) => !block.includes('PRIVATE KEY-----'))

/** Returns the ids of the server folders in ascending order. An interrupted command may leave a folder incomplete. */
export const folderIdsIn = ({ names }: Pick<Contents, 'names'>): readonly ServerId[] =>
  names.flatMap((name) => parseId(/^server\.(\d+)$/.exec(name)?.[1] ?? '') ?? []).toSorted((one, other) => one - other)

/** Reads the directory. A missing directory is empty, but an unreadable file is an error. */
export const readContents = async (files: Files, out: string): Promise<OrRefusal<Contents>> => {
  const list = async (directory: string) => ((await files.typeOf(directory)) === undefined ? [] : files.list(directory))
  const names = await list(out)
  const clients = (await list(path.join(out, CLIENTS))).filter((name) => /\.(pem|properties)$/.test(name))
  const wanted = new Set([
    ...Object.values(FILES),
    ...clients.toSorted().map((name) => path.join(CLIENTS, name)),
    ...folderIdsIn({ names }).flatMap((id) => FOLDER.map((file) => serverFileOf(id, file))),
  ])
  const found = new Map<string, Uint8Array>()
  for (const name of wanted) {
    const read = await readBytes(files, path.join(out, name))
    if (isRight(read)) found.set(name, read.right)
    else if (read.left.code !== 'ENOENT') return refuse('unusable', showError(read.left))
  }
  return right({ out, names, files: found })
}

const FOLDER = ['zooCfg', 'own', 'authority'] as const
