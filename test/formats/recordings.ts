/** Finds the files that earlier builds have written. README.md describes them. */
import { cpSync, existsSync, readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { temporaryDirectory } from '../support/ensemble.js'
import type { State } from './state.js'

const RECORDED = join(import.meta.dirname, 'recorded')

/** Returns the path of a recorded file. */
export const recorded = (...names: readonly string[]): string => join(RECORDED, ...names)

/** Returns the commits whose recording has this file or folder. */
export const commitsWith = (name: string): readonly string[] =>
  readdirSync(RECORDED).filter((commit) => existsSync(recorded(commit, name)))

/** Returns a temporary copy of a recorded folder. */
export const copyOf = (...names: readonly string[]): string => {
  const copy = temporaryDirectory()
  cpSync(recorded(...names), copy, { recursive: true })
  return copy
}

/** Returns what a client has read from the old servers. */
export const recordedState = (commit: string, name: string): State => {
  const state: State = JSON.parse(readFileSync(recorded(commit, 'servers', `${name}.json`), 'utf8'))
  return state
}

/** Returns the relative paths of all regular files below a directory, in order. */
export const filesBelow = (directory: string): readonly string[] =>
  readdirSync(directory, { withFileTypes: true })
    .flatMap((entry) => {
      if (!entry.isDirectory()) return entry.isFile() ? [entry.name] : []
      return filesBelow(join(directory, entry.name)).map((name) => join(entry.name, name))
    })
    .toSorted()
