/**
 * Subtle bugs for docs/examples/library/raft.cjs. A link leads to a report of such a mistake in a real library, and the
 * edits recreate it in our example.
 */

export interface LibraryBug {
  readonly title: string
  readonly source?: string
  /** The search finds it within a few schedules, so the gate includes it. */
  readonly isQuick?: true
  /** Pairs of a text that occurs once in the example, and its replacement. */
  readonly edits: readonly (readonly [correct: string, wrong: string])[]
}

const FOLLOWS = "this.role = 'follower'\n    this.postponeElection()"
const IS_SAME_TERM = 'if (this.ballot.term === term) await onResponse'
const CONFIRMS = 'await this.confirmLeadership()'
const COMMITS = 'if (this.isMajority(copies)) this.commitUpTo(log.length)'
const STORES_VOTE = "await this.save('ballot', { ...this.ballot, vote: from })"

/** A harmless change that some bugs need. */
export const SMALL_BATCHES: LibraryBug['edits'] = [
  ['entries: log.slice(next), commit', 'entries: log.slice(next, next + 2), commit'],
  ['Math.max(follower.match, log.length)', 'Math.max(follower.match, next + message.entries.length)'],
]

export const LIBRARY_BUGS: readonly LibraryBug[] = [
  {
    title: 'forgets its vote when it learns of the leader',
    source: 'https://github.com/camunda/camunda/pull/5368',
    edits: [[FOLLOWS, `${FOLLOWS}\nthis.ballot = { term: this.ballot.term }`]],
  },
  {
    title: 'forgets its vote when it resigns for lack of a majority, before it has appended anything',
    source: 'https://github.com/hazelcast/hazelcast/pull/16643',
    edits: [
      ['await this.append(null)', 'this.contactMs = Date.now()'],
      ['follower.next = follower.match', 'follower.next = follower.match\nthis.contactMs = Date.now()'],
      [COMMITS, 'if (this.isMajority(copies) && log.at(-1)?.term === this.ballot.term) this.commitUpTo(log.length)'],
      [
        'const { log, commit } = this',
        `if (Date.now() - this.contactMs > ELECTION_MS) {
          this.role = 'follower'
          return this.save('ballot', { term: this.ballot.term })
        }
        const { log, commit } = this`,
      ],
    ],
  },
  {
    title: 'votes again for a candidate whose log is longer than its own',
    edits: [
      ['(this.ballot.vote ?? from) !== from', '((this.ballot.vote ?? from) !== from && length <= this.log.length)'],
    ],
  },
  {
    title: 'stores its term, but not its vote for another server',
    edits: [[STORES_VOTE, 'this.ballot = { ...this.ballot, vote: from }']],
  },
  {
    title: 'counts a vote from its previous election',
    isQuick: true,
    source: 'https://github.com/andreev-io/little-raft/issues/44',
    edits: [[IS_SAME_TERM, "if (this.ballot.term === term || message.type === 'vote') await onResponse"]],
  },
  {
    title: 'replaces its tail without looking for a conflict',
    source: 'https://github.com/ktoso/akka-raft/issues/66',
    edits: [['entries.some(({ term }, offset) => this.termAt(after + offset + 1) !== term)', 'entries.length > 0']],
  },
  {
    title: 'commits its own stale tail on a heartbeat',
    source: 'https://github.com/atomix/copycat/issues/265',
    edits: [...SMALL_BATCHES, ['Math.min(commit, after + entries.length)', 'Math.min(commit, this.log.length)']],
  },
  {
    title: "takes the length of a follower's log for its match",
    source: 'https://github.com/apache/ratis/pull/1519',
    edits: [
      ['entries: log.slice(next), commit', 'entries: log.slice(next, next + 2), commit'],
      [
        'return { term: this.ballot.term, isAccepted }',
        'return { term: this.ballot.term, isAccepted: isAccepted && { length: this.log.length } }',
      ],
      ['Math.max(follower.match, log.length)', 'Math.max(follower.match, Math.min(isAccepted.length, log.length))'],
    ],
  },
  {
    title: 'commits an entry of an earlier term by counting its copies',
    source: 'https://github.com/async-raft/async-raft/issues/108',
    edits: [
      ...SMALL_BATCHES,
      ['match >= log.length', 'match >= follower.match'],
      [COMMITS, 'if (this.isMajority(copies)) this.commitUpTo(follower.match)'],
    ],
  },
  {
    title: 'reads before it has committed an entry of its term',
    isQuick: true,
    source: 'https://github.com/etcd-io/etcd/issues/7331',
    edits: [['Math.max(this.commit, this.inherited + 1)', 'this.commit']],
  },
  {
    title: 'reads without contacting a majority',
    source: 'https://github.com/deventlab/d-engine/issues/381',
    edits: [[CONFIRMS, '']],
  },
  {
    title: 'lets a read use a confirmation that began before it',
    source: 'https://github.com/etcd-io/etcd/issues/20418',
    edits: [
      [CONFIRMS, 'await (this.round ??= this.confirmLeadership().then(() => (this.round = undefined)))'],
      ["this.emit('lead',", "this.round = undefined\nthis.emit('lead',"],
    ],
  },
  {
    title: 'checks its lease only in a timer, which a pause delays',
    source: 'https://github.com/sofastack/sofa-jraft/pull/34',
    edits: [
      ...leaseEdits('this.hasLease'),
      ['const { log, commit } = this', 'this.hasLease = Date.now() < this.leaseMs - 150\nconst { log, commit } = this'],
    ],
  },
  {
    title: 'refuses its pending values when it is deposed',
    isQuick: true,
    source: 'https://github.com/vesoft-inc/nebula/pull/3880',
    edits: [
      [
        'await this.whenCommitted(entry.length)',
        `while (this.commit < entry.length) {
          if (this.role !== 'leader') throw refusal('deposed')
          await new Promise((resolve) => this.waiting.push(resolve))
        }`,
      ],
    ],
  },
  {
    title: 'acknowledges a value when any entry at its index is committed',
    source: 'https://github.com/lerna-stack/akka-entity-replication/issues/156',
    isQuick: true,
    edits: [['this.termAt(entry.length) !== entry.term', 'false']],
  },
  {
    title: 'overwrites conflicting entries, but keeps those after them',
    edits: [['[...this.log.slice(0, after), ...entries]', 'this.log.toSpliced(after, entries.length, ...entries)']],
  },
  {
    title: "adopts a candidate's commit index without comparing their logs",
    edits: [
      ['from: this.id, length,', 'from: this.id, commit: this.commit, length,'],
      [
        'async vote({ from, length, lastTerm }) {',
        'async vote({ from, commit, length, lastTerm }) {\nif (commit <= this.log.length) this.commitUpTo(commit)',
      ],
    ],
  },
  {
    title: 'stores its log only if the length has changed',
    edits: [
      [
        'this[key] = value',
        `const isClean = key === 'log' && value.length === this.log.length
        this[key] = value
        if (isClean) return`,
      ],
    ],
  },
  {
    title: 'confirms a read with the response to an earlier heartbeat',
    edits: [
      ['let responses = 1', 'let responses = 1\nthis.setMaxListeners(0)'],
      ['return new Promise((resolve) => {', "return new Promise((resolve) => {\nthis.once('response', resolve)"],
      ['follower.next = follower.match', "follower.next = follower.match\nthis.emit('response')"],
      [
        "await this.save('ballot', { term })",
        "this.removeAllListeners('response')\nawait this.save('ballot', { term })",
      ],
    ],
  },
]

/**
 * Makes the leader read on a lease while `isValid`. The lease counts from the sending of a request. A follower ignores
 * candidates for longer than that, also after its start.
 */
export function leaseEdits(isValid: string): LibraryBug['edits'] {
  return [
    [CONFIRMS, `if (!(${isValid})) ${CONFIRMS}`],
    ["this.emit('lead',", "this.leaseMs = this.hasLease = 0\nthis.emit('lead',"],
    ['const { next } = follower', 'const { next } = follower\nconst sentMs = Date.now()'],
    [
      'follower.next = follower.match',
      'follower.next = follower.match\nthis.leaseMs = Math.max(this.leaseMs, sentMs + 350)',
    ],
    ['async start() {', 'async start() {\nthis.heardMs = Date.now()'],
    [FOLLOWS, `${FOLLOWS}\nthis.heardMs = Date.now()`],
    [
      'await this.observe(message.term)',
      `if (message.type === 'vote' && Date.now() < this.heardMs + ELECTION_MS) return { term: 0, isAccepted: false }
      await this.observe(message.term)`,
    ],
  ]
}
