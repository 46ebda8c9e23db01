/** How Apache ZooKeeper 3.9.6 loses acknowledged writes (docs/findings). The servers run with the bug ZK-2846. */
import type { ClientLoss } from './client-loss.js'
import { describeLoss } from './client-loss.js'
import type { Preset, PresetInfo } from './preset.js'
import { groups } from './preset.js'
import type { Chapter } from './script.js'
import {
  boot,
  connect,
  crash,
  create,
  election,
  joinChapters,
  lock,
  read,
  repair,
  restart,
  wait,
  write,
} from './script.js'

const WRITE_COUNT = 50

/** Returns the chapters that make server 4 the leader, although it lacks `what`. The chapter `missed` creates it. */
const chaptersAround = (what: string, missed: Chapter): readonly Chapter[] => [
  {
    title: 'Frozen',
    text:
      'Server 4 crashes, and the leader, server 5, freezes with a write that no follower has received. ' +
      'The other three elect server 3.',
    script: [
      crash(4),
      { kind: 'isolate', server: 5, direction: 'out' },
      ...write('/tail'),
      { kind: 'pause', server: 5, ms: 60_000 },
      ...[wait(3000), ...connect(0, 3)],
    ],
  },
  missed,
  {
    title: 'Gap',
    text:
      'Server 5 resumes and receives a snapshot, so its data is correct. ' +
      `The defect: it keeps its old log, which lacks ${what}.`,
    script: [{ kind: 'heal' }, repair(5), election, ...write('/next')],
  },
  {
    title: 'New leader',
    text: 'Server 3 crashes, and server 5 is elected. Its log still has the gap.',
    script: [crash(3), election],
  },
  {
    title: 'Gap copied',
    text:
      'Server 4 returns, and server 5 synchronizes it from that log. ' +
      `Server 4 now has the newest entry, but not ${what}.`,
    script: [restart(4), election],
  },
]

/** Returns a preset that runs the chapters on five servers. */
const presetOf = (info: Omit<PresetInfo, 'group'>, loss: ClientLoss, chapters: readonly Chapter[]): Preset => {
  const { commands, fromMs, notes } = joinChapters(boot(5), chapters)
  const options = { seed: 1, voters: 5, observers: 0, clients: 2 }
  const scenario = { options, commands, bug: 'ZK-2846' }
  return { ...info, group: groups.today.title, scenario, fromMs, notes, loss, ending: describeLoss(loss) }
}

const ORIGIN = "This is our server with Apache's defect, ZOOKEEPER-2846, injected."

const lostWrites = presetOf(
  {
    id: 'lost-writes',
    title: `${WRITE_COUNT} acknowledged writes are lost`,
    about:
      'ZooKeeper 3.9.6 can lose acknowledged writes, although no disk fails and three of five ' +
      `servers are always available. ${ORIGIN}`,
  },
  { kind: 'writes', count: WRITE_COUNT },
  [
    ...chaptersAround(`the ${WRITE_COUNT} writes`, {
      title: `${WRITE_COUNT} writes`,
      text:
        `A client sends ${WRITE_COUNT} writes. ` +
        'Servers 1, 2 and 3 store them, and the client receives every acknowledgement.',
      script: [...Array.from({ length: WRITE_COUNT }, (_, index) => create(0, `/${index + 1}`)), wait(200)],
    }),
    {
      title: 'Lost',
      text:
        'Server 5 crashes, and server 4 wins the election. Servers compare only the newest entries of their logs, ' +
        'so the gap goes unnoticed. Servers 1 and 2 still have the writes, but a leader never copies from a follower.',
      script: [crash(5), election, ...read(4, '/1')],
    },
  ],
)

const twoLockOwners = presetOf(
  {
    id: 'two-lock-owners',
    title: 'Two clients hold the same lock',
    about:
      'ZooKeeper 3.9.6 can lose the node that represents a lock, and then grant the lock to a ' +
      `second client. ${ORIGIN}`,
  },
  { kind: 'two-owners', path: '/lock' },
  [
    ...chaptersAround('the lock', {
      title: 'First owner',
      text: 'Client 0 acquires the lock by creating the ephemeral node /lock. Servers 1, 2 and 3 store it.',
      script: lock(0, '/lock'),
    }),
    {
      title: 'Lock lost',
      text:
        'Server 5 crashes, and server 4 wins the election. Servers compare only the newest entries of their logs, ' +
        'so the gap goes unnoticed. Client 0 still holds its lock.',
      script: [crash(5), election],
    },
    {
      title: 'Second owner',
      text: 'Client 1 asks server 4 for the lock, and gets it. Client 0 can still write, and receives no notice.',
      script: [...connect(1, 4), ...lock(1, '/lock'), ...write('/work')],
    },
  ],
)

export const apachePresets: readonly Preset[] = [lostWrites, twoLockOwners]
