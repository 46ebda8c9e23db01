/** Checks that every id that a checker prints is a documented clause or invariant. */
import { fileURLToPath } from 'node:url'
import { describe, expect, it } from 'vitest'
import { readInvariants } from '../../tools/cli/clauses/clause-files.js'
import type { SourceText } from '../../spec/clauses/parse.js'
import { readClauses, readSources } from './sources.js'

const root = fileURLToPath(new URL('../..', import.meta.url))
const invariants = readInvariants(root)
const known = new Set([...readClauses(), ...invariants].map(({ id }) => id))

/** Ids that denote an inconclusive check rather than a violation. */
const VERDICTS = new Set(['UNKNOWN'])

/** Matches the id argument of a report, and any string that looks like an id. */
const PATTERNS = [/\b(?:report|violated)\(\s*(?:world,\s*)?([^,`]*),/g, /('(?!ZK-)(?:[A-Z]+-\d+|[HEQK]\d)')/g]

/** Returns the ids in a source text. */
const idsIn = (text: string): readonly string[] =>
  PATTERNS.flatMap((pattern) => Array.from(text.matchAll(pattern), ([, argument = '']) => argument)).flatMap(
    (argument) => Array.from(argument.matchAll(/'([A-Z][\w-]*)/g), ([, id = '']) => id),
  )

const unknownIn = (sources: readonly SourceText[]): readonly string[] =>
  sources.flatMap(({ file, text }) =>
    idsIn(text).flatMap((id) => (known.has(id) || VERDICTS.has(id) ? [] : [`${file}: ${id}`])),
  )

describe('ids that checkers print', () => {
  it('are clauses or invariants', () => {
    expect(unknownIn(readSources('model', 'proofs', 'simulation', 'oracle'))).toEqual([])
  })

  it('are recognized in every supported syntax', () => {
    const text = [
      "report('H1', `a`)\nreport(\n  'H9',\n  `b`)",
      "report(world, isOld ? 'LIVELOCK' : 'DEADLOCK', `c`)",
      "adopted(context, server, epoch, 'RECV-99')",
    ].join('\n')
    expect(new Set(unknownIn([{ file: 'x.ts', text }]))).toEqual(
      new Set(['x.ts: H9', 'x.ts: DEADLOCK', 'x.ts: RECV-99']),
    )
  })
})
