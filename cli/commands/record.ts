/**
 * `zab record <hosts>`: uses a running ensemble for a while, and writes what its clients see as a history.
 *
 * Exit codes: 0 written, 1 no server has answered, 2 wrong usage.
 */
import { closeSync, openSync, writeSync } from 'node:fs'
import { parseAddress } from '../../src/shell/network/address.js'
import type { Address } from '../../src/shell/network/address.js'
import type { AddCommand } from '../command.js'
import { integerBetween, withExample, ZAB } from '../command.js'
import { EXIT } from '../exit-code.js'
import { misused, occupied, say, unwritable } from '../fuzz/output.js'
import { makeProgressLine } from '../progress-line.js'

interface RecordFlags {
  readonly seconds: number
  readonly clients: number
  readonly seed: number
  readonly out: string
}

const CLIENT_PORT = 2181
/** After the last request, for answers that are still to come; what has none then may have been done or not. */
const PATIENCE_MS = 15_000

export const addRecord: AddCommand = (program, finish) => {
  const command = program
    .command('record')
    .description('Record a client history from a running ensemble')
    .argument('<hosts>', 'where clients connect, as in 127.0.0.1:2181,127.0.0.1:2182')
    .option('--seconds <n>', 'how long', integerBetween(1, 86_400), 60)
    .option('--clients <n>', 'how many clients, each with a session', integerBetween(1, 1000), 8)
    .option('--seed <n>', 'of what they ask for', integerBetween(0, 2 ** 31), Date.now() % 1_000_000)
    .option('--out <file>', 'the history', 'history.ndjson')
    .action(async (hosts: string, flags: RecordFlags) => {
      finish(await run(hosts, flags))
    })
  withExample(command, 'zab record 127.0.0.1:2181,127.0.0.1:2182 --seconds 30')
}

const run = async (hosts: string, { seconds, clients, seed, out }: RecordFlags): Promise<number> => {
  const servers = hosts.split(',').map(addressOf)
  const known = servers.flatMap((server) => server ?? [])
  if (known.length < servers.length) return misused(`${hosts}: write host:port, with commas between several`)
  const problem = unwritable('--out', out) ?? occupied('--out', out)
  if (problem !== undefined) return misused(problem)
  const { record, removeAll } = await import('../../oracle/runners/record/record.js')
  const stop = new AbortController()
  for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const) process.on(signal, () => stop.abort())
  const timer = setTimeout(() => stop.abort(), seconds * 1000)
  const line = makeProgressLine(process.stderr)
  const descriptor = openSync(out, 'w')
  let isOpen = true
  const counts = { asked: 0, answered: 0, lost: 0 }
  let lastProblem = 'no answer'
  let isRemoved = false
  const root = `/zab-record-${Date.now()}-${seed}`
  const recording = record({
    servers: known,
    clients,
    seed,
    root,
    stop: stop.signal,
    write: (event) => {
      // Where patience has ended, clients go on until this process ends.
      if (!isOpen) return
      writeSync(descriptor, `${JSON.stringify(event)}\n`)
      if (event.event === 'invoke') counts.asked += 1
      if (event.event === 'return') counts.answered += 1
      line.tick(() => `${counts.asked} requests, ${counts.answered} answers, ${counts.lost} connections lost`)
    },
    lost: (reason) => {
      counts.lost += 1
      lastProblem = reason
    },
    protocolViolated: (reason) => {
      line.note(`a server answers as no server may: ${reason}`)
    },
  })
    .then(() => removeAll(known, root))
    .then(() => (isRemoved = true))
  await Promise.race([recording, patience(stop.signal)])
  clearTimeout(timer)
  line.end()
  isOpen = false
  closeSync(descriptor)
  if (counts.answered === 0) {
    process.stderr.write(`error: no server has answered at ${hosts}: ${lastProblem}\n`)
    return EXIT.violated
  }
  if (!isRemoved) process.stderr.write(`${root} could not be removed: do it when the ensemble serves again\n`)
  await say(
    `${counts.asked} requests and ${counts.answered} answers in ${out}; what they mean: ${ZAB} check history ${out}\n`,
  )
  return EXIT.held
}

const patience = (stop: AbortSignal): Promise<void> =>
  new Promise((resolve) => {
    stop.addEventListener('abort', () => setTimeout(resolve, PATIENCE_MS).unref())
  })

/** A host alone means the port that clients use everywhere. */
const addressOf = (text: string): Address | undefined => parseAddress(text) ?? parseAddress(`${text}:${CLIENT_PORT}`)
