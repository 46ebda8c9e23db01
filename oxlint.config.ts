/**
 * The lint rules that need types. Oxlint runs them on the native compiler, about ten times as fast as ESLint, which has
 * the other rules. Each disabled or tuned rule has a comment with the reason.
 */
import { defineConfig } from 'oxlint'
import tseslint from 'typescript-eslint'

/** Oxlint lacks these rules of the strict set. */
export const ONLY_IN_ESLINT = [
  '@typescript-eslint/no-unsafe-in',
  '@typescript-eslint/no-unused-destructure-type-properties',
]

const OMITTED = [
  // An interface may require a promise from a function that has nothing to await.
  '@typescript-eslint/require-await',
  // The rule assumes that calls do not mutate fields, so it is enabled only for immutable code.
  '@typescript-eslint/no-unnecessary-condition',
  // Source is annotated for its readers, even where the compiler infers the same type.
  '@typescript-eslint/no-unnecessary-type-annotations',
  // The project declares no enum.
  '@typescript-eslint/no-unsafe-enum-assignment',
  // Type parameters that are used once still document what a caller may pass.
  '@typescript-eslint/no-unnecessary-type-parameters',
]

const strict = tseslint.configs.strictTypeCheckedOnly
  .flatMap(({ rules = {} }) => Object.entries(rules))
  .filter(([name]) => name.startsWith('@typescript-eslint/') && ![...ONLY_IN_ESLINT, ...OMITTED].includes(name))

export default defineConfig({
  plugins: ['typescript'],
  categories: { correctness: 'off' },
  options: { typeAware: true },
  // These files are outside tsconfig.json and have no type information.
  ignorePatterns: ['**/*.{js,mjs,cjs}', '/.ci', '/*.config.ts', '/tools/scripts/site'],
  rules: {
    ...Object.fromEntries(strict),
    // Every switch must handle a new event, message or effect, either explicitly or with a default case.
    '@typescript-eslint/switch-exhaustiveness-check': [
      'error',
      { considerDefaultExhaustiveForUnions: true, requireDefaultForNonUnion: true },
    ],
    // Messages often contain numbers. The rule still catches objects and undefined.
    '@typescript-eslint/restrict-template-expressions': ['error', { allowNumber: true, allowBoolean: true }],
    // `() => socket.end()` and an early `return fail(reason)` are clear without extra braces.
    '@typescript-eslint/no-confusing-void-expression': [
      'error',
      { ignoreArrowShorthand: true, ignoreVoidReturningFunctions: true },
    ],
    // Strings are deliberately spread into code points. The rule still catches maps and promises.
    '@typescript-eslint/no-misused-spread': ['error', { allow: ['string'] }],
  },
  overrides: [
    {
      files: ['src/{core,text,collections,addresses,membership,service,server}/**/*.ts', 'spec/**/*.ts'],
      rules: {
        // Some loops are clearest as `while (true)` with an exit in the body.
        '@typescript-eslint/no-unnecessary-condition': [
          'error',
          { allowConstantLoopConditions: 'only-allowed-literals' },
        ],
      },
    },
    {
      // Tests inspect untyped JSON.
      files: ['test/**/*.ts'],
      rules: { '@typescript-eslint/no-unsafe-assignment': 'off', '@typescript-eslint/no-unsafe-member-access': 'off' },
    },
  ],
})
