/** Reads the keys and certificates in the directory of `zab init`. */
import { readTextSync } from '../../host/node/small-file.js'
import { InputError, orThrow } from '../../host/small-file.js'

/** Returns the trimmed lines of a PEM file, so that callers can compare and concatenate files. Throws an InputError. */
export const readPemFile = (file: string): string => {
  const lines = orThrow(readTextSync(file)).split(/[\r\n]/)
  const text = lines.flatMap((line) => (line.trim() === '' ? [] : `${line.trim()}\n`)).join('')
  if (text.includes('-----BEGIN ')) return text
  throw new InputError(`${file}: the file has no key or certificate in PEM format; restore it from your copy`)
}
