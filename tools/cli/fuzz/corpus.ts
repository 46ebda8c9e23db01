/** The fuzzing corpus: a directory of schedules that added coverage. Each is a JSON file named after its hash. */
import { createHash } from 'node:crypto'
import { readdirSync, readFileSync, renameSync, statSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import type { Either } from 'fp-ts/lib/Either.js'
import { isLeft, left, right } from 'fp-ts/lib/Either.js'
import { makeDirectorySync } from '../../../src/shell/storage/make-directory.js'
import { MAX_CORPUS } from '../../../model/fuzzing/campaign.js'
import type { Scenario } from '../../../model/simulator/scenario/scenario.js'
import { parseScenario, renderScenario } from '../../../model/simulator/scenario/scenario.js'
import { problemOf } from '../../../src/shell/runtime/problem.js'

/** This is about ten times the size of a schedule with 200 commands. */
const MAX_FILE_BYTES = 256 << 10

/**
 * Returns the saved schedules in file name order, or Left with an error message. Creates the directory if it is
 * missing.
 */
export const readCorpus = (directory: string): Either<string, readonly Scenario[]> => {
  const scenarios: Scenario[] = []
  try {
    makeDirectorySync(directory)
    const names = readdirSync(directory)
      .filter((name) => name.endsWith('.json'))
      .sort()
    if (names.length > MAX_CORPUS)
      return left(`--corpus ${directory}: more than ${MAX_CORPUS} schedules. Remove some of them`)
    for (const name of names) {
      const file = path.join(directory, name)
      const scenario = readScenarioFile(file)
      if (isLeft(scenario)) return left(`${file}: ${scenario.left}. Fix or remove the file`)
      scenarios.push(scenario.right)
    }
  } catch (error) {
    return left(`--corpus ${directory}: ${problemOf(error)}. Specify a readable and writable directory`)
  }
  return right(scenarios)
}

/** Parses one corpus file. Returns Left if it is too large, unreadable or invalid. */
const readScenarioFile = (file: string): Either<string, Scenario> => {
  try {
    return statSync(file).size > MAX_FILE_BYTES
      ? left(`larger than ${MAX_FILE_BYTES} bytes`)
      : parseScenario(readFileSync(file, 'utf8'))
  } catch (error) {
    return left(problemOf(error))
  }
}

/** Atomically saves a schedule to the corpus. Returns an error message on failure. */
export const addToCorpus = (directory: string, scenario: Scenario): string | undefined => {
  const text = `${renderScenario(scenario)}\n`
  const name = createHash('sha256').update(text).digest('hex').slice(0, 16)
  const file = path.join(directory, `${name}.json`)
  const draft = path.join(directory, `.${name}.${process.pid}`)
  try {
    writeFileSync(draft, text)
    renameSync(draft, file)
    return undefined
  } catch (error) {
    return `--corpus ${directory}: ${problemOf(error)}. Free some disk space, or use another directory`
  }
}
