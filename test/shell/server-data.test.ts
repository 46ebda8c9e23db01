// Storage can refuse a start, or fail before the server registers its listener.
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { isLeft } from 'fp-ts/lib/Either.js'
import { expect, it, vi } from 'vitest'
import { makeDisk } from '../../simulation/host/system/disk.js'
import { exitCode } from '../../src/configuration/limits.js'
import { ZERO } from '../../src/core/zxid.js'
import { nodeHost } from '../../src/shell/node/host.js'
import { openServerData } from '../../src/shell/server-data.js'
import { configurationOf, entries, NO_LOCK, open } from '../storage/support/harness.js'
import { configurationIn } from './support.js'

const SILENT = { info: () => undefined, warn: () => undefined, error: () => undefined }

it('reports an earlier storage failure when the listener is registered', async () => {
  const directory = mkdtempSync(join(tmpdir(), 'zab-own-data-'))
  const opened = await openServerData(nodeHost, configurationIn(directory), SILENT)
  if (opened._tag === 'Left') throw new Error(`exit code ${opened.left}`)
  const { disk, listen } = opened.right
  rmSync(directory, { recursive: true })
  disk.persist(1, { kind: 'CurrentEpoch', epoch: 1 }, undefined)
  await disk.close()
  const events: string[] = []
  listen({ persisted: () => events.push('persisted'), failed: ({ kind }) => events.push(kind) })
  expect(events).toEqual(['Io'])
})

it.each([
  [{ isMyIdMissing: true }, exitCode.storage, 'storage.failed'],
  [{ ensemble: configurationOf(ZERO, [1, 2, 3]) }, exitCode.fatal, 'membership.refused'],
  [{ ensembleId: 'restored-1002-00000000-00000000' }, exitCode.storage, 'storage.refused'],
])('releases the lock and returns an exit code if it cannot start (%#)', async (changes, code, event) => {
  const [disk, error, release] = [makeDisk(), vi.fn(), vi.fn(NO_LOCK.release)]
  const { append, persist } = await open(disk)
  for (const kind of ['AcceptedEpoch', 'CurrentEpoch'] as const) await persist({ kind, epoch: 1 })
  await append(entries(1, 1, 1))
  disk.refuse('open', 'myid', 'EROFS')
  const host = { ...nodeHost, files: { ...nodeHost.files, ...disk }, lock: async () => ({ ...NO_LOCK, release }) }
  const opened = await openServerData(host, { ...configurationIn('/data'), ...changes }, { ...SILENT, error })
  expect([isLeft(opened) && opened.left, error.mock.calls]).toEqual([code, [[expect.any(String), event]]])
  expect(release).toHaveBeenCalledOnce()
})
