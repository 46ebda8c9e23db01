/** One preset per attack on the abstract system. That system has no clients, so endings speak of committed writes. */
import type { AttackPreset } from './preset.js'
import { groups } from './preset.js'

type Ending = Pick<AttackPreset, 'ending' | 'lostZxid'>
type Description = readonly [mutant: string, title: string, about: string, ending: Ending]

/** The ending of an attack in which the latest epoch lacks a committed transaction. */
const lost = (lostZxid: string): Ending => ({
  lostZxid,
  ending:
    `The write ${lostZxid} was committed, but the latest epoch lacks it. ` +
    'A client would lose an acknowledged write.',
})

const ends = (ending: string): Ending => ({ ending })

const promises: readonly Description[] = [
  [
    'promise / the epoch is not genesis',
    'A server promises epoch 0',
    'Epoch 0 stands for the empty start of all servers, and has no leader. Server A promises it anyway.',
    ends('No write is lost in this run. The proof fails, because it assumes that epoch 0 never has a leader.'),
  ],
  [
    'promise / not promised before',
    'A server promises one epoch to two leaders',
    'Server B promises epoch 1 to both A and C. Server C starts that epoch again after A has committed a write in it.',
    ends('Epoch 1 starts again without the committed write 1:1. Another write could now get the same zxid.'),
  ],
  [
    'promise / no later promise',
    'A server promises an older epoch',
    'Server B promises epoch 1 after it has adopted epoch 2. ' +
      'The history that it reports is then newer than the epoch that it promises.',
    ends(
      'No write is lost in this run. The proof fails, because a leader can no longer rely on the reported histories.',
    ),
  ],
  [
    'startEpoch / a quorum has promised',
    'An epoch starts without a quorum of promises',
    'Server C starts epoch 2 before B has promised it. ' +
      'Server B can therefore still help the old leader to commit a write.',
    lost('1:1'),
  ],
  [
    'startEpoch / not started by this leader before',
    'A leader starts its epoch twice',
    'Server A starts epoch 1 a second time. It uses the histories that were reported before its first write.',
    ends('Epoch 1 starts again without the committed write 1:1. Another write could now get the same zxid.'),
  ],
  [
    'adopt / no later promise',
    'A server adopts an epoch despite a later promise',
    'Server B promises epoch 4, and then adopts epoch 3. ' +
      'Epoch 3 commits a write that the leader of epoch 4 knows nothing of.',
    lost('1:1'),
  ],
  [
    'a promise does not exclude lower epochs',
    'A server keeps serving the old leader',
    'Server B promises epoch 2 and reports an empty log. It then acknowledges a write of epoch 1.',
    lost('1:1'),
  ],
]

const histories: readonly Description[] = [
  [
    'startEpoch / the source adopted the epoch that it reports',
    'A server claims an epoch that it never adopted',
    'Server C is treated as if it had adopted epoch 1. Its empty history is chosen for the next epoch.',
    lost('1:1'),
  ],
  [
    'startEpoch / no quorum member adopted a later epoch',
    'Histories are compared without their epochs',
    'Server A wins with an uncommitted write from epoch 1, although C has adopted epoch 2 without that write.',
    ends('The write 1:1 is applied, although epoch 2 had discarded it. A client could see a discarded write reappear.'),
  ],
  [
    'startEpoch / the last zxid of the source',
    'A server claims a write that it lacks',
    'Server C reports 1:1 as its last write without having it. Its history is chosen over that of B.',
    lost('1:1'),
  ],
  [
    'startEpoch / no quorum member with the same epoch has a later zxid',
    'Histories are compared by epoch only',
    'Servers B and C have the same epoch, but only B has the committed write. The history of C is chosen.',
    lost('1:1'),
  ],
]

const synchronization: readonly Description[] = [
  [
    'synchronize / the epoch is promised',
    'A server follows an epoch that it never promised',
    'Server C acknowledges a write of epoch 1 without having promised that epoch. ' +
      'It later returns to the empty history.',
    lost('1:1'),
  ],
  [
    'synchronize / the point is in the epoch history',
    'A server copies a history that does not exist yet',
    'Server B discards its whole log to synchronize with epoch 2, which has not started.',
    ends('The committed write 1:1 remains on only one server. The next leader could lack it.'),
  ],
  [
    'synchronize / no later promise',
    'A server returns to an older history',
    'Server B helps to commit a write in epoch 2. It then synchronizes with epoch 1, which removes that write.',
    lost('2:1'),
  ],
  [
    'synchronize / truncation is safe',
    'A server truncates a committed write',
    'Server B removes a write that it has helped to commit. It then leads the next epoch.',
    lost('1:1'),
  ],
  [
    'adopt / the log is synchronized with the epoch',
    'Servers adopt an epoch that has not started',
    'Servers A and B adopt epoch 2 and propose a write in it. They later commit a write in epoch 1.',
    ends('Epoch 2 proposed a write without the committed write 1:1. Clients could see two conflicting histories.'),
  ],
  [
    'adopt / the initial history is durable',
    'A server adopts an epoch without its history',
    'Server C confirms epoch 2 before it has stored the history of that epoch. It then leads epoch 3.',
    lost('1:1'),
  ],
  [
    'a learner keeps transactions outside the epoch history',
    'A server keeps a write that its leader lacks',
    'Server A keeps an uncommitted write when it joins epoch 2. It later commits that write as leader.',
    ends('The write 1:1 is applied, although epoch 2 had discarded it. A client could see a discarded write reappear.'),
  ],
  [
    'a rejoining learner truncates the initial history',
    'A returning server drops the start of its epoch',
    'Server C adopts epoch 2 with one write, and truncates that write when it reconnects. It then leads epoch 3.',
    lost('1:1'),
  ],
  [
    'a rejoining learner truncates a transaction that it helped to commit',
    'A returning server drops a committed write',
    'Server B reconnects to its leader and truncates a write that it has helped to commit. It then leads epoch 2.',
    lost('1:1'),
  ],
]

const commits: readonly Description[] = [
  [
    'establish / a quorum has adopted',
    'A leader commits its history alone',
    'Server A commits the history of epoch 2 as soon as it is elected. No other server has that history yet.',
    lost('1:1'),
  ],
  [
    'acknowledge / the epoch of the zxid is adopted',
    'A server acknowledges before adopting the epoch',
    'Server B acknowledges a write of epoch 1 without adopting that epoch. ' +
      'Server C lacks the write, but appears more up to date.',
    lost('1:1'),
  ],
  [
    'acknowledge / the transaction is durable',
    'A server acknowledges a write that is not on disk',
    'Server B acknowledges a write that is only in its memory, and then crashes.',
    lost('1:1'),
  ],
  [
    'acknowledge / the zxid is not origin',
    'A server acknowledges the empty history',
    'Server A acknowledges zxid 0:0, which no leader has proposed.',
    ends(
      'No write is lost in this run. ' +
        'The proof fails, because it assumes that every acknowledgement belongs to an adopted epoch.',
    ),
  ],
  [
    'commit / a quorum has acknowledged',
    'A leader commits without acknowledgements',
    'Server A commits a write that no server has acknowledged.',
    lost('1:1'),
  ],
  [
    'crash / loses nothing durable',
    'Disks lose synced writes',
    'Servers A and B commit a write. Both then lose it in a crash, although their disks had confirmed it.',
    lost('1:1'),
  ],
  [
    'quorums that do not intersect',
    'Two quorums have no server in common',
    'Servers A and B each count as a quorum, so each commits without the other.',
    lost('1:1'),
  ],
  [
    'the leader counts acknowledgements of truncated proposals',
    'A leader counts a withdrawn acknowledgement',
    'Server B acknowledges a write, and truncates it when it reconnects. The leader still counts the acknowledgement.',
    lost('1:1'),
  ],
  [
    'an observer counts in a quorum',
    'An observer completes a quorum',
    'Server A commits a write with the acknowledgement of an observer. Neither of the other voters has the write.',
    lost('1:1'),
  ],
]

const order: readonly Description[] = [
  [
    'propose / the epoch is established',
    'A write is proposed before its epoch starts',
    'A write is proposed in epoch 2, which has no established leader. Epoch 1 commits another write afterwards.',
    ends('The write 2:1 was proposed without the committed write 1:1. It could depend on data that 1:1 has changed.'),
  ],
  [
    'propose / the zxid belongs to the epoch',
    'A leader uses a zxid of another epoch',
    'The leader of epoch 1 numbers a write as 2:1. That write is then mistaken for part of the initial history.',
    ends('Server A applies 2:1, which no quorum has stored. A client could read a write that later disappears.'),
  ],
  [
    'propose / the zxid extends the epoch history',
    'A leader numbers its writes out of order',
    'The leader proposes 1:1 after 1:2 has been applied.',
    ends('Server A has applied 1:2 without 1:1. Servers could apply the two writes in different orders.'),
  ],
  [
    'propose / the primary has delivered the initial history',
    'A leader proposes from outdated data',
    'Server B proposes a write before it has applied the history of earlier epochs.',
    ends(
      'The write 2:1 was computed without the committed write 1:1. ' +
        'It could, for example, grant a lock that is already held.',
    ),
  ],
  [
    'deliver / the transaction is committed',
    'A server applies an uncommitted write',
    'Server A applies a write that no leader has proposed.',
    ends('Server A has applied 1:1. Its clients could read data that no client wrote.'),
  ],
  [
    'deliver / not delivered yet',
    'A server applies a write twice',
    'Server A applies 1:1 both before and after 1:2.',
    ends('Server A has applied 1:1 again after 1:2. Its clients could see an old value return.'),
  ],
  [
    'deliver / in order',
    'A server skips a write',
    'Server B applies 1:2 without having applied 1:1.',
    ends('Server B has skipped the committed write 1:1. Its clients could see a later write without an earlier one.'),
  ],
]

const presetsOf = (group: keyof typeof groups, descriptions: readonly Description[]): readonly AttackPreset[] =>
  descriptions.map(([mutant, title, about, ending]) => ({
    id: `attack-${mutant.replaceAll(/[^A-Za-z0-9]+/g, '-')}`,
    group: groups[group].title,
    ...{ title, about, mutant, ...ending },
  }))

export const attackPresets: readonly AttackPreset[] = [
  ...presetsOf('promises', promises),
  ...presetsOf('histories', histories),
  ...presetsOf('synchronization', synchronization),
  ...presetsOf('commits', commits),
  ...presetsOf('order', order),
]
