/** Reads the output of `lake build` and decides whether Lean has proved the theorems. */
import type { Files, Statements } from './modules.js'

/** The axioms of Lean's standard logic. An unfinished proof also depends on `sorryAx`. */
const STANDARD_AXIOMS: readonly string[] = ['propext', 'Classical.choice', 'Quot.sound']

/** A theorem that Lean has accepted, and the axioms that its proof depends on. */
export interface Theorem {
  readonly name: string
  /** The theorem as Lean prints it, starting with its name. */
  readonly statement: string
  readonly axioms: readonly string[]
}

/** A reason why the theorems are not proved. A failed proof does not show that a theorem is false. */
export type Problem =
  /** Lean rejects a declaration. `place` is `file:line`. */
  | { readonly kind: 'Rejected'; readonly place: string; readonly declaration: string; readonly message: string }
  | { readonly kind: 'NonstandardAxiom'; readonly theorem: string; readonly axiom: string }
  | { readonly kind: 'WrongStatement'; readonly theorem: string; readonly statement: string }
  /** The build failed, or did not print a theorem, without rejecting a declaration. */
  | { readonly kind: 'Incomplete'; readonly output: string }
  /** A checked-in module differs from the generated one, so readers would not see the text that Lean checked. */
  | { readonly kind: 'Outdated'; readonly file: string }

/** The theorems are proved only if `problems` is empty. */
export interface Verdict {
  readonly theorems: readonly Theorem[]
  readonly problems: readonly Problem[]
}

/** The result of running `lake build`. `output` combines both streams. */
export interface Build {
  readonly isSuccess: boolean
  readonly output: string
}

/** Returns the verdict on a build of the given files, which must prove the given statements. */
export const verdictOf = (statements: Statements, files: Files, { isSuccess, output }: Build): Verdict => {
  const theorems = [...statements.keys()].flatMap((name) => findTheorem(name, output) ?? [])
  const problems = [
    ...findRejections(files, output),
    ...theorems.flatMap(({ name, axioms }) =>
      axioms
        .filter((axiom) => !STANDARD_AXIOMS.includes(axiom))
        .map((axiom): Problem => ({ kind: 'NonstandardAxiom', theorem: name, axiom })),
    ),
    ...theorems
      .filter(({ name, statement }) => statement.replace(/\s+/g, ' ') !== `${name} ${statements.get(name) ?? ''}`)
      .map(({ name, statement }): Problem => ({ kind: 'WrongStatement', theorem: name, statement })),
  ]
  // An incomplete build must never yield an empty problem list, because that would count as a proof.
  const isComplete = isSuccess && theorems.length === statements.size
  return { theorems, problems: isComplete || problems.length > 0 ? problems : [{ kind: 'Incomplete', output }] }
}

/** Extracts a theorem's statement and axioms from Lean's output. Returns undefined unless Lean printed both. */
const findTheorem = (name: string, output: string): Theorem | undefined => {
  // A message continues on indented lines.
  const messages = [...output.matchAll(/^info: Zab\.lean:\d+:\d+: (.*(?:\n .*)*)/gm)].map(([, text = '']) => text)
  const statement = messages.find((text) => text.startsWith(`${name} `))
  if (statement === undefined) return undefined
  if (messages.includes(`'${name}' does not depend on any axioms`)) return { name, statement, axioms: [] }
  const prefix = `'${name}' depends on axioms: [`
  const list = messages.find((text) => text.startsWith(prefix) && text.endsWith(']'))?.slice(prefix.length, -1)
  return list === undefined ? undefined : { name, statement, axioms: list.split(',').map((axiom) => axiom.trim()) }
}

const DECLARATION = /^(?:noncomputable )?(?:theorem|def|abbrev|structure|inductive) (\S+)/

/** Returns one problem per Lean error, attributed to the last declaration that starts at or before the error's line. */
const findRejections = (files: Files, output: string): readonly Problem[] =>
  [...output.matchAll(/^error: ([\w/]+\.lean):(\d+):\d+: (.*)/gm)].map(([, file = '', line = '', message = '']) => {
    const before = (files.get(file) ?? '').split('\n').slice(0, Number(line))
    const declarations = before.flatMap((text) => DECLARATION.exec(text)?.[1] ?? [])
    return { kind: 'Rejected', place: `${file}:${line}`, declaration: declarations.at(-1) ?? '', message }
  })

const REGENERATE = 'ZAB_GOLDEN=write npx vitest run test/proofs/lean/modules.test.ts'

/** Describes a problem and, if there is one, its remedy. */
export const showProblem = (problem: Problem): string => {
  switch (problem.kind) {
    case 'Rejected':
      return `${problem.place}: ${problem.declaration}: ${problem.message}`
    case 'NonstandardAxiom':
      return `${problem.theorem} depends on the nonstandard axiom ${problem.axiom}`
    case 'WrongStatement':
      return `${problem.theorem} differs from its statement in proofs/lean/projects.ts. Lean proved:\n${problem.statement}`
    case 'Incomplete':
      return `Lean did not check all theorems. It printed:\n${problem.output.trimEnd()}`
    case 'Outdated':
      return `proofs/lean/${problem.file} differs from the generated module. To update it, run: ${REGENERATE}`
  }
}
