/** Reads the directories for `zab check data` and reports the findings. */
import { isLeft } from 'fp-ts/lib/Either.js'
import { separate } from 'fp-ts/lib/ReadonlyArray.js'
import type { Diagnosis } from '../../../oracle/runners/directories/diagnosis.js'
import { diagnose } from '../../../oracle/runners/directories/diagnosis.js'
import type { DirectoryOptions } from '../../../oracle/runners/directories/check.js'
import { checkInPlace } from '../../../oracle/runners/directories/in-place.js'
import { withFrozenFiles } from '../../../src/storage/inspection/frozen-disk.js'
import type { Location } from '../../../src/operator/node/location.js'
import { expandParent, locateArgument, locateForStart } from '../../../src/operator/node/location.js'
import type { Verdict } from '../../../oracle/verdict.js'
import { all, unchecked } from '../../../oracle/verdict.js'
import { nodeHost } from '../../../src/shell/node/host.js'
import { diskOf, NAME_BOTH_DIRECTORIES } from '../../../src/storage/inspection/disk.js'
import type { ServerId } from '../../../src/core/configuration.js'
import type { Zxid } from '../../../src/core/zxid.js'
import { showStorageError, StorageFailure } from '../../../src/storage/error.js'
import { filesOf } from '../../../src/storage/files/names.js'
import { EXIT } from '../exit-code.js'
import { reportUsageError, printText } from '../output.js'
import type { SetStatus } from '../task.js'
import { reportInterruption, runTask } from '../task.js'
import type { ReportFlags } from './publish.js'
import { publish, verdictOfTask } from './publish.js'
import { renderDiagnosis, renderDiagnosisJson } from './render-diagnosis.js'

export interface DataFlags extends ReportFlags {
  readonly voters?: readonly ServerId[]
  readonly committed?: readonly Zxid[]
  readonly running?: true
  readonly explain?: true
}

const MEBIBYTE = 2 ** 20
const NOTHING_READ = 'no logs read'

/** Checks or explains the named directories and prints the result. Resolves to the exit code. */
export const checkData = async (args: readonly string[], flags: DataFlags): Promise<number> => {
  const names = args.flatMap(expandParent)
  const { left: errors, right: locations } = separate(
    names.map(flags.explain === true ? locateForStart : locateArgument),
  )
  if (errors.length > 0) return reportUsageError(errors.join('\nerror: '))
  // `--explain` describes each directory separately, so duplicates are harmless there.
  const duplicate = flags.explain === true ? undefined : findDuplicate(locations)
  if (duplicate !== undefined) return reportUsageError(duplicate)
  try {
    if (flags.explain === true) return await explainEach(locations, flags)
    const { confirmed, guesses } = await confirmLayout(locations)
    const task = await runTask(NOTHING_READ, (setStatus) =>
      checkInPlace(diskOf(nodeHost), confirmed, optionsOf(flags, setStatus)),
    )
    return await publish([{ subject: names.join(', '), verdict: withGuesses(verdictOfTask(task), guesses) }], flags)
  } catch (thrown) {
    if (thrown instanceof StorageFailure) return reportUsageError(showStorageError(thrown.error))
    throw thrown
  }
}

/** Diagnoses each directory separately and prints the results. Resolves to the exit code. */
const explainEach = async (locations: readonly Location[], flags: DataFlags): Promise<number> => {
  const task = await runTask(NOTHING_READ, async (setStatus) => {
    const progress = showBytesRead(setStatus)
    const diagnoses: Diagnosis[] = []
    for (const location of locations) {
      const onBytes = (bytes: number): void => progress(bytes, location.name)
      diagnoses.push(await withFrozenFiles(diskOf(nodeHost), [location], (disk) => diagnose(disk, location, onBytes)))
    }
    return diagnoses
  })
  return isLeft(task) ? reportInterruption(flags, task.left) : printDiagnoses(task.right, flags)
}

/** Translates the flags into the options of the directory check. */
const optionsOf = ({ committed = [], running, voters }: DataFlags, setStatus: SetStatus): DirectoryOptions => ({
  ...(voters === undefined ? {} : { voters }),
  acknowledged: committed,
  ...(running === true ? { timing: 'Copied' } : {}),
  progress: showBytesRead(setStatus),
})

/** Returns a callback that adds up the bytes read, and shows the total with the name of the current directory. */
const showBytesRead = (setStatus: SetStatus): ((bytes: number, name: string) => void) => {
  let total = 0
  return (bytes, name) => {
    total += bytes
    setStatus(`${Math.floor(total / MEBIBYTE)} MiB of logs read, now reading ${name}`)
  }
}

/**
 * Decides whether the transaction logs belong in the dataDir, for the members whose log directory was not given.
 *
 * If such a member has no logs there, they may be elsewhere, which makes the verdict inconclusive. But members normally
 * share one layout. If another member has logs in its dataDir, the first has probably just received a snapshot. This
 * function then returns that guess and clears `isLogDirectoryAssumed`, which allows a definite verdict.
 */
const confirmLayout = async (
  locations: readonly Location[],
): Promise<{ readonly confirmed: readonly Location[]; readonly guesses: readonly string[] }> => {
  const assumed = locations.filter(({ isLogDirectoryAssumed }) => isLogDirectoryAssumed === true)
  const withoutLogs: string[] = []
  for (const { directory, name } of assumed)
    if (filesOf('log', await diskOf(nodeHost).list(directory)).length === 0) withoutLogs.push(name)
  // If no member has logs in its dataDir, the layout remains unconfirmed.
  if (withoutLogs.length === assumed.length) return { confirmed: locations, guesses: [] }
  return {
    confirmed: locations.map((location) => ({ ...location, isLogDirectoryAssumed: false })),
    guesses: withoutLogs.map(
      (name) => `${name} has no transaction logs. ${NAME_BOTH_DIRECTORIES}, if they are elsewhere.`,
    ),
  }
}

/** Adds the guesses about the input to the verdict, so that every format of the report shows them. */
const withGuesses = (verdict: Verdict, guesses: readonly string[]): Verdict =>
  verdict.kind === 'Violation'
    ? { ...verdict, what: [verdict.what, ...guesses].join(' ') }
    : all([verdict, unchecked(guesses)])

/**
 * Prints the diagnoses. Resolves to exit code 1 if a directory is damaged or a server would refuse to start from it. A
 * torn last record is not damage, because recovery truncates it.
 */
const printDiagnoses = async (diagnoses: readonly Diagnosis[], { json }: DataFlags): Promise<number> => {
  await printText(
    json === true ? `[${diagnoses.map(renderDiagnosisJson).join(',')}]\n` : diagnoses.map(renderDiagnosis).join(''),
  )
  return diagnoses.some(({ start, problems }) => start.kind !== 'Starts' || problems.length > 0)
    ? EXIT.violated
    : EXIT.held
}

/** Returns an error message if two locations have the same directory or the same server id. */
const findDuplicate = (locations: readonly Location[]): string | undefined => {
  for (const [index, one] of locations.entries())
    for (const other of locations.slice(index + 1)) {
      if (one.dataDirectory === other.dataDirectory) return `${one.name} and ${other.name} are the same directory`
      if (one.server !== undefined && one.server === other.server)
        return `${one.name} and ${other.name} both belong to server ${one.server}. Pass one directory per server.`
    }
  return undefined
}
