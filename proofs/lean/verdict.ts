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

/** Lean rejects a declaration. `place` is `file:line`. */
interface Rejection {
  readonly place: string
  readonly declaration: string
  readonly message: string
}

/** A reason why the theorems are not proved. A failed proof does not show that a theorem is false. */
export type Problem =
  | ({ readonly kind: 'Rejected' } & Rejection)
  /** A rejection in a proof about the source. Each function has the form `file:line name`. */
  | ({
      readonly kind: 'Broken'
      readonly theorems: readonly string[]
      readonly functions: readonly string[]
    } & Rejection)
  /** The translator refuses src/core at `place`, which is `file:line`. */
  | { readonly kind: 'Untranslatable'; readonly place: string; readonly reason: string }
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
  // Only a top-level module counts. A message continues on indented lines.
  const messages = [...output.matchAll(/^info: \w+\.lean:\d+:\d+: (.*(?:\n .*)*)/gm)].map(([, text = '']) => text)
  // A proof can print a line that looks like such a message, so a duplicate never counts. This does not stop a
  // hostile proof, which can run any program.
  const only = (prefix: string): string | undefined => {
    const [first, ...others] = messages.filter((text) => text.startsWith(prefix))
    return others.length === 0 ? first : undefined
  }
  const [statement, report = ''] = [only(`${name} `), only(`'${name}' `)]
  if (statement === undefined) return undefined
  if (report === `'${name}' does not depend on any axioms`) return { name, statement, axioms: [] }
  const list = /^\S+ depends on axioms: \[([^\]]*)\]$/.exec(report)?.[1]
  return list === undefined ? undefined : { name, statement, axioms: list.split(',').map((axiom) => axiom.trim()) }
}

const DECLARATION = /^(?:@\[[^\]]*\] )?(?:noncomputable |private )?(?:theorem|def|abbrev|structure|inductive) (\S+)/

/** Returns the name and the text of the last declaration that starts at or before a line. The first line is 1. */
export const declarationAround = (source: string, line: number): { readonly name: string; readonly text: string } => {
  const lines = source.split('\n')
  const start = lines.findLastIndex((text, index) => index < line && DECLARATION.test(text))
  // The body of a declaration is indented.
  const end = lines.findIndex((text, index) => index >= line && !text.startsWith(' '))
  const text = lines.slice(Math.max(start, 0), end < 0 ? undefined : end).join('\n')
  return { name: DECLARATION.exec(text)?.[1] ?? '', text }
}

/** Returns one problem per Lean error. */
const findRejections = (files: Files, output: string): readonly Problem[] =>
  [...output.matchAll(/^error: ([\w/]+\.lean):(\d+):\d+: (.*)/gm)].map(([, file = '', line = '', message = '']) => {
    const declaration = declarationAround(files.get(file) ?? '', Number(line)).name
    return { kind: 'Rejected', place: `${file}:${line}`, declaration, message }
  })

const REGENERATE = 'ZAB_GOLDEN=write npx vitest run test/proofs/lean/modules.test.ts'

/** Describes a problem and, if there is one, its remedy. */
export const showProblem = (problem: Problem): string => {
  switch (problem.kind) {
    case 'Rejected':
      return `${problem.place}: ${problem.declaration}: ${problem.message}`
    case 'Broken':
      return [
        `proofs/source/${problem.place}: ${problem.declaration}: ${problem.message}`,
        ...problem.theorems.map((theorem) => `  theorem   ${theorem}`),
        ...problem.functions.map((origin) => `  function  ${origin}`),
      ].join('\n')
    case 'Untranslatable':
      return `${problem.place}: ${problem.reason}`
    case 'NonstandardAxiom':
      return `${problem.theorem} depends on the nonstandard axiom ${problem.axiom}`
    case 'WrongStatement':
      return `${problem.theorem} differs from the statement that its project pins. Lean proved:\n${problem.statement}`
    case 'Incomplete':
      return `Lean did not check all theorems. It printed:\n${problem.output.trimEnd()}`
    case 'Outdated':
      return `proofs/lean/${problem.file} differs from the generated module. To update it, run: ${REGENERATE}`
  }
}
