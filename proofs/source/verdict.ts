/** Reads the output of `lake build` and decides whether Lean has proved the theorems. */
import type { Build } from './lake.js'

/** The axioms of Lean's standard logic. An unfinished proof also depends on `sorryAx`. */
const STANDARD_AXIOMS: readonly string[] = ['propext', 'Classical.choice', 'Quot.sound']

/** A theorem that Lean has accepted, and the axioms that its proof depends on. */
export interface Theorem {
  readonly name: string
  /** The theorem as Lean prints it, starting with its name. */
  readonly statement: string
  readonly axioms: readonly string[]
}

/** An error of Lean. `file` is relative to proofs/source, and `message` is only the first line. */
export interface LeanError {
  readonly file: string
  readonly line: number
  readonly message: string
}

/** The parts of the proof and of the source that an error concerns. */
export interface Attribution {
  readonly declaration: string
  /** The theorems that the error leaves unproved. */
  readonly theorems: readonly string[]
  /** Each TypeScript function has the form `file:line name`. */
  readonly functions: readonly string[]
  /** A name that the proof mentions and that does not exist, such as `Vote.summaryOf`. */
  readonly missing?: string
}

/** A reason why the theorems are not proved. A failed proof does not show that a theorem is false. */
export type Problem =
  | ({ readonly kind: 'Rejected' } & LeanError & Attribution)
  /** The translator refuses the source at `place`, which is `file:line`. */
  | { readonly kind: 'Untranslatable'; readonly place: string; readonly reason: string }
  | { readonly kind: 'NonstandardAxiom'; readonly theorem: string; readonly axiom: string }
  | { readonly kind: 'WrongStatement'; readonly theorem: string; readonly statement: string }
  /** The build failed, or did not print a theorem, without rejecting a declaration. */
  | { readonly kind: 'Incomplete'; readonly output: string }

/** The theorems are proved only if `problems` is empty. */
export interface Verdict {
  readonly theorems: readonly Theorem[]
  readonly problems: readonly Problem[]
}

/** Returns the verdict on a build that must prove the named theorems. */
export const verdictOf = (
  names: readonly string[],
  { isSuccess, output }: Build,
  attribute: (error: LeanError) => Attribution,
): Verdict => {
  const theorems = names.flatMap((name) => findTheorem(name, output) ?? [])
  const problems = [
    ...findErrors(output).map((error): Problem => ({ kind: 'Rejected', ...error, ...attribute(error) })),
    ...theorems.flatMap(({ name, axioms }) =>
      axioms
        .filter((axiom) => !STANDARD_AXIOMS.includes(axiom))
        .map((axiom): Problem => ({ kind: 'NonstandardAxiom', theorem: name, axiom })),
    ),
    ...theorems
      .filter(({ name, statement }) => statement.replace(/\s+/g, ' ') !== expectedStatementOf(name))
      .map(({ name, statement }): Problem => ({ kind: 'WrongStatement', theorem: name, statement })),
  ]
  // An incomplete build must never yield an empty problem list, because that would count as a proof.
  const isComplete = isSuccess && theorems.length === names.length
  return { theorems, problems: isComplete || problems.length > 0 ? problems : [{ kind: 'Incomplete', output }] }
}

/** The theorem `Ensemble.isSafe` must prove the statement `Ensemble.IsSafe`. See Audit.lean. */
export const expectedStatementOf = (name: string): string =>
  `${name} : ${name.replace(/(?<=\.)\w/g, (initial) => initial.toUpperCase())}`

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

const findErrors = (output: string): readonly LeanError[] =>
  [...output.matchAll(/^error: ([\w/]+\.lean):(\d+):\d+: (.*)/gm)].map(([, file = '', line = '', message = '']) => ({
    file,
    line: Number(line),
    message,
  }))

const RENAME_REMEDY = 'If you renamed, moved or removed this function, update the proof to match.'

/** Replaces Lean's message about a `#guard`, whose first line says nothing. */
const GUARD_FAILS = 'the scenario no longer does what this line expects'

/** Describes a problem and, if there is one, its remedy. */
export const showProblem = (problem: Problem): string => {
  switch (problem.kind) {
    case 'Rejected': {
      const message = problem.declaration === '#guard' ? GUARD_FAILS : problem.message
      return [
        `proofs/source/${problem.file}:${problem.line}: ${problem.declaration}: ${message}`,
        ...problem.theorems.map((theorem) => `  theorem   ${theorem}`),
        ...problem.functions.map((origin) => `  function  ${origin}`),
        ...(problem.missing === undefined ? [] : [`  missing   ${problem.missing}. ${RENAME_REMEDY}`]),
      ].join('\n')
    }
    case 'Untranslatable':
      return `${problem.place}: ${problem.reason}`
    case 'NonstandardAxiom':
      return `${problem.theorem} depends on the nonstandard axiom ${problem.axiom}`
    case 'WrongStatement':
      return `${problem.theorem} does not prove the statement of the same name. Lean proved:\n${problem.statement}`
    case 'Incomplete':
      return `Lean did not check all theorems. It printed:\n${problem.output.trimEnd()}`
  }
}
