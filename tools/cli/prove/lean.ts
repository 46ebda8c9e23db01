/** Implements `zab prove --lean`, which builds the Lean proof in a temporary directory. */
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
import { printResult } from '../output.js'
import { makeProgressLine } from '../progress-line.js'
import { reportInterruption } from '../task.js'
import type { Flags, SystemName } from './flags.js'
import type { Subject } from './subjects.js'
import { buildWithLake } from '../../../proofs/solvers/lake.js'

const read = (file: string): string => readFileSync(path.join(checkout(), 'proofs/lean', file), 'utf8')

/** The project of each system, and the CPU time that building and replaying it takes. */
const SUBJECTS = {
  protocol: { project: protocolProject, duration: 'about four minutes' },
  abstract: { project: abstractProject, duration: 'about two minutes' },
} as const

/** Returns the generated modules together with the hand-written files. Throws if one of the latter is missing. */
export const filesOf = (project: Project): Files =>
  new Map([...handwrittenFilesOf(project).map((file) => [file, read(file)] as const), ...generateModules(project)])

/** The verdict on one system. */
interface Result extends Verdict {
  readonly proved: boolean
  readonly system: SystemName
  /** The version of Lean. */
  readonly lean: string
  readonly seconds: number
}

/** Generates each proof from the specification, checks it with Lean, prints the verdicts and returns the exit code. */
export const proveWithLean = async (subjects: readonly Subject[], flags: Flags): Promise<number> => {
  const lean = findLean()
  if (lean === undefined) return EXIT.usage
  const stop = stopOnSignal()
  process.on('SIGQUIT', stop.abort)
  // A closed terminal or pipe also stops the build.
  process.stderr.on('error', stop.abort)
  const line = makeProgressLine(process.stderr)
  const results: Result[] = []
  for (const { name: system } of subjects) {
    const { project, duration } = SUBJECTS[system]
    let status = ''
    const onProgress = (text: string): void => {
      status = `${system}: ${text}`
      line.show(status)
    }
    onProgress(`checking the proof with Lean ${lean}, which takes ${duration} of CPU time`)
    const startMs = performance.now()
    const files = filesOf(project)
    const build = await buildWithLake(files, { jobs: flags.jobs, signal: stop.signal, onProgress })
    if (stop.signal.aborted) {
      line.end()
      return reportInterruption(flags, `interrupted: ${status}`)
    }
    const verdict = verdictOf(project.statements, files, build)
    // Only the protocol's modules are checked in.
    const problems = [...verdict.problems, ...(project === protocolProject ? findOutdated(files) : [])]
    const seconds = Math.round((performance.now() - startMs) / 1000)
    results.push({ proved: problems.length === 0, system, lean, seconds, ...verdict, problems })
  }
  line.end()
  const proved = results.every((result) => result.proved)
  const texts = [...results.map(render), ...(proved ? [renderGuarantees(properties)] : [])]
  await printResult(flags, results.length > 1 ? results : { ...results[0] }, texts.join('\n\n'))
  // A failed build does not refute the theorem, so the result is inconclusive.
  return proved ? EXIT.held : EXIT.unknown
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
  const remedy = `To look for a counterexample, run with --system ${system} and without --lean.`
  if (!proved) return [...problems.map(showProblem), '', `NOT proved. ${remedy}`].join('\n')
  const count = SUBJECTS[system].project.obligations.length
  return [
    ...theorems.map(
      ({ name, statement, axioms }) => `${statement}\n'${name}' depends on axioms: [${axioms.join(', ')}]`,
    ),
    `proved: ${count} obligations and the induction in ${seconds} s, with Lean ${lean}`,
  ].join('\n\n')
}
