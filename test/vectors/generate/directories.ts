/**
 * Generates `spec/vectors/directories`. Each case has the data directories of a simulated ensemble after all servers crash
 * at once, and the expected verdict. The cases cover correct runs and the known bugs that are visible on disk.
 */
import { mkdirSync, readdirSync, rmSync, writeFileSync } from 'node:fs'
import type { Verdict } from '../../../oracle/verdict.js'
import type { Variation } from '../../../proofs/museum/bug.js'
import { catalogue } from '../../../proofs/museum/catalogue.js'
import type { Disks } from '../../oracle/directories/simulated.js'
import { disksOf, checkFiles } from '../../oracle/directories/simulated.js'
import { refutedBy } from '../../oracle/protocol/refuted.js'

const FOLDER = new URL('../../../spec/vectors/directories/', import.meta.url)
const SEEDS = 60
const COMMANDS = 25
const SERVERS = 3

interface Vector {
  readonly name: string
  readonly disks: Disks
  readonly verdict: Verdict
}

const sizeOf = ({ disks }: Vector): number =>
  [...disks.servers.values()].flatMap((files) => [...files.values()]).reduce((sum, { length }) => sum + length, 0)

/** Returns the smallest case for which checking the data files gives the expected verdict. */
const smallest = async (
  name: string,
  variation: Variation,
  wanted: (verdict: Verdict) => boolean,
): Promise<readonly Vector[]> => {
  const found: Vector[] = []
  for (let seed = 1; seed <= SEEDS; seed += 1)
    for (const { servers, voters } of disksOf(variation, seed, COMMANDS)) {
      const disks = { servers, voters, acknowledged: [] }
      if (servers.size !== SERVERS || voters.length !== SERVERS) continue
      const verdict = await checkFiles(disks)
      if (wanted(verdict)) found.push({ name, disks, verdict })
    }
  return found.toSorted((one, other) => sizeOf(one) - sizeOf(other)).slice(0, 1)
}

const vectors: Vector[] = [
  ...(await smallest('held', {}, ({ kind }) => kind === 'Consistent')),
  ...(await smallest('held-after-falls', { schedule: 'crashesDuringSync' }, ({ kind }) => kind === 'Consistent')),
]
for (const [id] of refutedBy('disks')) {
  const { variation, breaks } = catalogue[id]
  const isBroken = (clause: string): boolean => breaks.some((each) => each === clause)
  const isDetected = (verdict: Verdict): boolean => verdict.kind === 'Violation' && verdict.clauses.some(isBroken)
  vectors.push(...(await smallest(id, variation, isDetected)))
}
for (const each of readdirSync(FOLDER, { withFileTypes: true }))
  if (each.isDirectory()) rmSync(new URL(each.name, FOLDER), { recursive: true })
for (const { name, disks } of vectors)
  for (const [server, files] of disks.servers) {
    const directory = new URL(`${name}/server.${server}/`, FOLDER)
    mkdirSync(new URL('version-2/', directory), { recursive: true })
    writeFileSync(new URL('myid', directory), `${server}\n`)
    for (const [file, bytes] of files) writeFileSync(new URL(`version-2/${file}`, directory), bytes)
  }
const verdicts = vectors.map(({ name, verdict }) => ({
  name,
  verdict: verdict.kind,
  clauses: verdict.kind === 'Violation' ? verdict.clauses : [],
}))
writeFileSync(new URL('verdicts.json', FOLDER), `${JSON.stringify({ version: 1, verdicts }, undefined, 2)}\n`)
process.stdout.write(`${vectors.length} cases\n`)
