/** Saves the shell's command history between sessions, except for commands that contain passwords. */
import { appendFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { getOrElse } from 'fp-ts/lib/Either.js'
import { readTextSync } from '../../../src/host/node/small-file.js'
import { homeDirectory } from '../../../src/shell/node/environment.js'

/** The shell trims the history file to this number of lines at startup. */
export const MAX_HISTORY_LINES = 1000

export interface HistoryFile {
  /** The saved commands, newest first. */
  readonly lines: readonly string[]
  readonly add: (line: string) => void
}

/** Returns the path of the history file. `ZAB_HISTORY` overrides it, and an empty value disables the file. */
export const historyFileName = (environment: NodeJS.ProcessEnv = process.env): string => {
  const home = homeDirectory() ?? ''
  return environment['ZAB_HISTORY'] ?? (home === '' ? '' : join(home, '.zab_history'))
}

/** Opens the history file. An unreadable file counts as empty, and write errors are ignored. */
export const openHistory = (file: string): HistoryFile => {
  const lines = linesOf(file)
  // Commands may contain sensitive data, so mode 0o600 restricts the file to its owner.
  if (lines.length > MAX_HISTORY_LINES)
    ignoreErrors(() => writeFileSync(file, `${lines.slice(-MAX_HISTORY_LINES).join('\n')}\n`, { mode: 0o600 }))
  return {
    lines: lines.slice(-MAX_HISTORY_LINES).reverse(),
    add: (line) => {
      if (file !== '' && canSave(line)) ignoreErrors(() => appendFileSync(file, `${line}\n`, { mode: 0o600 }))
    },
  }
}

/** Returns false for blank lines and for `addauth` commands, which contain a password. */
export const canSave = (line: string): boolean => line.trim() !== '' && !/^\s*addauth\b/.test(line)

/** Returns the non-empty lines of the history file, or none if the file is disabled or unreadable. */
const linesOf = (file: string): readonly string[] =>
  getOrElse(() => '')(readTextSync(file))
    .split(/\r?\n/)
    .filter((line) => line !== '')

const ignoreErrors = (write: () => void): void => {
  try {
    write()
  } catch {
    // The shell works without a history file.
  }
}
