/** Runs docs/examples/core.ts, which checks its own result, and verifies that its scenario exercises its code. */
import { expect, it, vi } from 'vitest'
import * as Core from '../../src/core/index.js'

it('the replicated counter executes every effect that its settings allow, and loses a write', async () => {
  const effects: Core.Effect<unknown>[] = []
  const events: Core.Event<unknown>[] = []
  const step: typeof Core.step = (config, peer, event) => {
    const result = Core.step(config, peer, event)
    events.push(event)
    effects.push(...result.effects)
    return result
  }
  vi.doMock('zab/core', () => ({ ...Core, step }))
  const log = vi.spyOn(console, 'log').mockReturnValue()
  try {
    await import('../../docs/examples/core.js')
  } finally {
    log.mockRestore()
    vi.doUnmock('zab/core')
  }

  // The other four need synchronization from the on-disk log, or a damaged disk.
  expect(new Set(effects.map(({ kind }) => kind))).toEqual(
    new Set([
      ...['Notify', 'Connect', 'Disconnect', 'Send', 'Persist', 'SetTimer', 'CancelTimer'],
      ...['Deliver', 'InstallSnapshot', 'ServiceChanged', 'Proposed', 'Refused'],
    ]),
  )
  const writes = effects.flatMap((effect) => (effect.kind === 'Persist' ? [effect.durable.kind] : []))
  expect(new Set(writes)).toEqual(new Set(['AcceptedEpoch', 'CurrentEpoch', 'Append', 'Truncate', 'Snapshot']))
  expect(events.filter(({ kind }) => kind === 'Persisted').length).toBeLessThan(writes.length)
  // In the last restart, one server has the snapshot from SNAP, and the others have their own.
  const bases = events.flatMap((event) => (event.kind === 'Started' ? [event.durable.base] : []))
  expect(bases.slice(-3).map(Core.Zxids.show)).toEqual(['2:3', '2:2', '2:2'])
})
