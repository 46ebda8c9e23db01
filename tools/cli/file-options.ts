/** Checks and writes the files that the command line names. */
import { accessSync, appendFileSync, constants, statSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import { shellQuote } from '../../src/configuration/shell-quote.js'
import { problemOf } from '../../src/host/runtime/problem.js'
import { printText } from './output.js'

/** The file name that stands for standard output. */
export const STANDARD_OUTPUT = '-'

/** Returns an error message if the file exists and is not empty. This protects the output of an earlier run. */
export const checkNoOverwrite = (flag: string, file: string): string | undefined =>
  (statSync(file, { throwIfNoEntry: false })?.size ?? 0) > 0
    ? `${flag}: ${file} already exists. Choose another name`
    : undefined

/** Returns an error message if the file cannot be written. */
export const checkWritable = (flag: string, file: string | undefined): string | undefined => {
  if (file === undefined || file === STANDARD_OUTPUT) return undefined
  const directory = path.dirname(file)
  try {
    const found = statSync(file, { throwIfNoEntry: false })
    if (found?.isDirectory() === true) return `${flag} ${file}: is a directory. Specify a file`
    if (statSync(directory, { throwIfNoEntry: false })?.isDirectory() !== true)
      return `${flag} ${file}: directory ${directory} does not exist. Create it, or choose another path`
    accessSync(found === undefined ? directory : file, constants.W_OK)
    return undefined
  } catch (error) {
    return `${flag} ${file}: ${problemOf(error)}. Specify a writable file`
  }
}

/** Returns an error message for the first unreadable file, if any. */
export const checkReadable = (files: readonly string[]): string | undefined => {
  for (const file of files.filter((each) => each !== STANDARD_OUTPUT))
    try {
      const found = statSync(file, { throwIfNoEntry: false })
      if (found === undefined) return `${file}: no such file`
      if (found.isDirectory()) return `${file}: is a directory. Specify the files in it`
      accessSync(file, constants.R_OK)
    } catch (error) {
      return `${file}: ${problemOf(error)}. Specify a readable file`
    }
  return undefined
}

/** Writes text to a file or to standard output. Returns an error message on failure. */
export const writeOut = async (flag: string, file: string, text: string): Promise<string | undefined> => {
  if (file !== STANDARD_OUTPUT) return tryWrite(flag, file, () => writeFileSync(file, text))
  await printText(text)
  return undefined
}

/** Returns the command line of this process, which an HTML report names. */
export const commandLine = (): string => ['zab', ...process.argv.slice(2)].map(shellQuote).join(' ')

/** Writes the file of `--html`, and prints its full path, because npm may have changed the directory. */
export const writeHtml = (file: string, html: string): string | undefined =>
  tryWrite('--html', file, () => {
    writeFileSync(file, html)
    process.stderr.write(`Wrote ${path.resolve(file)}. Open it in a browser.\n`)
  })

/** Extends the job summary, if the command runs in GitHub Actions. Returns an error message on failure. */
export const appendStepSummary = (render: () => string): string | undefined => {
  const { GITHUB_STEP_SUMMARY: file = '' } = process.env
  return file === '' ? undefined : tryWrite('GITHUB_STEP_SUMMARY', file, () => appendFileSync(file, render()))
}

const tryWrite = (name: string, file: string, write: () => void): string | undefined => {
  try {
    write()
    return undefined
  } catch (error) {
    return `${name} ${file}: ${problemOf(error)}. Specify a writable file`
  }
}
