/** The rows for `zab/model`. */
import assert from 'node:assert/strict'
import { operation } from 'zab/client'
import type { Operation } from 'zab/model'
import { createService } from 'zab/model'
import { costDuring } from '../cost.js'
import { longPathsIn, siblingsIn, treeIn } from '../inputs.js'
import type { Row, Suite } from '../row.js'

const SESSION = 1n

/** Returns a row that executes requests below `/app`, which must all succeed. */
const rowOf = (feature: string, usual: number, requestsOf: (size: number) => readonly Operation[]): Row => ({
  feature,
  unit: 'nodes',
  usual,
  covers: ['createService'],
  run: (size) => {
    const service = createService()
    const requests = [{ op: 'createSession', timeoutMs: 4000 } as const, operation.create('/app'), ...requestsOf(size)]
    return costDuring(() => {
      for (const request of requests) assert.equal(service.execute(SESSION, request).error, 'OK')
    })
  },
})

const createTree = (size: number): readonly Operation[] =>
  treeIn('/app', size).map(({ data, path }) => operation.create(path, data))

const rows = [
  rowOf('requests', 3000, (size) => [
    ...createTree(size),
    ...treeIn('/app', size)
      .toReversed()
      .flatMap(({ path }): Operation[] => [
        { op: 'getData', path, watch: false },
        { op: 'multi', operations: [operation.check(path, 0), operation.set(path, 'new')] },
        operation.delete(path, 1),
      ]),
  ]),
  rowOf('ephemerals', 3000, (size) => [
    ...siblingsIn('/app', size).map(({ data, path }) => operation.create(path, data, { ephemeral: true })),
    { op: 'getEphemerals', prefix: '/app' },
    { op: 'closeSession' },
    { op: 'createSession', timeoutMs: 4000 },
    operation.delete('/app'),
  ]),
  rowOf('long paths', 100, (size) =>
    longPathsIn('/app', size).flatMap(({ path }) => [operation.create(path), operation.set(path, 'new')]),
  ),
  rowOf('quota', 3000, (size) => [
    operation.create('/zookeeper/quota/app'),
    operation.create('/zookeeper/quota/app/zookeeper_limits', `countHardLimit=${size + 1}`),
    operation.create('/zookeeper/quota/app/zookeeper_stats', 'count=0,bytes=0'),
    ...createTree(size),
  ]),
]

export const suite: Suite = {
  process: 'Warm',
  rows,
  withoutRow: {
    'It has no input with a size.': ['zxid', 'OPEN', 'READ_ONLY', 'permission'],
    'It takes one result.': ['matchesResult', 'showResult'],
  },
}
