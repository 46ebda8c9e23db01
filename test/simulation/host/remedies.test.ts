/**
 * Provokes each refusal and each reason to wait, and follows its remedy on every server that prints it.
 *
 * @module-tag gate
 */
import { describe, expect, it } from 'vitest'
import { create, EPHEMERAL } from '../../../simulation/host/clients/clients.js'
import {
  convertToApache,
  emptySuperblock,
  idleUnderApache,
  raiseFormat,
} from '../../../simulation/host/operator/directories.js'
import { ZOO_CFG } from '../../../simulation/host/ensemble/installation.js'
import { isAfter } from '../../../src/core/zxid.js'
import type { LogEvent } from '../../../src/server/log-event.js'
import type { Standstill } from '../../../src/server/reports/waiting.js'
import { errorCode } from '../../../src/service/error.js'
import type { RECOVERY_CASES } from '../../../src/storage/recovery/recovery-cases.js'
import type { Value } from '../../support/messages.js'
import { namesOf, type Scenario, type Script, simulate } from './scenario.js'

type Reason = Extract<(typeof RECOVERY_CASES)[number], { readonly outcome: 'Refused' }>['label'] | Standstill['kind']

interface Incident {
  readonly cause: string
  readonly voters?: number
  readonly settings?: string
  /** The voters after the remedy. By default, they are unchanged. */
  readonly remaining?: readonly number[]
  readonly endsSessions?: true
  /** Starts with stopped servers, causes the problem, and follows the remedy. */
  readonly script: Script
}

const ALL = [1, 2, 3]
const FIVE = [1, 2, 3, 4, 5]

const expectRefusal = async (zab: Scenario, ids: readonly number[], event: LogEvent, ...values: readonly Value[]) => {
  zab.start(...ids)
  for (const id of ids) {
    await zab.logs(id, event, ...values)
    expect(await zab.exitCodeOf(id)).not.toBe(0)
  }
}

/** Also expects the diagnosis of the log in the response that `zab status` shows. */
const expectWait = async (zab: Scenario, ids: readonly number[], ...values: readonly Value[]) => {
  zab.start(...ids)
  for (const id of ids) {
    const logged = await zab.logs(id, 'quorum.awaited', ...values)
    expect(logged).toContain(/^Reason: (.*)$/m.exec(await zab.send(id, 'srvr'))?.[1] ?? expect.fail('no reason'))
  }
}

/** Returns a function that puts the current files of all servers back, like a mount of their volumes. */
const remember = (zab: Scenario, ids: readonly number[]) => {
  const volumes = ids.map((id) => [id, zab.dataOf(id)] as const)
  return async (): Promise<void> => {
    zab.kill(...ids)
    for (const [id, files] of volumes) await zab.setData(id, files)
  }
}

const configure = (zab: Scenario, voters: readonly number[], ...settings: readonly string[]): void => {
  for (const id of voters) zab.configure(id, voters, ...settings)
}

const movePorts = (zab: Scenario, voters: readonly number[]): void => {
  configure(zab, voters)
  for (const { disk } of voters.map((id) => zab.server(id).machine))
    disk.put(ZOO_CFG, Buffer.from(String(Buffer.from(disk.read(ZOO_CFG))).replaceAll(':2888:', ':2999:')))
}

const lostMajority = (cause: string, harm: (zab: Scenario, id: number) => unknown): Incident => ({
  cause,
  settings: 'ensembleId=own',
  endsSessions: true,
  script: async (zab) => {
    for (const id of [2, 3]) await harm(zab, id)
    await expectWait(zab, ALL, '#no-leader')
    await zab.restore(ALL)
  },
})

const INCIDENTS: Readonly<Record<Reason, readonly [Incident, ...Incident[]]>> = {
  'newer-format': [
    {
      cause: 'a downgrade',
      script: async (zab) => {
        const upgrade = remember(zab, ALL)
        for (const id of ALL) raiseFormat(zab.server(id).machine.disk)
        await expectRefusal(zab, ALL, 'storage.refused', 'newer-format')
        await upgrade()
      },
    },
  ],
  'other-ensemble': [
    {
      cause: 'the old zoo.cfg after a restore',
      endsSessions: true,
      script: async (zab) => {
        const id = await zab.restore(ALL)
        configure(zab, ALL, 'ensembleId=old')
        await expectRefusal(zab, ALL, 'storage.refused', `ensembleId=${id}`)
        configure(zab, ALL, `ensembleId=${id}`)
      },
    },
    {
      cause: 'a missed restore',
      settings: 'ensembleId=old',
      endsSessions: true,
      script: async (zab) => {
        const missRestore = remember(zab, [3])
        await zab.restore(ALL)
        await missRestore()
        await expectRefusal(zab, [3], 'storage.refused', '#data-of-another-ensemble')
        expect(zab.find(3, 'storage.refused', 'ensembleId=old')).toEqual([])
        await zab.serve(1, 2)
        await zab.wipe(3)
      },
    },
  ],
  'changed-voters': [
    {
      cause: 'shrinking in one step',
      voters: 5,
      script: async (zab) => {
        configure(zab, ALL)
        zab.initialize(...ALL)
        await expectRefusal(zab, ALL, 'membership.refused', 'changed-voters')
        configure(zab, FIVE)
      },
    },
    {
      cause: 'shrinking while disabling reconfiguration',
      voters: 5,
      settings: 'reconfigEnabled=true',
      script: async (zab) => {
        configure(zab, ALL, 'reconfigEnabled=false')
        await expectRefusal(zab, ALL, 'membership.refused', 'changed-voters')
        configure(zab, FIVE)
      },
    },
    {
      cause: 'shrinking while enabling reconfiguration',
      voters: 5,
      script: async (zab) => {
        configure(zab, ALL, 'reconfigEnabled=true')
        await expectRefusal(zab, ALL, 'membership.refused', 'changed-voters')
        configure(zab, FIVE, 'reconfigEnabled=true')
      },
    },
    {
      cause: 'a member that must run alone',
      remaining: [1],
      endsSessions: true,
      script: async (zab) => {
        configure(zab, [1])
        await expectRefusal(zab, [1], 'membership.refused', '#if-a-server-refuses-the-change')
        await zab.restore([1])
      },
    },
  ],
  'outdated-voters': [
    {
      cause: 'an edit while reconfiguration was off',
      voters: 4,
      settings: 'reconfigEnabled=true snapCount=2',
      remaining: ALL,
      script: async (zab) => {
        const runStatically = async (writes: number): Promise<void> => {
          configure(zab, ALL, 'reconfigEnabled=false', 'snapCount=20')
          await zab.serve(...ALL)
          await zab.write(1, namesOf('filler', writes))
          await zab.stop(...ALL)
          configure(zab, ALL)
        }
        await runStatically(0)
        await expectRefusal(zab, ALL, 'membership.refused', 'outdated-voters', 'reconfigEnabled=false')
        await runStatically(50)
      },
    },
  ],
  'unlisted-members': [
    {
      cause: 'a move that omits a member',
      settings: 'reconfigEnabled=true',
      script: async (zab) => {
        movePorts(zab, [1, 2])
        await expectRefusal(zab, [1, 2], 'membership.refused', 'unlisted-members', ...ALL)
        movePorts(zab, ALL)
      },
    },
  ],
  'no-peer': [
    {
      cause: 'damage',
      voters: 1,
      endsSessions: true,
      script: async (zab) => {
        emptySuperblock(zab.server(1).machine.disk)
        await expectRefusal(zab, [1], 'storage.refused', 'no-peer', '#lost-majority')
        await zab.restore([1])
      },
    },
    {
      cause: 'an unmounted volume',
      voters: 1,
      script: async (zab) => {
        const mount = remember(zab, [1])
        await zab.wipe(1)
        configure(zab, [1], 'db.autocreate=false')
        await expectRefusal(zab, [1], 'storage.refused', 'no-peer', 'dataDir')
        await mount()
      },
    },
  ],
  NotNew: [
    lostMajority('two wiped servers', (zab, id) => zab.wipe(id)),
    lostMajority('two damaged servers', (zab, id) => emptySuperblock(zab.server(id).machine.disk)),
    {
      cause: 'an idle rollback to Apache ZooKeeper',
      settings: 'ensembleId=own',
      endsSessions: true,
      script: async (zab) => {
        for (const id of ALL) await idleUnderApache(zab.server(id).machine.disk)
        const before = ALL.map((id) => zab.dataOf(id))
        await expectWait(zab, ALL, '#no-leader')
        for (const id of ALL) await zab.logs(id, 'epoch.unlogged', '#if-no-client-wrote-after-a-rollback')
        await zab.stop(...ALL)
        expect(ALL.map((id) => zab.dataOf(id))).toEqual(before)
        await zab.restore(ALL)
      },
    },
    lostMajority("Apache ZooKeeper's files", (zab, id) => convertToApache(zab.server(id).machine, zab.loop)),
    {
      cause: 'a wiped server and a stopped one',
      script: (zab) => zab.wipe(2).then(() => expectWait(zab, [1, 2], 3)),
    },
  ],
  BlankQuorum: [
    {
      cause: 'empty volumes that hide a restore',
      endsSessions: true,
      script: async (zab) => {
        await zab.restore(ALL)
        const unmount = remember(zab, ALL)
        await zab.wipe(...ALL)
        zab.initialize(...ALL)
        await expectWait(zab, ALL, 'dataDir', '#empty-after-a-restore')
        await zab.logs(1, 'initialize.removed')
        await unmount()
      },
    },
    {
      cause: 'two unmounted volumes',
      script: async (zab) => {
        const mount = remember(zab, [2, 3])
        await zab.wipe(2, 3)
        await expectWait(zab, [2, 3], 1, '#no-leader')
        await expectWait(zab, [1], 'dataDir')
        await mount()
      },
    },
  ],
  OtherVoters: [
    {
      cause: 'two unmounted volumes and a missing line',
      settings: 'reconfigEnabled=true',
      script: async (zab) => {
        const mount = remember(zab, [2, 3])
        await zab.wipe(2, 3)
        zab.configure(2, [2, 3])
        await expectWait(zab, [2, 3], '#if-the-founders-list-different-voters')
        zab.kill(2, 3)
        configure(zab, ALL)
        await expectWait(zab, [2, 3], 1, '#no-leader')
        await mount()
      },
    },
  ],
  BlankMinority: [{ cause: 'a wiped server', script: (zab) => zab.wipe(1).then(() => expectWait(zab, [1], 2, 3)) }],
}

const expectOneLeader = async (zab: Scenario, ids: readonly number[]): Promise<void> =>
  expect((await zab.modesOf(...ids)).filter((mode) => mode !== 'follower')).toEqual([
    ids.length === 1 ? 'standalone' : 'leader',
  ])

describe.each(Object.entries(INCIDENTS))('the remedy for %s', (_, incidents) => {
  it.each(incidents)('keeps writes, locks and fencing tokens safe after $cause', (incident) =>
    simulate(incident, async (zab) => {
      const { voters } = zab.ensemble.membership
      const { endsSessions = false, remaining = voters } = incident
      const lock = create('/lock', undefined, EPHEMERAL)
      await zab.serve(...voters)
      const holder = zab.connect(1)
      await zab.write(1, ['kept', 'too'])
      const before = (await holder.request(lock)) ?? expect.fail('no lock')
      await zab.loop.sleep(1000)
      await zab.stop(...voters)

      await incident.script(zab)

      expect(await zab.read(...remaining)).toMatchObject({ kept: 'x', too: 'x' })
      await expectOneLeader(zab, remaining)
      const rival = (await zab.connect(...remaining).request(lock)) ?? expect.fail('no response')
      await zab.until('the holder knows the state of its session', () => holder.state !== 'connecting')
      expect([holder.state, rival.error]).toEqual(
        endsSessions ? ['ended', errorCode.OK] : ['connected', errorCode.NODEEXISTS],
      )
      expect(isAfter(rival.zxid, before.zxid)).toBe(true)
    }),
  )
})

it.each([
  { voters: 5, settings: '', hint: 5 },
  { voters: 3, settings: 'db.autocreate=false', hint: 'initialize' },
])('three of $voters new servers with $settings name $hint, and start once each is declared', ({ hint, ...options }) =>
  simulate(options, async (zab) => {
    await expectWait(zab, ALL, hint)
    for (const id of ALL) {
      zab.initialize(id)
      await zab.stop(id)
      zab.start(id)
      await zab.loop.sleep(5000)
    }
    await zab.write(1, ['kept'])
    expect(await zab.read(...zab.ensemble.membership.voters)).toEqual({ kept: 'x' })
    await expectOneLeader(zab, zab.ensemble.membership.voters)
  }),
)

it('declared founders wait until they list the same voters (RECFG-9)', () =>
  simulate({ settings: 'reconfigEnabled=true' }, async (zab) => {
    zab.initialize(...ALL)
    zab.configure(1, [1, 2])
    await expectWait(zab, ALL, '#if-the-founders-list-different-voters')
    await zab.stop(1)
    zab.configure(1, ALL)
    await zab.serve(...ALL)
    await expectOneLeader(zab, ALL)
  }))
