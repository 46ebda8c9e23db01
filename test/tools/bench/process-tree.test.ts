/** Checks that an interrupted row of the table of growth leaves no server behind. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { expect, it } from 'vitest'
import { isAlive, killTree } from '../../../tools/bench/growth/process-tree.js'

it('ends a descendant that has a process group of its own', async () => {
  const parent = spawn(process.execPath, [
    '-e',
    `console.log(String(require('node:child_process').spawn('sleep', ['60'], { detached: true }).pid))`,
  ])
  const pids = [parent.pid ?? expect.unreachable(), Number(String(await once(parent.stdout, 'data')))] as const
  expect(pids.map(isAlive)).toEqual([true, true])
  await killTree(pids[0])
  expect(pids.map(isAlive)).toEqual([false, false])
})
