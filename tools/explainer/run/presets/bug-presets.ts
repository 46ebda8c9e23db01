/** One preset per museum bug. */
import type { CatalogueId } from '../../../../simulation/museum/catalogue.js'
import { catalogueIds } from '../../../../simulation/museum/catalogue.js'
import { bugScripts } from './bug-scripts.js'
import { describeLoss } from './client-loss.js'
import type { Preset } from './preset.js'
import { groups } from './preset.js'
import { boot, durationOf } from './script.js'

type Description = readonly [group: keyof typeof groups, title: string, about: string]

const descriptions: Readonly<Record<CatalogueId, Description>> = {
  'ZK-335': [
    'elections',
    'An election ignores epochs',
    'Servers compare only their last zxids. Old writes that a newer epoch has discarded can then win an election.',
  ],
  'ZK-1154': [
    'catchUp',
    'A returning leader keeps a discarded write',
    'The old leader has a write that was never committed. ' +
      'The new leader sends the missing writes, but does not tell it to remove that one.',
  ],
  'ZK-1156': [
    'disks',
    'Truncation removes one write too many',
    'A returning server must remove an uncommitted write. ' +
      'It also removes the committed write before it from its disk, and later becomes leader.',
  ],
  'ZK-962': [
    'catchUp',
    'A follower misses a write while it catches up',
    'The leader omits its latest commit when it synchronizes a follower. The follower continues with a gap.',
  ],
  'ZK-790': [
    'elections',
    'A failed candidate overstates its history',
    'A candidate takes the start of its new epoch as its last zxid, and keeps it when the ' +
      'attempt fails. The next leader therefore sends it too few writes.',
  ],
  'ZK-1282': [
    'disks',
    'A follower confirms an epoch before storing it',
    'A follower helps to establish a leader, and then forgets that epoch in a power failure. ' +
      'An outdated server wins the next election.',
  ],
  'ZK-1291': [
    'disks',
    'A candidate offers an epoch before storing it',
    'A candidate asks for promises before its new epoch is on disk. ' +
      'After a power failure, it helps another candidate to choose the same epoch.',
  ],
  'ZK-1277': [
    'elections',
    'The write counter overflows into the epoch',
    'When its counter runs out, the leader numbers a write as if the next epoch had started. ' +
      'In this run, the counter holds only six transactions.',
  ],
  'ZK-1319': [
    'catchUp',
    'An empty server counts as up to date',
    'The leader sends nothing to a server that has no data. ' +
      'That server adopts the new epoch and wins the next election.',
  ],
  'ZK-1367': [
    'catchUp',
    'A follower forgets sessions while it catches up',
    'A follower copies the nodes but not the sessions that it has missed. ' +
      'As leader, it never deletes the ephemeral nodes of those sessions.',
  ],
  'ZK-1419': [
    'elections',
    'Two votes beat each other',
    'The vote comparison lacks a pair of parentheses. ' +
      'One vote wins by its epoch and the other by its server id, so two servers keep exchanging them.',
  ],
  'ZK-1514': [
    'elections',
    'A restarted leader counts old votes',
    'A leader restarts before its followers notice the crash. ' +
      'It resumes leading on their old votes, without an election.',
  ],
  'ZK-2959': [
    'quorums',
    'An observer counts as a voter',
    'A leader and an observer establish an epoch without a second voter. ' +
      'The other two voters can then elect a leader that knows nothing of it.',
  ],
  'ZK-1551': [
    'catchUp',
    'An observer drops writes while it catches up',
    'An observer ignores the writes that commit during its synchronization. It continues with a gap.',
  ],
  'ZK-2845': [
    'elections',
    'A server understates its history in an election',
    'A server reports its last applied write, although its log has a later one. A server without that write wins.',
  ],
  'ZK-3911': [
    'disks',
    'A follower confirms a history before storing it',
    "A follower acknowledges the new leader's history before it is on disk. " +
      'The leader then serves a write that no other disk has.',
  ],
  'ZK-4643': [
    'disks',
    'A follower stores the epoch before the history',
    'A follower loses power between two disk writes. ' +
      'It restarts with the new epoch and its old history, and wins the election.',
  ],
  'ZK-3104': [
    'disks',
    'A follower stores an incomplete snapshot',
    'A follower loses power before its snapshot is complete. ' +
      'It restarts with the latest zxid but without the data, and wins the election.',
  ],
  'ZK-2354': [
    'today',
    'A crashed server never starts again',
    'A follower loses power after storing the history and before storing the epoch. ' +
      'It refuses to start from that valid state, so one more crash stops the service.',
  ],
  'ZK-2846': [
    'today',
    'A leader sends a log with a gap',
    'A server keeps its old log after it receives a snapshot. ' +
      'As leader, it sends that log to a follower, without the writes that the snapshot covered.',
  ],
  'ZK-4925': [
    'catchUp',
    'A leader omits the writes that it once missed',
    'A follower catches up, but does not add those writes to its list of recent commits. ' +
      'As leader, it synchronizes another server from that list.',
  ],
  'promise-answered-early': [
    'disks',
    'A follower promises before writing to disk',
    'A follower forgets its promises in a power failure, and joins a lower epoch. ' +
      'The server with the higher epoch then wins without the latest write.',
  ],
  'entry-acknowledged-early': [
    'disks',
    'A follower acknowledges before writing to disk',
    'A follower acknowledges a write that is only in its memory. The leader commits it, and the follower loses power.',
  ],
  'leader-epoch-not-stored': [
    'disks',
    'A leader does not store its epoch',
    'The leader never records the epoch that it leads. ' +
      'It therefore loses the next election to a follower with fewer writes.',
  ],
  'follower-ahead-ignored': [
    'elections',
    'The highest server id always wins',
    'No server compares histories. ' +
      'A server that has missed a write becomes leader, and its follower truncates that write.',
  ],
  'commit-without-quorum': [
    'quorums',
    'A leader commits alone',
    'One acknowledgement is enough to commit. An isolated leader therefore confirms a write that no follower has.',
  ],
  'established-without-quorum': [
    'quorums',
    'A leader serves before a quorum has its history',
    'The new leader starts serving as soon as it has adopted its own epoch. ' +
      'Clients can then read a write that only the leader has.',
  ],
  'discovery-without-quorum': [
    'quorums',
    'A candidate starts an epoch without promises',
    'A candidate adopts a new epoch alone, so the other servers can still commit in a lower one. ' +
      'The candidate later wins without those writes.',
  ],
  'older-epoch-accepted': [
    'elections',
    'A follower returns to an older epoch',
    'A follower promises a new epoch, and then helps the old leader to commit a write. ' +
      'The new epoch has started without that write.',
  ],
  'window-ignored': [
    'catchUp',
    'A leader sends too little to a lagging follower',
    'The leader keeps only its latest writes in memory. It sends just those to a follower that needs a snapshot.',
  ],
  'epoch-promised-twice': [
    'elections',
    'A follower promises one epoch to two leaders',
    'Two candidates choose the same epoch, and both count the promise of one follower. ' +
      'One leader commits a write, and the other makes the follower truncate it.',
  ],
  'stale-trunc-obeyed': [
    'catchUp',
    'A follower obeys a stale TRUNC',
    'A follower reconnects, and obeys the TRUNC of its previous connection again. ' +
      'It removes a write that it has since helped to commit.',
  ],
  'delivered-before-uptodate': [
    'catchUp',
    'A follower trusts a COMMIT before UPTODATE',
    'A follower applies a write from a leader that is never established. ' +
      'The next leader lacks that write. The follower cannot undo it, so it cannot rejoin.',
  ],
  'zxid-reused': [
    'broadcast',
    'A leader gives two writes the same zxid',
    'The leader numbers each write from its last commit. ' +
      'The followers ignore the second write as a duplicate, but their ACKs commit both.',
  ],
  'stale-ack-counted': [
    'broadcast',
    'A leader counts a stale ACK',
    'A follower acknowledges a write, reconnects and truncates it. ' +
      'The leader still counts the old ACK, and commits a write that only its own disk has.',
  ],
  'delivery-skipped': [
    'broadcast',
    'A follower skips a write',
    'A follower logs two writes, but applies only the second. ' +
      'Its log is correct, and its clients still miss a node.',
  ],
}

/** Returns the sentence that says where a bug comes from. */
const originOf = (id: CatalogueId): string => {
  if (!id.startsWith('ZK-')) return 'This bug is synthetic.'
  const issue = id.replace('ZK-', 'ZOOKEEPER-')
  return descriptions[id][0] === 'today'
    ? `This is our server with the defect of ${issue} injected.`
    : `Apache ZooKeeper had this bug as ${issue}.`
}

/** Returns the preset that injects a bug and runs its script. */
const presetOf = (id: CatalogueId): Preset => {
  const [group, title, about] = descriptions[id]
  const { options, setup = boot(3), script, loss } = bugScripts[id]
  const clients = script.some((command) => 'client' in command && command.client === 1) ? 2 : 1
  return {
    id: `bug-${id}`,
    group: groups[group].title,
    title,
    about: `${about} ${originOf(id)}`,
    scenario: {
      options: { seed: 1, voters: 3, observers: 0, clients, ...options },
      commands: [...setup, ...script],
      bug: id,
    },
    fromMs: durationOf(setup),
    loss,
    ending: describeLoss(loss),
  }
}

export const bugPresets: readonly Preset[] = catalogueIds.map(presetOf)
