/**
 * Runs scenario scripts. A script is a text file of commands for a small ensemble, each followed by its output.
 *
 *     # A comment.
 *     submit 3 a
 *     ----
 *     3 → 1: PROPOSAL 1:1
 *
 * The output starts after `----` and ends at an empty line. The prefix `quietly` suppresses a command's output.
 */
import type { Durable, Effect } from '../../../src/core/effect.js'
import type { LogRange } from '../../../src/core/log-range.js'
import type { ServerId } from '../../../src/core/configuration.js'
import * as Zxids from '../../../src/core/zxid.js'
import { ensembleOf, Network } from './network.js'
import { showMessage } from './server.js'

type Command = (script: Script, args: readonly string[]) => void

class Script {
  network = new Network(ensembleOf([1, 2, 3]))
  lines: string[] = []

  constructor() {
    this.use(this.network)
  }

  use(network: Network): void {
    this.network = network
    network.observe = (id, _node, effect) => {
      const line = showEffect(id, effect)
      // Print a broadcast notification only once.
      if (line !== undefined && !(effect.kind === 'Notify' && this.lines.at(-1) === line)) this.lines.push(line)
    }
  }

  each(args: readonly string[], act: (id: ServerId) => void): void {
    for (const arg of args) act(Number(arg))
  }
}

const commands: Readonly<Record<string, Command>> = {
  /** `ensemble 1 2 3 [window n]` creates an ensemble without starting it. */
  ensemble: (script, args) => {
    const [voters = '', window] = args.join(' ').split(' window ')
    const options = window === undefined ? {} : { committedWindow: Number(window) }
    script.use(new Network(ensembleOf(voters.split(' ').map(Number)), options))
  },
  /** `disks slow` makes writes wait for a `sync` command. `disks fast` syncs them automatically. */
  disks: ({ network }, [speed]) => {
    network.autoSync = speed !== 'slow'
  },
  start: (script, args) => {
    script.each(args, (id) => script.network.start(id))
  },
  crash: (script, args) => {
    script.each(args, (id) => script.network.crash(id))
  },
  isolate: (script, args) => {
    script.each(args, (id) => script.network.isolate(id))
  },
  heal: ({ network }) => {
    network.heal()
  },
  submit: ({ network }, [id, ...transactions]) => {
    for (const transaction of transactions) network.submit(Number(id), transaction)
  },
  /** `sync 2` makes all of server 2's pending writes durable. */
  sync: ({ network }, [id]) => {
    network.sync(Number(id))
  },
  /** Delivers packets until the network is idle. */
  deliver: ({ network }) => {
    network.settle()
  },
  /** Delivers packets and fires election timers until every running server is serving. */
  elect: ({ network }) => {
    network.elect()
  },
  /** Prints each server's durable state. */
  log: ({ network, lines }) => {
    for (const [id, { disk }] of network.nodes) {
      const snapshot = Zxids.equals(disk.base, Zxids.ZERO) ? '' : ` snapshot up to ${Zxids.show(disk.base)},`
      lines.push(
        `${id}:${snapshot} ${network.logOf(id).join(' ') || 'no log'}; accepted ${disk.acceptedEpoch}, current ${disk.currentEpoch}`,
      )
    }
  },
  /** Prints each server's role and delivered transactions. */
  state: ({ network, lines }) => {
    for (const [id, { peer, isUp }] of network.nodes) {
      const phase = 'phase' in peer.role ? `, ${peer.role.phase.kind}` : ''
      lines.push(
        isUp
          ? `${id}: ${peer.role.kind}${phase}; delivered ${network.deliveredBy(id).join(' ') || 'nothing'}`
          : `${id}: down`,
      )
    }
  },
}

const showEffect = (id: ServerId, effect: Effect<string>): string | undefined => {
  switch (effect.kind) {
    case 'Notify': {
      const { state, vote, round } = effect.notification
      return `${id}: ${state}, round ${round}: leader ${vote.leader}, epoch ${vote.peerEpoch}, last ${Zxids.show(vote.zxid)}`
    }
    case 'Send':
      return `${id} → ${effect.to}: ${showMessage(effect.message)}`
    case 'Persist':
      return `${id}: writes ${showDurable(effect.durable)}`
    case 'Deliver':
      return `${id}: delivers ${Zxids.show(effect.entry.zxid)}=${effect.entry.transaction}`
    case 'InstallSnapshot':
      return `${id}: installs the snapshot up to ${Zxids.show(effect.zxid)}`
    case 'ServiceChanged':
      return `${id}: ${effect.service.kind}${'epoch' in effect.service ? ` in epoch ${effect.service.epoch}` : ''}`
    case 'Refused':
      return `${id}: refuses ${effect.transaction}`
    case 'HistoriesDiffer':
      return `${id}: ${effect.reason}`
    case 'Fatal':
      return `${id}: stops: ${effect.reason}`
    case 'SeekLog':
      return `${id}: searches its log from ${showRange(effect.range)} for learner ${effect.learner}`
    case 'SendLog':
      return `${id} → ${effect.to}: the log from ${showRange(effect.range)}`
    case 'Connect':
    case 'Disconnect':
    case 'SetTimer':
    case 'CancelTimer':
    case 'Proposed':
      return undefined
  }
}

const showRange = ({ after, upTo }: LogRange): string => `${Zxids.show(after)} to ${Zxids.show(upTo)}`

const showDurable = (durable: Durable<string>): string => {
  switch (durable.kind) {
    case 'AcceptedEpoch':
    case 'CurrentEpoch':
      return `${durable.kind} ${durable.epoch}`
    case 'Append':
      return `log ${durable.entries.map(({ zxid }) => Zxids.show(zxid)).join(' ')}`
    case 'Truncate':
      return `a truncation to ${Zxids.show(durable.zxid)}`
    case 'Snapshot':
      return `the snapshot up to ${[durable.zxid, ...durable.entries.map(({ zxid }) => zxid)].map(Zxids.show).join(', then ')}`
  }
}

/** Runs a script and returns its text with the actual output of each command. */
export const runScript = (text: string): string => {
  const script = new Script()
  const output = commandsOf(text).flatMap((line) => {
    if (line === '' || line.startsWith('#')) return [line]
    const args = line.split(/\s+/)
    const isQuiet = args[0] === 'quietly'
    const [name = '', ...rest] = isQuiet ? args.slice(1) : args
    const command = commands[name]
    if (command === undefined) throw new Error(`unknown command ${name}`)
    script.lines = []
    command(script, rest)
    return isQuiet || script.lines.length === 0 ? [line] : [line, '----', ...script.lines]
  })
  return `${output.join('\n')}\n`
}

/** Returns the lines of a script without the recorded output. */
const commandsOf = (text: string): readonly string[] => {
  const kept: string[] = []
  let isOutcome = false
  for (const line of text.trimEnd().split('\n')) {
    isOutcome = line === '----' || (isOutcome && line !== '')
    if (!isOutcome) kept.push(line)
  }
  return kept
}
