/** Selects the test files in which the full run has something to add to the gate. */
import { existsSync, readFileSync } from 'node:fs'
import { dirname, join } from 'node:path'

const ROOT = join(import.meta.dirname, '../..')

const IMPORTS_A_SIZE = /^import \{[^}]*\b(?:sized|sampled|thinned|inFullRun)\b/m
const RELATIVE_IMPORT = /(?<=from ')\.[^']*(?=\.js')/g
const FULL_TAG = /'full'|@module-tag full/

const textOf = (file: string): string => readFileSync(join(ROOT, file), 'utf8')

const helpersOf = (file: string): readonly string[] =>
  (textOf(file).match(RELATIVE_IMPORT) ?? [])
    .map((path) => join(dirname(file), `${path}.ts`))
    .filter((path) => path.startsWith('test/') && existsSync(join(ROOT, path)))

/** Tells whether the file, or a helper that it imports, chooses a size. */
const hasSizes = (file: string): boolean => {
  const reached = new Set([file])
  for (const each of reached) for (const helper of helpersOf(each)) reached.add(helper)
  return reached.values().some((each) => IMPORTS_A_SIZE.test(textOf(each)))
}

/** The files with tests that the gate omits or makes smaller. */
export interface Additions {
  /** Any test of these files may have a larger size. */
  readonly larger: readonly string[]
  /** These files add only their tests with the tag `full`. */
  readonly tagged: readonly string[]
}

/** Divides test files by what they add to the gate, and omits those that add nothing. */
export const additionsIn = (files: readonly string[]): Additions => {
  const larger = files.filter(hasSizes)
  return { larger, tagged: files.filter((file) => !larger.includes(file) && FULL_TAG.test(textOf(file))) }
}
