/** Recorded runs of correct servers: the first election, TRUNC and SNAP. */
import type { PlainOptions } from '../../../../simulation/world/options.js'
import type { Preset, PresetInfo } from './preset.js'
import { groups } from './preset.js'
import type { Chapter, Script } from './script.js'
import { boot, crash, election, heal, isolate, joinChapters, restart, wait, write } from './script.js'

/** Returns a preset that runs the chapters. `options` are the differences from three servers and one client. */
const presetOf = (
  info: Omit<PresetInfo, 'group'>,
  options: Partial<PlainOptions>,
  setup: Script,
  chapters: readonly Chapter[],
): Preset => {
  const { commands, fromMs, notes } = joinChapters(setup, chapters)
  const scenario = { options: { seed: 1, voters: 3, observers: 0, clients: 1, ...options }, commands }
  return { ...info, group: groups.basics.title, scenario, fromMs, notes }
}

const FIVE = [1, 2, 3, 4, 5]

export const firstBoot = presetOf(
  {
    id: 'first-boot',
    title: 'Five servers start one by one',
    about: 'All five servers are new and empty. They can elect a leader as soon as three of them are running.',
  },
  { voters: 5 },
  // The simulator starts all servers at once, so they are stopped before they exchange any messages.
  [...FIVE.map(isolate), ...FIVE.map(crash), wait(10), heal, wait(10)],
  [
    {
      title: 'Alone',
      text: 'Server 1 starts and votes for itself. It needs three of five votes, so it waits.',
      script: [restart(1), election],
    },
    {
      title: 'Two votes',
      text: 'Server 2 starts. Both logs are empty, so the higher id gets both votes, but two are not a majority.',
      script: [restart(2), election],
    },
    {
      title: 'Majority',
      text: 'Server 3 starts and wins three votes. It establishes epoch 1, and the client can connect.',
      script: [restart(3), election],
    },
    {
      title: 'Late start',
      text: 'Server 4 has a higher id, but a majority already has a leader. Server 4 follows that leader.',
      script: [restart(4), election],
    },
    {
      title: 'Complete',
      text: 'Server 5 joins in the same way. The service can now survive the failure of any two servers.',
      script: [restart(5), election],
    },
  ],
)

export const trunc = presetOf(
  {
    id: 'trunc',
    title: 'An uncommitted write is removed',
    about: 'An isolated leader logs a write that no other server receives. It must remove that write when it rejoins.',
  },
  {},
  boot(3),
  [
    {
      title: 'Isolated',
      text: 'The network isolates the leader, server 3. No server has noticed yet.',
      script: [isolate(3), wait(10)],
    },
    {
      title: 'Logged',
      text:
        'The leader logs the write 1:2. ' +
        'No follower receives it, so it is not committed, and the client gets no acknowledgement.',
      script: [...write('/lost'), wait(500)],
    },
    {
      title: 'New leader',
      text:
        'The missing heartbeats cause timeouts. ' +
        'Server 3 steps down, and servers 1 and 2 start epoch 2 without 1:2.',
      script: [wait(2700)],
    },
    {
      title: 'TRUNC',
      text: 'The network heals, and server 3 joins the new leader. The leader sends TRUNC, which removes 1:2.',
      script: [heal, wait(1500)],
    },
    {
      title: 'Same logs',
      text: 'All servers have the same history again, and store the next write. No acknowledged write was lost.',
      script: write('/kept'),
    },
  ],
)

export const snap = presetOf(
  {
    id: 'snap',
    title: 'A follower catches up from a snapshot',
    about: 'A follower misses more writes than the leader keeps in memory. It therefore receives a copy of all data.',
  },
  { committedWindow: 2 },
  boot(3),
  [
    { title: 'Crash', text: 'Server 1 crashes. Servers 2 and 3 are still a majority.', script: [crash(1), wait(100)] },
    {
      title: 'Missed writes',
      text: 'The client makes four writes. In this run, the leader keeps only the last two in memory.',
      script: ['/a', '/b', '/c', '/d'].flatMap(write),
    },
    {
      title: 'Restart',
      text: 'Server 1 restarts, finds the leader, and reports its last zxid, 1:1.',
      script: [restart(1), wait(15)],
    },
    {
      title: 'SNAP',
      text:
        'The leader no longer has the writes that follow 1:1. ' +
        'It sends a snapshot of its data, which replaces the history of server 1.',
      script: [election],
    },
    {
      title: 'Caught up',
      text: 'Server 1 is a follower again, and stores the next write like the others.',
      script: write('/e'),
    },
  ],
)
