/** The Lake project of the theorems about the source: the translation of src/core, and the hand-written proofs. */
import { readdirSync, readFileSync } from 'node:fs'
import path from 'node:path'
import type { Files } from './lake.js'
import type { Definition } from './translator/translate.js'
import { showCore } from './translator/translate.js'

/** The functions to translate, with everything that they use. */
export const ROOTS: readonly string[] = ['Core.Peer.initial', 'Core.Peer.step', 'Core.Peer.trimWindow']

/** The theorems that Lean must prove, and the module of each proof. */
export const THEOREMS: ReadonlyMap<string, string> = new Map([
  ['Source.oneServerRules', 'Source.Step'],
  ['Source.votesAreOrdered', 'Source.FunctionProofs'],
  ['Source.commitIsRecorded', 'Source.FunctionProofs'],
])

const CORE = 'Source/Core.lean'

/** The module that runs the translation for the differential test. No proof imports it. */
export const REPLAY = 'Source/Replay.lean'

/** Returns all files of the project, keyed by their path relative to proofs/source. */
export const filesOf = (checkout: string, definitions: readonly Definition[]): Files =>
  new Map([
    ...['lean-toolchain', 'lakefile.toml', 'Audit.lean', ...modulesIn(checkout)].map(
      (file) => [file, read(checkout, file)] as const,
    ),
    ...generatedFilesOf(checkout, definitions),
  ])

/** Returns the files of the project that are not checked in. */
export const generatedFilesOf = (checkout: string, definitions: readonly Definition[]): Files => {
  const imports = modulesIn(checkout).map((file) => `import Source.${path.basename(file, '.lean')}`)
  return new Map([
    [CORE, showCore(definitions)],
    ['Source.lean', `${imports.join('\n')}\n`],
  ])
}

/** Returns the paths of the hand-written modules of the proof. */
const modulesIn = (checkout: string): readonly string[] =>
  readdirSync(path.join(checkout, 'proofs/source/Source'))
    .map((file) => `Source/${file}`)
    .filter((file) => file.endsWith('.lean') && file !== CORE && file !== REPLAY)

/** Reads a file of proofs/source. */
export const read = (checkout: string, file: string): string =>
  readFileSync(path.join(checkout, 'proofs/source', file), 'utf8')
