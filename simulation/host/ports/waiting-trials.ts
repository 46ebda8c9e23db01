/** The promises that take seconds: timeouts, the verdicts on failover paths (LIVE-1), and the use of DNS. */
import type { FailoverPath } from '../../../src/admin/view.js'
import { limits } from '../../../src/configuration/limits.js'
import { testerOf, type PathResponse, pathResponse } from '../../../src/wire/election.js'
import { shuffle } from '../../world/random.js'
import { LOOKUP_MS } from '../system/network.js'
import { ABSENT, type Bench, frameStart, type Line, PROMPT_MS, TIGHT, type Trials } from './bench.js'
import { openSession, SESSION_REQUEST } from './client-trials.js'
import { handshakeOf, registrationOf, senderOf } from './peer-trials.js'

/** How an absent member treats a path test, and the verdict that must follow. */
interface Path {
  readonly what: string
  readonly state: FailoverPath['state']
  /** The reaction of its election port. Without one, that port is closed. */
  readonly react?: (line: Line) => void
  readonly lacksQuorumPort?: true
  readonly lacksName?: true
  readonly isObserver?: true
}

const respond =
  (admission: PathResponse['admission'], id: number = ABSENT.voter) =>
  ({ socket }: Line): void => {
    const response = pathResponse.encode({ id, admission })
    socket.write(response.subarray(0, -1))
    setTimeout(() => socket.end(response.subarray(-1)), 1)
  }

const WORKING: Path = { what: 'admits it', state: 'Works', react: respond('Admitted') }

const PATHS: readonly Path[] = [
  { what: 'does not listen', state: 'Unreachable' },
  { ...WORKING, what: 'has no quorum port', state: 'Unreachable', lacksQuorumPort: true },
  { what: 'is another server', state: 'Unreachable', react: respond('Admitted', 9) },
  { what: 'does not list it', state: 'NotMember', react: respond('NotMember') },
  { what: 'rejects it', state: 'Refused', react: respond('Refused') },
  { what: 'closes the connection', state: 'Refused', react: ({ socket }) => socket.end() },
  { what: 'sends garbage', state: 'Unreachable', react: ({ socket }) => socket.end(Buffer.alloc(12, 0xfe)) },
  { what: 'stays silent', state: 'Unreachable', react: () => undefined },
  // Apache ZooKeeper does this, and a server does not know the implementation of an observer.
  { what: 'is an observer that closes', state: 'Works', react: ({ socket }) => socket.end(), isObserver: true },
]

const PATHS_PER_TRIAL = 3
/** A test that has begun may time out, and so may the next one. */
const VERDICT_MS = TIGHT.pathTestMs + 2 * limits.timeoutMs + PROMPT_MS
const SLOW_DNS_MS = 3 * limits.slowLookupMs

/** Plays the member until the leader has the verdict. The previous verdict must differ. */
const requireVerdict = async (bench: Bench, path: Path): Promise<void> => {
  const id = path.isObserver ? ABSENT.observer : ABSENT.voter
  const node = bench.nodeOf(id)
  const { name } = node
  const onTest = (line: Line): void => {
    if (testerOf(senderOf(line) ?? 0) !== undefined) path.react?.(line)
  }
  const ports = [
    path.react && (await bench.listenAs(id, 'election', (line) => line.socket.on('data', () => onTest(line)))),
    path.lacksQuorumPort ? undefined : await bench.listenAs(id, 'quorum', ({ socket }) => socket.end()),
  ]
  if (path.lacksName) node.name = 'nameless'
  const verdict = () => bench.leader.view?.().failoverPaths.find(({ server }) => server === id)?.state
  await bench.loop.waitFor(() => verdict() === path.state, VERDICT_MS)
  bench.require(verdict() === path.state, `the path to a member that ${path.what} is ${verdict()}`)
  node.name = name
  for (const close of ports) close?.()
  await bench.closeAll()
}

export const WAITING_TRIALS: Trials = {
  'gives each connection its time to identify itself, and no more': async (bench) => {
    const { loop } = bench
    const [, other] = bench.strangers
    const peerMs = Math.max(3 * bench.leader.timeouts.tickTimeMs, 6000)
    const identified = [await openSession(bench), await bench.greet('election', handshakeOf(ABSENT.observer))]
    const startMs = loop.nowMs
    const clients = [await bench.connect('client'), await bench.greet('client', SESSION_REQUEST.subarray(0, -1))]
    const peers = [
      await bench.greet('quorum', registrationOf(ABSENT.observer).subarray(0, -1)),
      await bench.greet('election', frameStart(0)),
    ]
    // These never close their half after the response.
    const answered = [await bench.greet('client', Buffer.from('ruok'), other)]
    await loop.sleep(startMs + peerMs - 2 * PROMPT_MS - loop.nowMs)
    await bench.requireClosed(answered, [...clients, ...peers], 'before the timeout for peers')
    await loop.sleep(PROMPT_MS)
    await bench.requireClosed(peers, clients, 'at the timeout for peers')
    bench.requireReason('handshake_timeout')
    await loop.sleep(startMs + limits.sessionlessTimeoutMs - 2 * PROMPT_MS - loop.nowMs)
    await bench.requireClosed([], clients, 'before the timeout for clients')
    await loop.sleep(PROMPT_MS)
    await bench.requireClosed(clients, identified, 'at the timeout for clients')
    // The absent members have been unreachable all this time.
    bench.require(bench.ensemble.log.hasLogged(bench.leader.id, '[failover-path.broken]', 0), 'it logs no broken path')
  },

  'reports whether a failover could use each member': async (bench) => {
    for (const path of shuffle(bench.random, PATHS).slice(0, PATHS_PER_TRIAL)) {
      await requireVerdict(bench, WORKING)
      await requireVerdict(bench, path)
    }
  },

  'uses the last known addresses while DNS is slow or down, and runs one slow lookup at a time': async (bench) => {
    const { dns } = bench.ensemble.network
    await requireVerdict(bench, WORKING)
    // Another machine may have the last known address of a name that was removed.
    await requireVerdict(bench, { ...WORKING, what: 'has lost its name', state: 'Unresolved', lacksName: true })
    await requireVerdict(bench, { what: 'does not listen', state: 'Unreachable' })
    Object.assign(dns, { delayMs: SLOW_DNS_MS, isFailing: bench.random.below(2) === 0 })
    await requireVerdict(bench, WORKING)
    // The bench checks each lookup. The next tests look up names that are known to be slow.
    await bench.loop.sleep(2 * TIGHT.pathTestMs)
    Object.assign(dns, { delayMs: LOOKUP_MS, isFailing: false })
    await bench.loop.sleep(4 * SLOW_DNS_MS)
  },
}
