// A small Raft in the style of a library from npm: it uses promises, timers and events, and knows nothing of the simulator.
const { EventEmitter } = require('node:events')

const HEARTBEAT_MS = 100
const ELECTION_MS = 400

const refusal = (message) => Object.assign(new Error(message), { code: 'REFUSED' })

/** Emits `apply` with each committed value, and `lead` with each term that it wins. It has no snapshots, and fixed members. */
class Raft extends EventEmitter {
  role = 'follower'
  commit = 0
  queue = Promise.resolve()
  waiting = []

  constructor({ id, peers, storage, call }) {
    super()
    Object.assign(this, { id, peers, storage, call })
  }

  async start() {
    this.ballot = (await this.storage.read('ballot')) ?? { term: 0 }
    this.log = (await this.storage.read('log')) ?? []
    this.postponeElection()
    setInterval(() => this.exclusively(() => this.replicate()), HEARTBEAT_MS)
  }

  /** Resolves once the value is applied. Rejects with the code REFUSED if it never will be. */
  async propose(value) {
    const entry = await this.exclusively(() => this.role === 'leader' && this.append(value))
    if (!entry) throw refusal('not the leader')
    await this.whenCommitted(entry.length)
    if (this.termAt(entry.length) !== entry.term) throw refusal('another entry was committed in its place')
  }

  /** Resolves once this server has applied all values that were committed before the call. Rejects unless it leads. */
  async read() {
    if (this.role !== 'leader') throw refusal('not the leader')
    // A new leader knows what is committed only once it has committed an entry of its own term.
    const length = Math.max(this.commit, this.inherited + 1)
    await this.confirmLeadership()
    await this.whenCommitted(length)
  }

  /** Resolves once a majority has responded to a new heartbeat in this term, which may never happen. */
  confirmLeadership() {
    const { length } = this.log
    const heartbeat = { type: 'append', after: length, afterTerm: this.termAt(length), entries: [], commit: 0 }
    let responses = 1
    return new Promise((resolve) => {
      for (const peer of this.peers) this.ask(peer, heartbeat, () => this.isMajority(++responses) && resolve())
    })
  }

  async whenCommitted(length) {
    while (this.commit < length) await new Promise((resolve) => this.waiting.push(resolve))
  }

  /** Resolves to the response to a peer's call. */
  handle(message) {
    return this.exclusively(async () => {
      await this.observe(message.term)
      const isCurrent = message.term === this.ballot.term
      const isAccepted = isCurrent && (await (message.type === 'vote' ? this.vote(message) : this.accept(message)))
      return { term: this.ballot.term, isAccepted }
    })
  }

  /** Runs one task at a time, so that no task sees another's half-written state. */
  exclusively(task) {
    this.queue = this.queue.then(task)
    return this.queue
  }

  /** Calls a peer, and passes its response to `onResponse` if the term has not changed. A failed call is not repeated. */
  async ask(peer, message, onResponse) {
    const { term } = this.ballot
    const response = await this.call(peer, { ...message, term }).catch(() => undefined)
    if (response === undefined) return
    await this.exclusively(async () => {
      await this.observe(response.term)
      if (this.ballot.term === term) await onResponse(response.isAccepted)
    })
  }

  async save(key, value) {
    this[key] = value
    await this.storage.write(key, value)
  }

  async observe(term) {
    if (term <= this.ballot.term) return
    this.role = 'follower'
    await this.save('ballot', { term })
  }

  termAt(length) {
    return length === 0 ? 0 : this.log[length - 1]?.term
  }

  isMajority(count) {
    return 2 * count > this.peers.length + 1
  }

  postponeElection() {
    clearTimeout(this.timer)
    const timer = setTimeout(
      () => this.exclusively(() => this.timer === timer && this.campaign()),
      ELECTION_MS * (1 + Math.random()),
    )
    this.timer = timer
  }

  async campaign() {
    this.role = 'candidate'
    await this.save('ballot', { term: this.ballot.term + 1, vote: this.id })
    this.postponeElection()
    let votes = 1
    const { length } = this.log
    for (const peer of this.peers)
      this.ask(peer, { type: 'vote', from: this.id, length, lastTerm: this.termAt(length) }, async (isGranted) => {
        if (!isGranted || this.role !== 'candidate' || !this.isMajority(++votes)) return
        this.role = 'leader'
        this.inherited = length
        this.emit('lead', this.ballot.term)
        this.followers = new Map(this.peers.map((id) => [id, { next: length, match: 0 }]))
        await this.append(null)
      })
  }

  async vote({ from, length, lastTerm }) {
    const isUpToDate = (lastTerm - this.termAt(this.log.length) || length - this.log.length) >= 0
    if (!isUpToDate || (this.ballot.vote ?? from) !== from) return false
    await this.save('ballot', { ...this.ballot, vote: from })
    this.postponeElection()
    return true
  }

  async append(value) {
    await this.save('log', [...this.log, { term: this.ballot.term, value }])
    this.replicate()
    return { length: this.log.length, term: this.ballot.term }
  }

  replicate() {
    if (this.role !== 'leader') return
    this.postponeElection()
    const { log, commit } = this
    for (const [peer, follower] of this.followers) {
      const { next } = follower
      const message = { type: 'append', after: next, afterTerm: this.termAt(next), entries: log.slice(next), commit }
      this.ask(peer, message, (isAccepted) => {
        if (isAccepted) follower.match = Math.max(follower.match, log.length)
        follower.next = follower.match
        const copies = 1 + [...this.followers.values()].filter(({ match }) => match >= log.length).length
        if (this.isMajority(copies)) this.commitUpTo(log.length)
      })
    }
  }

  async accept({ after, afterTerm, entries, commit }) {
    this.role = 'follower'
    this.postponeElection()
    if (this.termAt(after) !== afterTerm) return false
    if (entries.some(({ term }, offset) => this.termAt(after + offset + 1) !== term))
      await this.save('log', [...this.log.slice(0, after), ...entries])
    this.commitUpTo(Math.min(commit, after + entries.length))
    return true
  }

  commitUpTo(length) {
    while (this.commit < length) {
      const { value } = this.log[this.commit++]
      if (value !== null) this.emit('apply', value)
    }
    for (const resolve of this.waiting.splice(0)) resolve()
  }
}

module.exports = { Raft }
