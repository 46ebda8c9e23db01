/**
 * Tries the ports of a server with unusual connections (PORTS). The trials have their own ensemble and their own clock,
 * because they need small hard limits, and because the other checkers know only the packets that real servers send.
 */
import { shuffle } from '../../world/random.js'
import { Client } from '../clients/clients.js'
import { PORTS } from '../ensemble/installation.js'
import type { Server } from '../ensemble/server.js'
import { ABSENT, type Bench, type Line, type PortName, PROMPT_MS, type Trials } from './bench.js'
import { CLIENT_TRIALS, SESSION_REQUEST } from './client-trials.js'
import { LEARNER_TRIALS } from './learner-trials.js'
import { handshakeOf, PEER_TRIALS, registrationOf } from './peer-trials.js'
import { WAITING_TRIALS } from './waiting-trials.js'

export const TRIALS: Trials = { ...CLIENT_TRIALS, ...PEER_TRIALS, ...LEARNER_TRIALS, ...WAITING_TRIALS }

const START_MS = 30_000

/** Runs the trials in a random order. None may disturb the follower, or a client with a session. */
export const tryPorts = async (bench: Bench, trials = TRIALS): Promise<void> => {
  await start(bench)
  const { leader } = bench
  const bystander = new Client(bench.strangers[2], { servers: [leader], sessionTimeoutMs: 30_000 })
  await bench.await(() => bystander.state === 'connected', 'it grants no session')
  bystander.onChange = () => bench.require(false, 'another client loses its connection')
  const joinedAtMs = (): number | undefined =>
    leader.view?.().learnerConnections.find(({ synced }) => synced)?.establishedAtMs
  const firstJoinMs = joinedAtMs()
  for (const [promise, trial] of shuffle(bench.random, Object.entries(trials))) {
    bench.begin(promise)
    await trial(bench)
    await bench.closeAll()
    const { clientQueues, connectionCount } = leader.view?.() ?? {}
    bench.require(joinedAtMs() === firstJoinMs, 'the follower loses its connection')
    bench.require(connectionCount === 1, `it counts ${connectionCount} connections afterwards`)
    bench.require(clientQueues?.inputBytes === 0 && clientQueues.outputBytes === 0, 'its buffers stay in use')
  }
}

/** Starts the voters, and stops one of them again. */
const start = async (bench: Bench): Promise<void> => {
  const { ensemble } = bench
  const voters = ensemble.voters()
  for (const server of voters) await ensemble.install(server)
  for (const server of voters) server.start()
  for (const server of ensemble.select([ABSENT.voter])) await visitWhileLoading(bench, server)
  bench.begin('joins a new ensemble')
  await bench.await(() => voters.every(({ isServing }) => isServing), 'it does not serve', START_MS)
  for (const server of ensemble.select([ABSENT.voter])) server.stop('kill')
  await bench.settle()
}

/** Checks that a loading server holds a four-letter word and a vote, but turns a client and a learner away. */
const visitWhileLoading = async (bench: Bench, server: Server): Promise<void> => {
  const { machine } = server
  const { syncMs } = machine
  bench.begin('holds only words and votes while it loads')
  machine.syncMs = 20 * PROMPT_MS
  await bench.await(() => machine.node.listeners.has(PORTS.client), 'it does not listen')
  const visit = async (port: PortName, greeting: Uint8Array): Promise<Line> => {
    const line = await bench.connect(port, bench.strangers[0], server)
    await bench.send(line, greeting)
    return line
  }
  const [word, vote] = [
    await visit('client', Buffer.from('ruok')),
    await visit('election', handshakeOf(ABSENT.observer)),
  ]
  const others = [await visit('client', SESSION_REQUEST), await visit('quorum', registrationOf(ABSENT.observer))]
  word.socket.end()
  await bench.requireClosed(others, [word, vote], 'before it has loaded')
  machine.syncMs = syncMs
  await bench.await(() => word.input.toString() === 'imok', 'a word gets no response', START_MS)
  await bench.requireClosed([word, vote], [], 'after it has loaded')
  await bench.closeAll()
}
