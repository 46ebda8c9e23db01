/** Tests which flags V8 receives while a server loads a snapshot, and afterwards. */
import { syncBuiltinESMExports } from 'node:module'
import v8 from 'node:v8'
import { expect, it, onTestFinished, vi } from 'vitest'
import { ZERO } from '../../../src/core/zxid.js'
import { empty } from '../../../src/service/database.js'
import { itemsOf } from '../../../src/service/snapshot.js'
import { snapshotFold } from '../../../src/shell/node/garbage-collection.js'

it('pretenures objects only during a load, and collects in parallel only after it', () => {
  const flags: string[] = []
  vi.spyOn(v8, 'setFlagsFromString').mockImplementation((flag) => void flags.push(flag))
  syncBuiltinESMExports()
  onTestFinished(() => {
    vi.restoreAllMocks()
    syncBuiltinESMExports()
  })
  const builder = [...itemsOf(empty)].reduce((built, item) => snapshotFold.add(built, item), snapshotFold.start())
  expect(flags.splice(0)).toEqual(['--allocation-site-pretenuring', '--no-parallel-scavenge'])
  expect(snapshotFold.finish(builder, ZERO)).toMatchObject({ right: { lastProcessed: ZERO } })
  expect(flags).toEqual(['--no-allocation-site-pretenuring', '--parallel-scavenge'])
})
