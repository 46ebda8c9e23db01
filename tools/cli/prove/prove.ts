/** Implements `zab prove`, which builds the proofs about the source in a temporary directory. */
import { spawnSync } from 'node:child_process'
import path from 'node:path'
import type { Verdict } from '../../../proofs/source/verdict.js'
import { showProblem } from '../../../proofs/source/verdict.js'
import { readProjectFile, checkout, isCheckout } from '../../../src/host/node/project.js'
import { stopOnSignal } from '../command.js'
import { EXIT } from '../exit-code.js'
import { zabCommand } from '../invocation.js'
import { printResult, reportUsageError } from '../output.js'
import { makeProgressLine } from '../progress-line.js'
import { reportInterruption } from '../task.js'

/** The CPU time that building and replaying the proofs takes. */
const DURATION = 'five to ten minutes'

const NEEDS_CHECKOUT =
  'this package lacks the proofs and the source of src/core. Run `npm run zab -- prove` in a checkout of the repository.'

const NEEDS_LEAN = "Lean's build tool, lake, is not on PATH or does not start."

/** A search that takes a second, and includes a crash and a change of leader. */
const EXPLORE = ['explore', '--servers', '2', '--restarts', '1']

const REMEDY = 'If your change is harmless, see proofs/repair.md.'

/** The parsed options of `zab prove`. */
export interface Flags {
  readonly jobs: number
  readonly json?: true
}

/** The output of `--json`. */
interface Result extends Verdict {
  readonly proved: boolean
  /** The version of Lean. */
  readonly lean: string
  readonly seconds: number
  /** The Lean files that say what is proved, by their paths in the checkout. */
  readonly trusted: readonly string[]
}

/** Checks the proofs with Lean, prints the verdict and returns the exit code. */
export const prove = async (flags: Flags): Promise<number> => {
  if (!isCheckout(checkout())) return reportUnavailable(NEEDS_CHECKOUT)
  const { lean, pinned } = findVersions()
  if (lean === undefined) return reportUnavailable(`${NEEDS_LEAN} ${howToInstall(pinned)}`)
  if (lean !== pinned) {
    const risk = `the proof may fail with Lean ${lean}, because its tactics change between versions.`
    process.stderr.write(`warning: ${risk} ${howToInstall(pinned)}\n`)
  }
  return proveWith(lean, flags)
}

/** Builds the proofs with the Lean on PATH, whose version is `lean`. */
const proveWith = async (lean: string, flags: Flags): Promise<number> => {
  const stop = stopOnSignal()
  process.on('SIGQUIT', stop.abort)
  // A closed terminal or pipe also stops the build.
  process.stderr.on('error', stop.abort)
  const line = makeProgressLine(process.stderr)
  let status = ''
  const onProgress = (text: string): void => {
    status = text
    line.show(status)
  }
  onProgress(`checking the proofs with Lean ${lean}, which takes ${DURATION} of CPU time`)
  const startMs = performance.now()
  // The package does not include TypeScript's compiler, which the translator needs.
  const { checkSource } = await import('../../../proofs/source/check.js')
  const { trustedFilesOf } = await import('../../../proofs/source/project.js')
  const verdict = await checkSource(checkout(), { jobs: flags.jobs, signal: stop.signal, onProgress })
  line.end()
  if (stop.signal.aborted)
    return reportInterruption(flags, `interrupted, so nothing is proved. The last step was: ${status}`)
  const seconds = Math.round((performance.now() - startMs) / 1000)
  const result = {
    proved: verdict.problems.length === 0,
    lean,
    seconds,
    trusted: trustedFilesOf(checkout()),
    ...verdict,
  }
  await printResult(flags, result, render(result))
  // A failed build does not refute a theorem, so the result is inconclusive.
  return result.proved ? EXIT.held : EXIT.unknown
}

/** Returns the version of the Lean on PATH, if there is one, and the version that the proofs are written for. */
const findVersions = (): { readonly lean: string | undefined; readonly pinned: string } => {
  const project = path.join(checkout(), 'proofs/source')
  // The toolchain file holds a name of the form `leanprover/lean4:vVERSION`.
  const pinned = readProjectFile('proofs/source/lean-toolchain').trim().replace(/^.*:v/, '')
  // If Lean was installed with elan, the file lean-toolchain in this directory selects the version.
  const { stdout, status } = spawnSync('lake', ['--version'], { cwd: project })
  return { lean: status === 0 ? /Lean version ([\w.-]+)/.exec(String(stdout))?.[1] : undefined, pinned }
}

const howToInstall = (version: string): string => `Install Lean ${version} (4 GB) with elan, or run:
  micromamba create -y -p ~/lean -c conda-forge lean4=${version}
  export PATH="$HOME/lean/bin:$PATH"`

/** Says why the proof cannot run here, names a check that can, and returns the exit code. */
const reportUnavailable = (why: string): number =>
  reportUsageError(`${why}\nTo check a small ensemble with only Node, run:\n  ${zabCommand(EXPLORE)}`)

/** Lists the problems if there are any. Otherwise lists the proved theorems with their axioms, and the trusted files. */
const render = ({ proved, lean, seconds, trusted, theorems, problems }: Result): string => {
  if (!proved) return [...problems.map(showProblem), '', `NOT proved. ${REMEDY}`].join('\n')
  const libraries = [...new Set(theorems.map(({ name }) => name.replace(/\..*/, '')))]
  return [
    ...theorems.map(
      ({ name, statement, axioms }) => `${statement}\n'${name}' depends on axioms: [${axioms.join(', ')}]`,
    ),
    ['The theorems mean only what these trusted files say:', ...trusted].join('\n  '),
    `proved: ${theorems.length} theorems (${libraries.join(', ')}) in ${seconds} s, with Lean ${lean}`,
  ].join('\n\n')
}
