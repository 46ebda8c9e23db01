/** Tests the worker threads of `zab fuzz`. server-search.test.ts covers the order of their results. */
import { spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { Worker } from 'node:worker_threads'
import { expect, it } from 'vitest'
import { defaultJobs, inThreads, WorkerDeath } from '../../../../tools/cli/fuzz/workers.js'
import { zabProgram } from '../../../support/zab-process.js'

const GIB = 2 ** 30

it.each([
  [2, 16 * GIB, 2],
  [64, GIB, 2],
  [64, GIB / 4, 1],
])('uses, with %i cores and %i bytes, %i workers', (cores, bytes, jobs) => {
  expect(defaultJobs(cores, bytes)).toBe(jobs)
})

it.each([
  ['exits in a case', "require('node:worker_threads').parentPort.on('message', () => process.exit(0))"],
  ['throws in a case', "require('node:worker_threads').parentPort.on('message', () => { throw new Error('x') })"],
  ['has exited before its case', ''],
])('fails the case of a worker that %s', async (_, program) => {
  const thread = new Worker(program, { eval: true })
  const { all } = inThreads([thread])
  if (program === '') await once(thread, 'exit')
  await expect(all[0]?.({ level: 'world', seed: 1, number: 0 })).rejects.toBeInstanceOf(WorkerDeath)
})

it.each([
  [0, ['--cases', '4']],
  [1, ['--bug', 'ZK-1367', '--cases', '50', '--shrink', '2m']],
])('gives the result %i of %j with one worker and with three', { tags: 'gate' }, (code, options) => {
  const [one, three] = ['1', '3'].map((jobs): unknown => {
    const args = [zabProgram(), 'fuzz', ...options, '--json', '--jobs', jobs]
    const { status, stdout } = spawnSync(process.execPath, args, { encoding: 'utf8' })
    expect(status).toBe(code)
    return { ...JSON.parse(stdout), elapsedMs: undefined }
  })
  expect(three).toEqual(one)
})
