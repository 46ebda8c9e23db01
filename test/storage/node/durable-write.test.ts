/** Tests how the log's appends become durable on a real file system. Linux shows the flags of a file in /proc. */
import { createHook } from 'node:async_hooks'
import * as fs from 'node:fs'
import { expect, it, onTestFinished } from 'vitest'
import { ZERO, zxid } from '../../../src/core/zxid.js'
import { nodeFileSystem } from '../../../src/storage/node/file-system.js'
import { LogWriter, makeRecordBatch } from '../../../src/storage/log/log-writer.js'
import { StorageStatistics } from '../../../src/storage/statistics.js'
import { temporaryDirectory } from '../../support/ensemble.js'

/** Returns the flags with which this process has opened a file. */
const flagsOf = (location: string): number => {
  const { dev, ino } = fs.statSync(location)
  const descriptor = fs.readdirSync('/proc/self/fd').find((name) => {
    const open = fs.statSync(`/proc/self/fd/${name}`, { throwIfNoEntry: false })
    return open?.dev === dev && open.ino === ino
  })
  const info = fs.readFileSync(`/proc/self/fdinfo/${descriptor}`, 'utf8')
  return Number.parseInt(/^flags:\s+(\d+)/m.exec(info)?.[1] ?? '', 8)
}

/** Returns the number of file operations that `act` sends to the thread pool. */
const countCalls = async (act: () => Promise<void>): Promise<number> => {
  let calls = 0
  const hook = createHook({ init: (_id, type) => (calls += type === 'FSREQCALLBACK' ? 1 : 0) }).enable()
  await act().finally(() => hook.disable())
  return calls
}

it.each([
  { platform: 'linux', forceSync: true, hasFlag: true, calls: 1 },
  { platform: 'linux', forceSync: false, hasFlag: false, calls: 1 },
  { platform: 'darwin', forceSync: true, hasFlag: false, calls: 2 },
])('appends in $calls calls on $platform with forceSync=$forceSync, and O_DSYNC is $hasFlag', async (expected) => {
  const { platform } = process
  Object.defineProperty(process, 'platform', { value: expected.platform })
  onTestFinished(() => void Object.defineProperty(process, 'platform', { value: platform }))
  const options = { directory: temporaryDirectory(), preAllocBytes: 65_536, forceSync: expected.forceSync }
  const writer = new LogWriter(nodeFileSystem, options, new StorageStatistics())
  const batch = makeRecordBatch()
  batch.add(Uint8Array.of(1))
  await writer.append(batch, zxid(1, 1), ZERO)
  expect(await countCalls(() => writer.append(batch, zxid(1, 2), zxid(1, 1)))).toBe(expected.calls)
  expect((flagsOf(`${options.directory}/log.100000001`) & fs.constants.O_DSYNC) !== 0).toBe(expected.hasFlag)
  await writer.roll()
})
