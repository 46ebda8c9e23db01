/** Decides how much of a run's report the terminal gets. A run of `--node` can have thousands of steps. */
import { mkdtempSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { numberItems } from '../../../oracle/node/report.js'
import { problemOf } from '../../../src/host/runtime/problem.js'
import type { Failure } from './failure.js'
import { renderBrief, renderFailure, replayCommandOf } from './failure.js'

/** Returns the text for the terminal. For `--node`, it is brief, and ends with the path of a new file that has the rest. */
export const reportForTerminal = (failure: Failure): string =>
  failure.node === undefined ? renderFailure(failure) : `${renderBrief(failure)}\n\nfull report: ${save(failure)}`

/** Writes the full report. Returns its path, or the reason why it has none, which must not hide the verdict. */
const save = (failure: Failure): string => {
  const sections = [
    renderFailure(failure),
    `to reproduce: ${replayCommandOf(failure)}`,
    `all steps:\n${numberItems(failure.account.items)}\n`,
  ]
  try {
    const file = path.join(mkdtempSync(path.join(tmpdir(), 'zab-fuzz-')), 'report.txt')
    writeFileSync(file, sections.join('\n\n'))
    return file
  } catch (error) {
    return `not saved in ${tmpdir()}: ${problemOf(error)}. Set TMPDIR to a writable directory`
  }
}
