/** Implements `zab prove --lean`, which builds each Lean proof in a temporary directory. */
import { spawnSync } from 'node:child_process'
import { existsSync, readFileSync } from 'node:fs'
import path from 'node:path'
import { renderGuarantees } from '../../../proofs/induction/report.js'
import type { Files, Project } from '../../../proofs/lean/modules.js'
import { generateModules, handwrittenFilesOf } from '../../../proofs/lean/modules.js'
import { abstractProject, protocolProject } from '../../../proofs/lean/projects.js'
import type { Problem, Verdict } from '../../../proofs/lean/verdict.js'
import { showProblem, verdictOf } from '../../../proofs/lean/verdict.js'
import { properties } from '../../../spec/properties.js'
import { checkout } from '../../../src/shell/node/project.js'
import { stopOnSignal } from '../command.js'
import { EXIT } from '../exit-code.js'
import { printResult, reportUsageError } from '../output.js'
import { makeProgressLine } from '../progress-line.js'
import { reportInterruption } from '../task.js'
import type { Flags, LeanSystemName } from './flags.js'
import type { Subject } from './subjects.js'
import type { BuildOptions } from '../../../proofs/solvers/lake.js'
import { buildWithLake } from '../../../proofs/solvers/lake.js'

const read = (file: string): string => readFileSync(path.join(checkout(), 'proofs/lean', file), 'utf8')

const PROJECTS = { protocol: protocolProject, abstract: abstractProject } as const

/** The CPU time that building and replaying each proof takes. */
const DURATIONS = {
  protocol: 'about four minutes',
  abstract: 'about two minutes',
  source: 'about four minutes',
} as const

const NEEDS_CHECKOUT = 'the theorems about the source need src/core, which this package lacks. Run zab in a checkout.'

/** Returns the generated modules together with the hand-written files. Throws if one of the latter is missing. */
export const filesOf = (project: Project): Files =>
  new Map([...handwrittenFilesOf(project).map((file) => [file, read(file)] as const), ...generateModules(project)])

/** The verdict on one system. */
interface Result extends Verdict {
  readonly proved: boolean
  readonly system: LeanSystemName
  /** The version of Lean. */
  readonly lean: string
  readonly seconds: number
}

/** Checks each proof with Lean, prints the verdicts and returns the exit code. */
export const proveWithLean = async (subjects: readonly Subject[], flags: Flags): Promise<number> => {
  const hasSource = existsSync(path.join(checkout(), 'src/core'))
  if (flags.system === 'source' && !hasSource) return reportUsageError(NEEDS_CHECKOUT)
  const lean = findLean()
  if (lean === undefined) return EXIT.usage
  const wantsSource = flags.system === undefined || flags.system === 'source'
  if (wantsSource && !hasSource) process.stderr.write(`warning: NOT checked: ${NEEDS_CHECKOUT}\n`)
  const systems = [...subjects.map(({ name }) => name), ...(wantsSource && hasSource ? (['source'] as const) : [])]
  const stop = stopOnSignal()
  process.on('SIGQUIT', stop.abort)
  // A closed terminal or pipe also stops the build.
  process.stderr.on('error', stop.abort)
  const line = makeProgressLine(process.stderr)
  const results: Result[] = []
  for (const system of systems) {
    let status = ''
    const onProgress = (text: string): void => {
      status = `${system}: ${text}`
      line.show(status)
    }
    onProgress(`checking the proof with Lean ${lean}, which takes ${DURATIONS[system]} of CPU time`)
    const startMs = performance.now()
    const verdict = await check(system, { jobs: flags.jobs, signal: stop.signal, onProgress })
    if (stop.signal.aborted) {
      line.end()
      return reportInterruption(flags, `interrupted: ${status}`)
    }
    const seconds = Math.round((performance.now() - startMs) / 1000)
    results.push({ proved: verdict.problems.length === 0, system, lean, seconds, ...verdict })
  }
  line.end()
  const proved = results.every((result) => result.proved)
  const texts = [...results.map(render), ...(proved && subjects.length > 0 ? [renderGuarantees(properties)] : [])]
  await printResult(flags, results.length > 1 ? results : { ...results[0] }, texts.join('\n\n'))
  // A failed build does not refute the theorem, so the result is inconclusive.
  return proved ? EXIT.held : EXIT.unknown
}

/** Generates one proof from the specification or the source, and builds it. */
const check = async (system: LeanSystemName, options: BuildOptions): Promise<Verdict> => {
  if (system === 'source') {
    // The package does not include TypeScript's compiler, which the translator needs.
    const { checkSource } = await import('../../../proofs/source/check.js')
    return checkSource(checkout(), options)
  }
  const files = filesOf(PROJECTS[system])
  const { theorems, problems } = verdictOf(PROJECTS[system].statements, files, await buildWithLake(files, options))
  // Only the protocol's modules are checked in.
  return { theorems, problems: [...problems, ...(system === 'protocol' ? findOutdated(files) : [])] }
}

/** Returns the version of Lean on PATH. Unless that is the pinned version, prints how to install the pinned one. */
const findLean = (): string | undefined => {
  // The toolchain file holds a name of the form `leanprover/lean4:vVERSION`.
  const pinned = read('lean-toolchain').trim().replace(/^.*:v/, '')
  // If Lean was installed with elan, the file lean-toolchain in this directory selects the version.
  const { stdout, status } = spawnSync('lake', ['--version'], { cwd: path.join(checkout(), 'proofs/lean') })
  const version = status === 0 ? /Lean version ([\w.-]+)/.exec(String(stdout))?.[1] : undefined
  if (version === pinned) return version
  const problem =
    version === undefined
      ? "error: Lean's build tool, lake, is not on PATH or does not start."
      : `warning: the proof may fail with Lean ${version}, because its tactics change between versions.`
  const remedy = [`micromamba create -y -p ~/lean -c conda-forge lean4=${pinned}`, 'export PATH="$HOME/lean/bin:$PATH"']
  process.stderr.write(`${problem} Install Lean ${pinned} (4 GB) with elan, or run:\n  ${remedy.join('\n  ')}\n`)
  return version
}

/** Returns a problem for each module whose checked-in file is missing or different. */
export const findOutdated = (modules: Files): readonly Problem[] =>
  [...modules]
    .filter(([file, text]) => !existsSync(path.join(checkout(), 'proofs/lean', file)) || read(file) !== text)
    .map(([file]) => ({ kind: 'Outdated', file }))

/** Lists the problems if there are any. Otherwise lists the proved theorems with their axioms. */
const render = ({ proved, system, lean, seconds, theorems, problems }: Result): string => {
  const remedy =
    system === 'source'
      ? 'If the change to src/core is harmless, see "Repair a proof about the source" in CONTRIBUTING.md.'
      : `To look for a counterexample, run with --system ${system} and without --lean.`
  if (!proved) return [...problems.map(showProblem), '', `NOT proved. ${remedy}`].join('\n')
  const summary =
    system === 'source'
      ? `the ${theorems.length} statements of Statements.lean and Functions.lean in proofs/source/Source`
      : `${PROJECTS[system].obligations.length} obligations and the induction`
  return [
    ...theorems.map(
      ({ name, statement, axioms }) => `${statement}\n'${name}' depends on axioms: [${axioms.join(', ')}]`,
    ),
    `proved: ${summary} in ${seconds} s, with Lean ${lean}`,
  ].join('\n\n')
}
