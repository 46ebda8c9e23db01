/** Tests that the translator refuses, with file and line, what it would translate wrongly. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { isLeft } from 'fp-ts/lib/Either.js'
import { describe, expect, it } from 'vitest'
import { loadCore, readModule, translate } from '../../../proofs/source/translator/translate.js'
import { ROOT } from '../../support/server-process.js'

/** Each value type-checks. */
const REFUSED = Object.entries({
  'a loop': '(n: number) => { while (n > 0) return 1; return 0 }',
  'a mutable variable': '() => { let n = 1; return n }',
  'an assignment': '(a: { n: number }) => (a.n = 1)',
  'a mutating method': '(a: number[]) => a.push(1)',
  'a cast': '(a: unknown) => a as number',
  'a non-null assertion': '(a?: number) => a!',
  null: '(a: number | null) => a ?? 1',
  truthiness: '(n: number) => (n ? 1 : 2)',
  '`&&` on a number': '(n?: number) => n && { n }',
  'a truthy predicate': '(a: { n: number }[]) => a.filter((each) => each.n)',
  'loose equality': '(a: number, b: number) => a == b',
  'a fraction': '() => 0.5',
  'a comparison of strings': '(a: string, b: string) => a < b',
  'a boolean in a template': `(a: boolean) => \`\${a}\``,
  'the length of a string or an array': '(a: string | number[]) => a.length',
  'a pattern for the length of an array': '({ length }: number[]) => length',
  'the length of an optional array': '(a?: number[]) => a?.length',
  'an optional call': '(a?: { b: number[] }) => a?.b.includes(1)',
  'a spread of an array into an object': '(a: number[]) => ({ ...a })',
  'a spread of a string': '(a: string | string[]) => [...a]',
  'an arbitrary key': '(a: Record<string, number>, key: string) => a[key]',
  'a new prototype': '(a: { n: number }) => ({ __proto__: a })',
  'a function in an object': '() => ({ run: (n: number) => n })',
  'an index in a callback': '(a: number[]) => a.map((n, index) => n + index)',
  'a default parameter that would receive an index': '(a: number[]) => a.map(withDefault)',
  'a rest parameter': '(...all: number[]) => all',
  'a spread among arguments': '(a: number[]) => Math.max(0, ...a)',
  'too few arguments': '(n: number) => Math.min(n)',
  '`reduce` without a start': '(a: { n: number }[]) => a.reduce((first, _) => first)',
  '`toSpliced` without an element': '(a: number[]) => a.toSpliced(0, 1)',
  '`toSorted` without a comparator': '(a: number[]) => a.toSorted()',
  '`toSorted` of optional elements': '(a: (number | undefined)[]) => a.toSorted((x, y) => (y ?? 0) - (x ?? 0))',
  '`toSorted` of any type': '<T>(a: T[], compare: (x: T, y: T) => number) => a.toSorted(compare)',
  '`set` on a Map that others can reach': '(a: Map<number, number>) => a.set(1, 2)',
  'keys of any type': '<K>(a: Map<K, number>, key: K) => new Map(a).set(key, 1)',
  '`has` of a Set': '(a: Set<number>) => a.has(1)',
  '`keys` of an array': '(a: number[]) => [...a.keys()]',
  'a stored iterator': '(a: Map<number, number>) => { const keys = a.keys(); return [...keys, ...keys] }',
  'objects as keys': '(a: { n: number }[]) => new Set(a)',
  '`flatMap` to Sets': '(a: Set<number>[]) => a.flatMap((each) => each)',
  'a switch that is not exhaustive': "(a: 'x' | 'y') => { switch (a) { case 'x': return 1 } return 2 }",
  'a break': "(a: 'x' | 'y') => { switch (a) { case 'x': break; default: return 1 } return 2 }",
  'a default case in front': "(a: 'x' | 'y') => { switch (a) { default: return 1; case 'x': return 2 } }",
  'the length of an ArrayLike': '(a: ArrayLike<number>) => a.length',
  'the length of a mapped array type': '(a: Readonly<number[] & { 0: number }>) => a.length',
  'the length of a part of an array type': "(a: Pick<number[], 'length'>) => a.length",
  'the size of a mapped Set type': '(a: Readonly<Set<number>>) => a.size',
  'an inherited property': '(a: { n: number }) => a.constructor === undefined',
  'an inherited key': "(a: { n: number }, key: 'valueOf') => a[key] === undefined",
  'an object with the type of a library': '() => fakeMath.min(1, 2)',
  'a guard of computed premises': "() => boxed().config.rules.premises['DISC-4.newer'](1, 5)",
  'a comparison of objects': '(a: { n: number }) => ({ ...a }) === a',
  'a comparison of values of any type': '<T>(a: T, b: T) => a !== b',
  'a switch on objects': '(a: number[], b: number[]) => { switch (a) { case b: return 1; default: return 2 } }',
  'a division': '(n: number) => n / 2 > 1',
  Infinity: '(n: number) => n < Infinity',
  'an async function': 'async () => 1',
})

/** Each file type-checks, and no root uses it. */
const REFUSED_FILES = Object.entries({
  'a hidden type error': "// @ts-expect-error\nexport const n: number = ''",
  'an ignored line': "// @ts-ignore\nexport const n: number = ''",
  'an unchecked file': '// @ts-nocheck',
  'the type any': 'export type Loose = { n: any }',
  'a top-level call': "Reflect.set(Math, 'min', 2)",
  'a call inside Object.freeze': "Object.freeze({ done: Reflect.set(Math, 'min', 2) })",
  'a top-level pattern': "export const [done = Reflect.set(Math, 'min', 2)] = []",
  'a top-level variable': 'export let n = 1',
  'a function declaration': 'export function declared() { return 1 }',
  'a declared constant': 'export declare const n: number',
  'a new type guard': "export const isEarly = (a: 'x' | 'y', n: number): a is 'x' => a === 'x' && n < 3",
  'a changed type guard': "export const isLeading = (a: 'x' | 'y'): a is 'x' => a === 'y'",
  'a direct call of a one-sided guard': 'export const is = (a: unknown) => Array.isArray(a)',
  'a replaced guard': "export const lax = (all: Premises) => ({ ...all, 'DISC-4.newer': () => true })",
  'other rules': 'export const lax = (premises: Premises) => ({ premises })',
  'a config with other rules': 'export const lax = (config: CoreConfig, rules: Rules) => ({ ...config, rules })',
  'rules from a call': 'export const lax = (make: () => Rules) => make()',
})

const IMPORT = "import type { CoreConfig } from './config.js'; import type { Premises, Rules } from './rules.js'"
const TYPES = `${IMPORT}; export type Used = [CoreConfig, Premises, Rules]`

const ACCEPTED = {
  floor: '(n: number, other?: number) => Math.floor(n / 2) === other',
  guard: "({ rules }: CoreConfig) => rules.premises['DISC-4.newer'](1, 5)",
  inner: '(n: number, is: boolean) => { if (is) { const n = 1; if (n > 0) return n } return n }',
  shadowed: '(Infinity: number) => Infinity',
  copy: '(a?: { n: number }) => ({ ...a })',
}

const FILE = 'src/core/example.ts'
const SOURCE = [
  ...REFUSED.map(([, value], index) => `export const refused${index} = ${value}`),
  ...Object.entries(ACCEPTED).map(([name, value]) => `export const ${name} = ${value}`),
  'const withDefault = (n: number, more = 0) => n + more',
  "const fakeMath: Pick<Math, 'min'> = { min: () => 0 }",
  'const boxed = (): { config: CoreConfig } => boxed()',
  TYPES,
  'export const ping = (n: number): number => pong(n)',
  'const pong = (n: number): number => ping(n)',
]

describe('the translator', { tags: 'gate' }, () => {
  const load = (lines: readonly string[]) => loadCore(ROOT, new Map([[FILE, lines.join('\n')]]))
  let program: ReturnType<typeof load> | undefined
  /** Returns the place of the refusal, or the Lean code. */
  const resultOf = (name: string): string | undefined => {
    program ??= load(SOURCE)
    const translation = translate(program, [`Core.Example.${name}`])
    return isLeft(translation) ? translation.left.place : translation.right.at(-1)?.code
  }

  it.each(REFUSED.map(([title], index) => [title, index] as const))('refuses %s', (_, index) => {
    expect(resultOf(`refused${index}`)).toBe(`${FILE}:${index + 1}`)
  })

  it('names the function that it refuses', () => {
    program ??= load(SOURCE)
    const translation = translate(program, ['Core.Example.refused0'])
    expect(isLeft(translation) && translation.left.reason).toMatch(/^refused0: /)
  })

  it('refuses mutual recursion', () => {
    expect(resultOf('ping')).toBe(`${FILE}:${SOURCE.length}`)
  })

  it('refuses a root that does not exist', () => {
    expect(resultOf('missing')).toBe('src/core')
  })

  it('refuses a root whose name is exported for another function', () => {
    const lines = ['const safe = (n: number) => n', 'const wrong = (n: number) => -safe(n)', 'export { wrong as safe }']
    expect(translate(load(lines), ['Core.Example.safe'])).toMatchObject({ left: { place: 'src/core' } })
  })

  it('refuses a source with a type error', () => {
    const translation = translate(load(['', "export const n: number = ''"]), [])
    expect(translation).toMatchObject({ left: { place: `${FILE}:2` } })
  })

  it('refuses an unused constant whose value has an effect', () => {
    const translation = translate(load(['', "export const done = Reflect.set(Math, 'min', 2)"]), [])
    expect(translation).toMatchObject({ left: { place: `${FILE}:2` } })
  })

  it('refuses production rules with a replaced guard', () => {
    const file = 'src/core/rules.ts'
    const lines = readFileSync(join(ROOT, file), 'utf8').trimEnd().split('\n')
    const lax = "export const rules: Rules = { premises: { ...premises, 'BCAST-5.quorum': () => true } }"
    const translation = translate(loadCore(ROOT, new Map([[file, lines.with(-1, lax).join('\n')]])), [])
    expect(translation).toMatchObject({ left: { place: `${file}:${lines.length}` } })
  })

  it('translates a premise to the guard in rules.ts', () => {
    expect(resultOf('guard')).toContain('Core.Rules.«DISC-4.newer»')
  })

  it('accepts a rounded division and a comparison with an optional number', () => {
    expect(resultOf('floor')).toMatch(/Js\.same .*Int\.fdiv/)
  })

  it('keeps a name of an inner block from hiding an outer one', () => {
    expect(resultOf('inner')).toMatch(/let n' .*then\nn'\nelse n\)/s)
  })

  it('recognizes a library name by its declaration', () => {
    expect(resultOf('shadowed')).toContain('fun (Infinity : Int)')
  })

  it('translates a spread of undefined to an object', () => {
    expect(resultOf('copy')).toContain('V.empty.merge')
  })
})

describe('the rules for files', { tags: 'gate' }, () => {
  const nameOf = (index: number): string => `src/core/example${index}.ts`
  const files = new Map(REFUSED_FILES.map(([, text], index) => [nameOf(index), `${TYPES}\n${text}`]))
  let program: ReturnType<typeof loadCore> | undefined

  it.each(REFUSED_FILES.map(([title], index) => [title, nameOf(index)] as const))('refuse %s', (_, name) => {
    program ??= loadCore(ROOT, files)
    const file = program.getSourceFile(join(ROOT, name))
    expect(program.getSemanticDiagnostics(file)).toHaveLength(0)
    expect(file && readModule(program, file)).toMatchObject({ left: { place: `${name}:2` } })
  })
})
