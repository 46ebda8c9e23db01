/**
 * Generates `spec/vectors/traces`. Each case has the server traces of a simulated run, and the expected verdict. The cases
 * cover correct runs and known bugs. The trace of a bug ends at the first violation.
 */
import { mkdirSync, readdirSync, rmSync, writeFileSync } from 'node:fs'
import { isLeft } from 'fp-ts/lib/Either.js'
import { readLine } from '../../../oracle/trace/codec.js'
import { checkTraces } from '../../../oracle/trace/checker.js'
import type { Bug } from '../../../proofs/museum/bug.js'
import { catalogue } from '../../../proofs/museum/catalogue.js'
import { simulateFiles } from '../../oracle/trace/simulated.js'

const FOLDER = new URL('../../../spec/vectors/traces/', import.meta.url)
const SEEDS = 40
const COMMANDS = 25
/** Longer counterexamples are omitted because they are too hard to read. */
const MAX_LINES = 400

interface Vector {
  readonly name: string
  readonly verdict: string
  readonly clauses: readonly string[]
  /** The trace lines, by server id. */
  readonly files: ReadonlyMap<number, readonly string[]>
}

/** Checks the traces and keeps only the lines that the checker read. The checker stops at the first violation. */
const checkRun = async (name: string, files: ReadonlyMap<number, readonly string[]>): Promise<Vector> => {
  const positions = new Map<number, number>()
  const sources = [...files].map(([server, lines]) => ({
    name: `server.${server}`,
    next: () => {
      const at = positions.get(server) ?? 0
      const text = lines[at]
      if (text === undefined) return Promise.resolve(undefined)
      positions.set(server, at + 1)
      const read = readLine(text)
      return isLeft(read) ? Promise.reject(new Error(read.left)) : Promise.resolve({ line: at + 1, value: read.right })
    },
  }))
  const verdict = await checkTraces(sources)
  const seen = [...files].map(([server, lines]) => [server, lines.slice(0, positions.get(server))] as const)
  return {
    name,
    verdict: verdict.kind,
    clauses: verdict.kind === 'Violation' ? verdict.clauses : [],
    files: new Map(seen),
  }
}

const sizeOf = ({ files }: Vector): number => [...files.values()].reduce((sum, lines) => sum + lines.length, 0)

const vectors: Vector[] = []
for (const seed of [1, 2]) vectors.push(await checkRun(`held-${seed}`, simulateFiles({}, seed, COMMANDS)))
for (const [id, { variation }] of Object.entries<Bug>(catalogue)) {
  const found: Vector[] = []
  for (let seed = 1; seed <= SEEDS; seed += 1) {
    const vector = await checkRun(id, simulateFiles(variation, seed, COMMANDS))
    if (vector.verdict === 'Violation') found.push(vector)
  }
  const [shortest] = found.toSorted((one, other) => sizeOf(one) - sizeOf(other))
  if (shortest !== undefined && sizeOf(shortest) <= MAX_LINES) vectors.push(shortest)
}
for (const name of readdirSync(FOLDER, { withFileTypes: true }))
  if (name.isDirectory()) rmSync(new URL(name.name, FOLDER), { recursive: true })
for (const { name, files } of vectors)
  for (const [server, lines] of files) {
    const file = new URL(`${name}/server.${server}.ndjson`, FOLDER)
    mkdirSync(new URL('.', file), { recursive: true })
    writeFileSync(file, `${lines.join('\n')}\n`)
  }
const verdicts = vectors.map(({ name, verdict, clauses }) => ({ name, verdict, clauses }))
writeFileSync(new URL('verdicts.json', FOLDER), `${JSON.stringify({ version: 1, verdicts }, undefined, 2)}\n`)
process.stdout.write(`${vectors.length} traces\n`)
