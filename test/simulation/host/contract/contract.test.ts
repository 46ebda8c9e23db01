/** Shows each check of the contract a shell that breaks it, and harmless variations that it must accept. */
import { dirname, join } from 'node:path'
import { describe, expect, it } from 'vitest'
import { PORTS } from '../../../../simulation/host/ensemble/installation.js'
import { TcpSocket } from '../../../../simulation/host/system/tcp-socket.js'
import { runHostSchedule } from '../../../../simulation/host/run-schedule.js'
import type { HostCommand, HostSchedule } from '../../../../simulation/host/schedule/schedule.js'
import type { HostPatch } from '../../../../simulation/host/ensemble/server.js'
import type { DurableState } from '../../../../src/core/effect.js'
import { rules } from '../../../../src/core/rules.js'
import * as Zxids from '../../../../src/core/zxid.js'
import type { ServerConfig } from '../../../../src/server/config.js'
import type { ServerEffect } from '../../../../src/server/effect.js'
import type { ServerEvent } from '../../../../src/server/event.js'
import { configurationIn } from '../../../../src/service/configuration-node.js'
import { renderConfigurationText } from '../../../../src/membership/configuration-text.js'
import * as Databases from '../../../../src/service/database.js'
import { check, start, stop, write } from '../commands.js'
import { above, below, onEvents, withFiles, withSockets } from '../tampering.js'
import { WITHOUT_MESSAGE_CHECKS } from '../selections.js'

/** Server 1 misses writes, and catches up from the log on disk. Then the leader freezes. */
const schedule: HostSchedule = {
  level: 'host',
  seed: 1,
  voters: 3,
  observers: 0,
  settings: ['commitLogCount=1 snapshotSizeFactor=1 snapCount=40 reconfigEnabled=false'],
  commands: [
    ...[{ ...write, count: 40 }, { kind: 'advance', ms: 1200 } as const, stop(1), { ...write, bytes: 1 }],
    ...[start(1), check, { kind: 'pause', server: 3, ms: 3000 } as const, check],
  ],
}

const verdictOf = async (patch?: HostPatch, changes: Partial<HostSchedule> = {}): Promise<string> =>
  (await runHostSchedule({ ...schedule, ...changes }, patch)).violation?.clause ?? 'held'

/** Returns the first violation among 30 seeds. */
const findingOf = async (patch: HostPatch, changes: Partial<HostSchedule> = {}, seed = 1): Promise<string> => {
  const verdict = await verdictOf(patch, { ...changes, seed })
  return verdict === 'held' && seed < 30 ? findingOf(patch, changes, seed + 1) : verdict
}

/** Executes any number of effects in place of each one. */
const onEffects = (replace: (effect: ServerEffect) => readonly ServerEffect[]): HostPatch =>
  below(({ perform }) => ({ perform: (effect) => replace(effect).forEach((each) => perform(each)) }))

const without = (kind: ServerEffect['kind']): HostPatch => onEffects((effect) => (effect.kind === kind ? [] : [effect]))

const onRestart = (change: (event: Extract<ServerEvent, { readonly kind: 'Started' }>) => ServerEvent): HostPatch =>
  onEvents((event) => (event.kind === 'Started' && event.durable.currentEpoch > 0 ? change(event) : event))

const isPacket = (each: ServerEffect | ServerEvent, type: string): boolean =>
  'packet' in each && each.packet.type === type

/** Only a learner may send an ACK, so the follower's decoder skips this packet. */
const withAckForCommit = (effect: ServerEffect): ServerEffect =>
  effect.kind === 'Send' && effect.packet.type === 'COMMIT'
    ? { ...effect, packet: { type: 'ACK', zxid: effect.packet.zxid } }
    : effect

/** Storage computes the checksum from the shortened bytes, so each record looks intact. */
const withShortRecords = (effect: ServerEffect): ServerEffect => {
  if (effect.kind !== 'Persist' || effect.durable.kind !== 'Append') return effect
  const entries = effect.durable.entries.map((entry) => ({
    ...entry,
    transaction: { ...entry.transaction, bytes: entry.transaction.bytes.slice(0, -1) },
  }))
  return { ...effect, durable: { kind: 'Append', entries } }
}

const premises = { ...rules.premises, 'BCAST-5.quorum': () => true }

/** A leader commits without a quorum. */
const commitsAlone = below(({ step }) => ({
  step: (config, ...rest) => step({ ...config, core: { ...config.core, rules: { ...rules, premises } } }, ...rest),
}))

describe('the contract of a host', { tags: 'gate' }, () => {
  it.each<[string, string, HostPatch]>([
    [
      'HOST-1',
      'a restart forgets an epoch',
      onRestart((event) => ({ ...event, durable: { ...event.durable, currentEpoch: 0 } })),
    ],
    ['HOST-1', 'a restart loses the tree', onRestart((event) => ({ ...event, database: Databases.empty }))],
    [
      'HOST-2',
      'the engine skips an effect',
      above(({ perform }) => ({ perform: (effect) => (effect.kind === 'Log' ? undefined : perform(effect)) })),
    ],
    [
      'HOST-2',
      'the server omits a COMMIT of its core',
      below(({ step }) => ({
        step: (...input) => {
          const result = step(...input)
          return { ...result, effects: result.effects.filter((effect) => !isPacket(effect, 'COMMIT')) }
        },
      })),
    ],
    ['NO-RECOVERY', 'storage reports no write', onEvents((event) => (event.kind === 'Persisted' ? undefined : event))],
    [
      'HOST-3',
      'storage reports an old write',
      onEvents((event) => (event.kind === 'Persisted' ? { ...event, token: Math.min(event.token, 3) } : event)),
    ],
    ['HOST-4', 'a connection stays open', without('Disconnect')],
    ['NO-RECOVERY', 'a dial has no result', without('Connect')],
    ['HOST-5', 'an ACK is sent twice', onEffects((effect) => (isPacket(effect, 'ACK') ? [effect, effect] : [effect]))],
    ['HOST-5', 'a COMMIT is lost', onEvents((event) => (isPacket(event, 'COMMIT') ? undefined : event))],
    ['HOST-5', 'a leader sends an ACK in place of a COMMIT', onEffects((effect) => [withAckForCommit(effect)])],
    ['RECOVERABLE', 'the log lacks the last byte of a transaction', onEffects((effect) => [withShortRecords(effect)])],
    ['SESS-7', 'a PING is lost', onEvents((event) => (isPacket(event, 'PING') ? undefined : event))],
    [
      'HOST-6',
      'the server does not apply a delivery',
      below(({ step }) => ({
        step: (config, before, event, now) => {
          const result = step(config, before, event, now)
          const { database } = isPacket(event, 'COMMIT') ? before : result.server
          return { ...result, server: { ...result.server, database } }
        },
      })),
    ],
    [
      'HOST-7',
      'a search miscounts',
      onEvents((event) =>
        event.kind === 'LogSought' ? { ...event, found: { isWhole: true, transactions: 1, share: 0 } } : event,
      ),
    ],
    [
      'LIVE-4',
      'the port reports a loss without cause',
      onEvents((event) =>
        event.kind === 'Received' && isPacket(event, 'PING') ? { ...event, kind: 'Disconnected' } : event,
      ),
    ],
    [
      'LIVE-4',
      'a leader closes a connection without cause',
      (host) => ({
        ...host,
        listen: (address, accepted, failed) => {
          const acceptBriefly: typeof accepted = (socket) => {
            accepted(socket)
            if (address.port === PORTS.quorum) setTimeout(() => socket.destroy(), 1000)
          }
          return host.listen(address, acceptBriefly, failed)
        },
      }),
    ],
    [
      'RECOVERABLE',
      'the log is never synced',
      withFiles(({ open }) => ({ open: (path, mode) => open(path, mode === 'createDurable' ? 'create' : mode) })),
    ],
    [
      'TIMER',
      'a timer never fires',
      onEffects((effect) => (effect.kind === 'SetTimer' && effect.timer === 'leader.ping' ? [] : [effect])),
    ],
    ['TIMER', 'a cancelled timer fires', without('CancelTimer')],
    [
      'TIMER',
      'a timer is late',
      onEffects((effect) => [effect.kind === 'SetTimer' ? { ...effect, afterMs: effect.afterMs + 10 } : effect]),
    ],
    [
      'NO-RECOVERY',
      'notifications are lost',
      onEffects((effect) => (effect.kind === 'Notify' && performance.now() > 1000 ? [] : [effect])),
    ],
    [
      'NOTIFICATION',
      'a vote is invented',
      onEvents((event) =>
        event.kind === 'Notified' ? { ...event, notification: { ...event.notification, round: 99n } } : event,
      ),
    ],
    ['NO-RECOVERY', 'a client is never resumed', without('ClientResume')],
    ['NO-RECOVERY', 'a response is not written', without('ClientSend')],
    [
      'COUNTERS',
      'the port never forgets a connection',
      (host) => ({
        ...host,
        onAccepted: (socket) => {
          // The port's last listener deletes its record.
          if (socket instanceof TcpSocket && socket.port === PORTS.client && !socket.destroyed)
            socket.off('close', socket.rawListeners('close').at(-1) as () => void)
          host.onAccepted?.(socket)
        },
      }),
    ],
  ])('reports %s if %s', async (clause, _, patch) => {
    expect(await verdictOf(patch)).toBe(clause)
  })

  it('reports SYNC-4 if a search misses the log', async () => {
    const misses = onEvents((event) =>
      event.kind === 'LogSought' ? { ...event, found: { ...event.found, isWhole: false } } : event,
    )
    expect(await verdictOf(misses)).toBe('SYNC-4')
  })

  it('reports TOTAL-ORDER if an isolated leader and its successor deliver different transactions', async () => {
    const commands = [{ kind: 'isolate', server: 3 } as const, check]
    expect(await verdictOf(commitsAlone, { commands })).toBe('TOTAL-ORDER')
  })

  it('reports SM-5 if a server trusts its history after its tree has diverged', async () => {
    const changes = { commands: [{ kind: 'diverge', server: 1 } as const, check] }
    const trusts = onRestart((event) => ({ ...event, durable: { ...event.durable, loss: undefined } }))
    expect([await verdictOf(trusts, changes), await verdictOf(undefined, changes)]).toEqual(['SM-5', 'held'])
  })

  it('reports TIMER if a server gives its peers less than a tick after its pause', async () => {
    // The steps get a longer tick than the timers.
    const waitsTooBriefly = above(({ step }) => {
      let longer: ServerConfig | undefined
      return { step: (config, ...rest) => step((longer ??= { ...config, tickTimeMs: 2 * config.tickTimeMs }), ...rest) }
    })
    const commands = [
      { kind: 'isolate', server: 1 },
      // A packet in flight would restart the timer.
      { kind: 'advance', ms: 100 },
      { kind: 'pause', server: 1, ms: 3000 },
      { kind: 'advance', ms: 5000 },
    ] as const
    expect([await verdictOf(waitsTooBriefly, { commands }), await verdictOf(undefined, { commands })]).toEqual([
      'TIMER',
      'held',
    ])
  })

  it('reports COUNTERS if a server refuses clients after a flood has ended', async () => {
    const changes = { commands: [{ kind: 'flood', server: 1 } as const, check] }
    const keepsCounting = withSockets((socket, port) => {
      // The port's first listener updates its count.
      if (port === PORTS.client)
        queueMicrotask(() => socket.destroyed || socket.off('close', socket.rawListeners('close')[0] as () => void))
    })
    expect([await verdictOf(keepsCounting, changes), await verdictOf(undefined, changes)]).toEqual(['COUNTERS', 'held'])
  })

  // A run gives each fault to only some of its copies, so these bugs may need several seeds.
  it.each<[string, string, HostPatch]>([
    [
      'RECOVERABLE',
      'a damaged server deletes its files, and then looks new',
      withFiles(({ list, readFile, remove, rename }) => ({
        rename: async (from, to) => {
          if (!Buffer.from(await readFile(from)).includes('Damaged')) return rename(from, to)
          for (const name of await list(dirname(to))) await remove(join(dirname(to), name))
        },
      })),
    ],
    [
      'RECOVERABLE',
      'recovery does not store again what a failed fsync has left in memory',
      withFiles(({ open }) => ({
        open: async (path, mode) => ({
          ...(await open(path, mode)),
          ...(mode === 'update' && { write: async () => {} }),
        }),
      })),
    ],
  ])('reports %s if %s', async (clause, _, patch) => {
    const changes = { settings: [], commands: [write, write, write] }
    const recordsOften: HostPatch = (host) => patch({ ...host, limits: { ...host.limits, intervalMs: 20 } })
    expect(await findingOf(recordsOften, changes)).toBe(clause)
  })

  it.each<[string, HostPatch]>([
    ['nothing is changed', (host) => host],
    ['a notification is sent twice', onEffects((effect) => (effect.kind === 'Notify' ? [effect, effect] : [effect]))],
    [
      'each directory is synced twice',
      withFiles(({ syncDirectory }) => ({
        syncDirectory: (path) => syncDirectory(path).then(() => syncDirectory(path)),
      })),
    ],
  ])('holds if %s', async (_, patch) => {
    expect(await verdictOf(patch)).toBe('held')
  })
})

describe('the rule for lost disks', { tags: 'gate' }, () => {
  const wipe: HostCommand = { kind: 'replaceData', server: 1 }
  const damage: HostCommand = { kind: 'damage', server: 1, files: [{ how: 'empty', family: 'superblock' }] }
  const wait: HostCommand = { kind: 'advance', ms: 500 }

  /** Server 1 loses its data, and starts twice while server 2 is LOOKING. Server 3 then restores the quorum. */
  const runAfter = (loss: HostCommand, patch?: HostPatch) =>
    runHostSchedule({ ...schedule, commands: [loss, stop(3), start(1), wait, stop(1), start(1), wait] }, patch)

  /** Changes the state with which server 1 starts for the first or second time after its loss. */
  const onStart = (ordinal: 1 | 2, change: Partial<DurableState<never>>): HostPatch => {
    let losses = 0
    return onEvents((event) => {
      if (event.kind !== 'Started' || event.durable.loss === undefined) return event
      losses += 1
      // Each new voter reports a loss too.
      return losses === schedule.voters + ordinal ? { ...event, durable: { ...event.durable, ...change } } : event
    })
  }

  /** Server 1 receives each vote without its zxid, as the sender cast it before the first commit. */
  const blanksVotes = above(({ step }) => ({
    step: (config, server, event, now) => {
      if (event.kind !== 'Notified' || server.peer.self !== 1) return step(config, server, event, now)
      const notification = { ...event.notification, vote: { ...event.notification.vote, zxid: Zxids.ZERO } }
      return step(config, server, { ...event, notification }, now)
    },
  }))

  it.each<[string, HostCommand, HostPatch, string]>([
    ['a damaged server has a negative epoch', damage, onStart(1, { currentEpoch: -1 }), 'currentEpoch -1'],
    ['a damaged server regains its history', damage, onStart(2, { base: { epoch: 1, counter: 1 } }), 'with a history'],
    ['a restart forgets a loss', wipe, onStart(2, { loss: undefined }), 'no loss'],
    ['a damaged server restarts as a new one', damage, onStart(2, { loss: { kind: 'Empty' } }), 'not wiped'],
    ['a wiped voter receives a blank vote from a survivor', wipe, blanksVotes, 'blank vote'],
  ])('reports HOST-8 if %s', async (_, loss, patch, text) => {
    const { violation } = await runAfter(loss, patch)
    expect(violation).toMatchObject({ clause: 'HOST-8', what: expect.stringContaining(text) })
  })

  it('reports HOST-8 only for a blank vote after a reconfiguration', async () => {
    const grow: HostCommand = { kind: 'setMembers', voters: [1, 2, 3, 4], observers: [] }
    const commands = [start(4), grow, { ...wait, ms: 5000 }, wipe, stop(3), start(1), wait]
    const changes = { settings: [], joiners: 1, commands }
    expect([await verdictOf(blanksVotes, changes), await verdictOf(undefined, changes)]).toEqual(['HOST-8', 'held'])
  })

  it('reports HOST-8 if an early joiner receives votes without the voters of the founders', async () => {
    const changes = { settings: [], joiners: 1, hasEarlyJoiners: true, commands: [] } as const
    const dropsHints = above(({ step }) => ({
      step: (config, server, event, now) => {
        if (event.kind !== 'Notified' || server.peer.self !== 4) return step(config, server, event, now)
        const { configuration: _, ...notification } = event.notification
        return step(config, server, { ...event, notification }, now)
      },
    }))
    // With some seeds, the election ends before the joiner connects.
    expect(await findingOf(dropsHints, changes)).toBe('HOST-8')
  })

  it('holds if a damaged server does not report how much of its history is readable', async () => {
    expect((await runAfter(damage, onStart(2, { loss: { kind: 'Unknown' } }))).violation).toBeUndefined()
  })

  it('holds if a wiped voter receives the current vote of a survivor', async () => {
    const { reached, violation } = await runAfter(wipe)
    expect(violation).toBeUndefined()
    expect(reached.has('a wiped voter receives a vote of a survivor')).toBe(true)
  })

  it('holds if a survivor is wiped too, and then sends blank votes', async () => {
    const commands = [wipe, stop(3, 4, 5), start(1), wait, { ...wipe, server: 2 }, start(2), wait]
    expect(await verdictOf(undefined, { voters: 5, commands })).toBe('held')
  })
})

it('accepts that a stopping leader ignores a request, but revalidates its session', { tags: 'gate' }, async () => {
  const packets = [
    { type: 'REQUEST', request: { sessionId: 7n, cxid: 0, request: { op: 'sync', path: '/' }, ids: [] } },
    { type: 'REVALIDATE', sessionId: 7n, timeoutMs: 6000 },
  ] as const
  // A stopping leader waits for the ACKs of its proposals, so it receives any packet that precedes them.
  const withPackets = (effect: ServerEffect): readonly ServerEffect[] =>
    effect.kind === 'Send' && effect.packet.type === 'ACK' && effect.packet.zxid.counter > 0
      ? [...packets.map((packet) => ({ ...effect, packet })), effect]
      : [effect]
  const patch = below(({ step }) => ({
    step: (...input) => {
      const result = step(...input)
      return { ...result, effects: result.effects.flatMap(withPackets) }
    },
  }))
  const commands = [check, { ...write, isBackground: true }, { kind: 'advance', ms: 5 }, stop(3)] as const
  const { violation } = await runHostSchedule(
    { ...schedule, commands, syncMicros: 10_000 },
    patch,
    WITHOUT_MESSAGE_CHECKS,
  )
  expect(violation).toBeUndefined()
})

it('reports RECFG-3 only if a restart loses the configuration in the snapshot', { tags: 'gate' }, async () => {
  const changes = { settings: ['snapCount=5'], commands: [write, write, stop(1), start(1)] }
  const losesVoters = onRestart((event) => ({
    ...event,
    database: Databases.withConfigurationText(event.database, '', Zxids.ZERO),
  }))
  expect([await verdictOf(losesVoters, changes), await verdictOf(undefined, changes)]).toEqual(['RECFG-3', 'held'])
})

describe('the configuration of a loaded state', { tags: 'gate' }, () => {
  const commands = [write, write, stop(1), start(1), check, { kind: 'replaceData', server: 1 } as const, check]
  const changes = { settings: ['snapCount=5'], commands }

  /** Drops a voter, but keeps the version. */
  const misread = (database: Databases.Database): Databases.Database => {
    const stored = configurationIn(database)
    if (stored === undefined) return database
    const text = renderConfigurationText({ ...stored, members: stored.members.slice(0, -1) })
    return Databases.withConfigurationText(database, text, stored.version)
  }
  const misreadsOwn = onRestart((event) => ({ ...event, database: misread(event.database) }))
  const misreadsSnap = onEvents((event) =>
    event.kind === 'Received' && event.packet.type === 'SNAP'
      ? { ...event, packet: { ...event.packet, snapshot: misread(event.packet.snapshot) } }
      : event,
  )

  it.each([
    ['HOST-1', 'Started', misreadsOwn],
    ['HOST-5', 'SNAP', misreadsSnap],
  ])('reports %s if %s has the wrong voters', async (clause, _, patch) => {
    expect(await verdictOf(patch, changes)).toBe(clause)
  })

  it('holds if both have the stored voters', async () => {
    expect(await verdictOf(undefined, changes)).toBe('held')
  })
})
