import { expect, it } from 'vitest'
import { checkEnsemble } from '../../../src/operator/survey/check-ensemble.js'
import { reportsIn, type Situation } from '../members/reports.js'
import { networkOf, timed } from '../scripted-ensemble.js'

const BROKEN = { 2: { paths: [{ to: 3, problem: 'blocked' }] } }

it.each<[string, Situation, repairedAtMs: number, result: string, seconds: number]>([
  ['a healthy ensemble', {}, 0, 'held', 0],
  ['a path that is tested late', { 2: { paths: [] } }, 1500, 'held', 2],
  ['a path that stays broken', BROKEN, Infinity, 'violated', 3],
  ['a server that is down', { ...BROKEN, down: [3] }, 500, 'violated', 0],
])('asks again only about paths, with %s', async (_, situation, repairedAtMs, result, seconds) => {
  const host = networkOf(() => reportsIn(performance.now() < repairedAtMs ? situation : {}))
  expect(await timed(() => checkEnsemble(host, [{ host: 'h1', port: 2281 }]))).toMatchObject([{ result }, seconds])
})
