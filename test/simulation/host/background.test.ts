/** Shows the check of background tasks a server that gives up on each task, and the same faults on a correct one. */
import { describe, expect, it } from 'vitest'
import type { HostPatch } from '../../../simulation/host/ensemble/server.js'
import { runHostSchedule } from '../../../simulation/host/run-schedule.js'
import type { HostCommand, HostSchedule } from '../../../simulation/host/schedule/schedule.js'
import type { ServerEffect } from '../../../src/server/effect.js'
import { wait, write } from './commands.js'
import { below, withFiles, withLimits } from './tampering.js'
import { FROM_OUTSIDE } from './selections.js'

/** A long tick makes the wait for a task cheap. */
const scheduleOf = (...commands: readonly HostCommand[]): HostSchedule => ({
  ...{ level: 'host', seed: 1, voters: 3, observers: 0, commands },
  settings: ['snapCount=5 tickTime=2000 syncLimit=5 minSessionTimeout= maxSessionTimeout='],
})

const verdictOf = async (schedule: HostSchedule, patch?: HostPatch): Promise<string> =>
  (await runHostSchedule(schedule, patch, FROM_OUTSIDE)).violation?.clause ?? 'held'

/** With this seed, no snapshot follows the failed one before the check begins. */
const failedSnapshot: HostSchedule = {
  ...scheduleOf({ kind: 'failFile', server: 1, part: 'saving-snapshot' }, write, wait(1)),
  seed: 3,
}

const without = (kind: ServerEffect['kind']): HostPatch =>
  below(({ perform }) => ({ perform: (effect) => (effect.kind === kind ? undefined : perform(effect)) }))

/** Takes no snapshot after the disk has failed one. */
const givesUpSnapshots: HostPatch = (host) => {
  let hasFailed = false
  const open: typeof host.files.open = async (path, mode) => {
    const file = await host.files.open(path, mode)
    const write: typeof file.write = (...request) =>
      file.write(...request).catch((error: unknown) => {
        hasFailed = true
        throw error
      })
    return { ...file, write }
  }
  return below(({ perform }) => ({
    perform: (effect) => (effect.kind === 'SaveSnapshot' && hasFailed ? undefined : perform(effect)),
  }))({ ...host, files: { ...host.files, open } })
}

const cachesNamesForEver: HostPatch = (host) => {
  const known = new Map<string, Promise<readonly string[]>>()
  const lookup: typeof host.lookup = (name) => {
    const ips = known.get(name) ?? host.lookup(name)
    known.set(name, ips)
    return ips
  }
  return { ...host, lookup }
}

/** Puts the new content of zoo.cfg aside, and reports success. */
const losesLines = withFiles(({ remove, rename }) => ({
  rename: (from, to) => (to.endsWith('zoo.cfg') ? remove(from) : rename(from, to)),
}))

const keepsFirstEpochs = withFiles(({ remove, rename }) => ({
  rename: (from, to) => (to.endsWith('Epoch') && performance.now() > 1000 ? remove(from) : rename(from, to)),
}))

describe('the check of background tasks', () => {
  it('reports a server that takes no snapshot after a failed one', { tags: 'gate' }, async () => {
    expect(await verdictOf(failedSnapshot, givesUpSnapshots)).toBe('BACKGROUND')
  })

  it('accepts a snapshot that succeeds after further writes', { tags: 'gate' }, async () => {
    const { reached, violation } = await runHostSchedule(failedSnapshot, undefined, FROM_OUTSIDE)
    expect([violation, reached.has('a failed snapshot is written later')]).toEqual([undefined, true])
  })

  const removal = { ...scheduleOf({ kind: 'setMembers', voters: [1, 2, 3], observers: [] }, wait(1000)), observers: 1 }

  it.each<[string, HostSchedule, HostPatch]>([
    ['records no commit', scheduleOf(write), without('RecordCommitted')],
    ['copies no later epoch', scheduleOf(wait(1000), { kind: 'killLeader' }, wait(1000)), keepsFirstEpochs],
    ['keeps the line of a removed member', removal, losesLines],
    ['takes an idle disk for stalled', scheduleOf(), withLimits({ diskStallMs: 0 })],
    ['resolves each name once', scheduleOf(), cachesNamesForEver],
    ['tests no path after a success', scheduleOf(wait(5000)), withLimits({ pathTestMs: Infinity })],
  ])(
    'reports a server that %s, in a schedule that passes without that',
    { tags: 'full' },
    async (_, schedule, patch) => {
      expect([await verdictOf(schedule, patch), await verdictOf(schedule)]).toEqual(['BACKGROUND', 'held'])
    },
  )
})
