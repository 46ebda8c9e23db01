/**
 * Finds data that another server has stored under another reading of `dataDir` or `dataLogDir`. We read zoo.cfg as
 * UTF-8, so the same line with `données` names three directories:
 *
 * | Server           | Encoding of zoo.cfg | Directory                |
 * |------------------|---------------------|--------------------------|
 * | This release     | UTF-8               | `données`                |
 * | Apache ZooKeeper | UTF-8               | `donnÃ©es`               |
 * | Release 0.1.0    | ISO 8859-1          | `donn`, U+FFFD, and `es` |
 */
import path from 'node:path'
import { decodeText } from '../configuration/text-file.js'
import type { Parsed } from '../configuration/zoo-cfg.js'
import type { FileSystem } from '../host/file-system.js'
import type { ConfigurationError } from '../text/configuration-error.js'
import { renderProperty } from '../text/properties.js'
import { VERSION_DIRECTORY } from '../storage/files/names.js'

/** Returns an error for each directory that has no data, while another reading of its name has. */
export const misreadDirectories = async (
  files: Pick<FileSystem, 'list'>,
  { lineNumbers, settings: { dataDir, dataLogDir } }: Parsed,
  file: string,
): Promise<readonly ConfigurationError[]> => {
  const errors: ConfigurationError[] = []
  for (const [key, ours] of Object.entries({ dataDir, ...(dataLogDir === dataDir ? {} : { dataLogDir }) }))
    for (const { directory, cause } of otherReadingsOf(ours)) {
      if (directory === ours || !(await hasData(files, directory)) || (await hasData(files, ours))) continue
      const reason = `${ours} has no data, but ${directory} has, because ${cause}`
      // Apache ZooKeeper's reading of `à` ends in a no-break space. The slash keeps the parser from trimming it.
      const line = renderProperty(key, path.join(directory, '/'))
      const remedy = `to use that data, write ${line} in zoo.cfg. If it belongs to another server, choose another ${key}`
      errors.push({ kind: 'Conflict', file, line: lineNumbers.get(key) ?? 0, key, reason, remedy })
    }
  return errors
}

const otherReadingsOf = (name: string): readonly { readonly directory: string; readonly cause: string }[] => [
  {
    directory: Array.from(new TextEncoder().encode(name), (byte) => String.fromCharCode(byte)).join(''),
    cause: 'Apache ZooKeeper reads zoo.cfg in the encoding ISO 8859-1, and this server in UTF-8',
  },
  {
    // Other encodings with one byte per character, such as Windows-1251, also have a byte that is invalid in UTF-8.
    directory: decodeText(Uint8Array.from(name, (character) => Math.min(character.charCodeAt(0), 0xff))),
    cause: 'release 0.1.0 replaced characters while the encoding of zoo.cfg was not UTF-8',
  },
]

const hasData = async (files: Pick<FileSystem, 'list'>, directory: string): Promise<boolean> => {
  const names = await files.list(path.join(directory, VERSION_DIRECTORY)).catch(() => [])
  return names.some((name) => /^(?:snapshot|log)\./.test(name))
}
