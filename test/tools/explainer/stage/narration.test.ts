/** Compares the captions and the fates of writes with what the simulator did, in runs that the fuzzer generates. */
import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { schedules } from '../../../../simulation/schedules/schedules.js'
import { faultNames } from '../../../../simulation/world/faults.js'
import { plainOptions } from '../../../../simulation/world/options.js'
import * as Histories from '../../../../src/core/history.js'
import * as Sequences from '../../../../src/core/sequence.js'
import * as Zxids from '../../../../src/core/zxid.js'
import type { ClientWrite, Frame } from '../../../../tools/explainer/run/frame.js'
import type { InteractiveRun } from '../../../../tools/explainer/run/play.js'
import { play } from '../../../../tools/explainer/run/play.js'
import { describeCommand } from '../../../../tools/explainer/run/vocabulary.js'
import type { ProtocolEvent } from '../../../../tools/explainer/stage/events.js'
import { NO_SCRIPT, narrate } from '../../../../tools/explainer/stage/narration.js'
import { sized } from '../../../support/campaign.js'
import { playHealthy, unwrap } from '../run/runs.js'

const serverIn = ({ servers }: Frame, id: number) => servers.find((server) => server.id === id)
const peerIn = (frame: Frame, id: number) => (serverIn(frame, id)?.isUp ? serverIn(frame, id)?.state?.peer : undefined)
const roleIn = (frame: Frame, id: number) => peerIn(frame, id)?.role.kind ?? 'Stopped'
const isLeader = (frame: Frame, id: number): boolean => peerIn(frame, id)?.service.kind === 'Leader'
const isCut = ({ cuts }: Frame, from: number, to: number, port: string): boolean =>
  cuts.some((cut) => cut.from === from && cut.to === to && cut.port === port)

/** Returns whether a running server has the write in its history. */
const isLogged = (frame: Frame, { proposal }: ClientWrite): boolean =>
  frame.servers.some(({ id }) => {
    const entries = peerIn(frame, id)?.history.entries
    return entries && Sequences.toArray(entries).some(({ zxid }) => proposal && Zxids.equals(zxid, proposal.zxid))
  })

/** Returns whether the servers' own states show the event. It uses none of the explainer's views. */
const isTrue = (event: ProtocolEvent, before: Frame, after: Frame): boolean => {
  switch (event.kind) {
    case 'Crashed':
      return roleIn(before, event.server.id) !== 'Stopped' && roleIn(after, event.server.id) === 'Stopped'
    case 'Restarted':
      // Each process has its own configuration.
      return serverIn(after, event.server.id)?.config !== serverIn(before, event.server.id)?.config
    case 'Frozen':
    case 'Resumed': {
      const [was, is] = [before, after].map((frame) => serverIn(frame, event.server.id)?.isPaused)
      return roleIn(after, event.server.id) !== 'Stopped' && was !== is && is === (event.kind === 'Frozen')
    }
    case 'Isolated': {
      const { id: self } = event.server
      const isAlone = (frame: Frame): boolean =>
        frame.servers.every(
          ({ id }) => id === self || (isCut(frame, id, self, 'quorum') && isCut(frame, self, id, 'quorum')),
        )
      return isAlone(after) && after.cuts.length > before.cuts.length
    }
    case 'LinksCut':
      return event.cuts.every(({ from, to, port }) => isCut(after, from, to, port) && !isCut(before, from, to, port))
    case 'LinksHealed':
      return before.cuts.length > 0 && after.cuts.length === 0
    case 'ElectionStarted':
      return roleIn(before, event.server.id) !== 'Looking' && roleIn(after, event.server.id) === 'Looking'
    case 'QuorumLost':
      return isLeader(after, event.leader)
    case 'Elected':
      return roleIn(after, event.candidate) === 'Leading' && !isLeader(after, event.candidate)
    case 'Promised':
      return event.promisers.every(({ id }) => (serverIn(after, id)?.disk.acceptedEpoch ?? 0) >= event.epoch)
    case 'SyncStarted':
      return after.handled.some(({ server, result: { effects } }) =>
        effects.some(
          (sent) =>
            server === event.leader &&
            sent.kind === 'Send' &&
            sent.to === event.learner &&
            sent.packet.type === event.mode,
        ),
      )
    case 'Synchronized':
      return (
        [before, after].map((frame) => serverIn(frame, event.follower)?.disk.currentEpoch === event.epoch).join() ===
        'false,true'
      )
    case 'Established':
      return (
        !isLeader(before, event.leader) &&
        isLeader(after, event.leader) &&
        peerIn(after, event.leader)?.currentEpoch === event.epoch
      )
    case 'Read': {
      const { missed } = event.read
      return missed === undefined || before.writes[missed.id]?.outcome === 'acknowledged'
    }
    case 'Dropped':
      return event.writes.every((write) => !isLogged(after, write))
    case 'ClientServed':
      return after.clientChanges.length > 0
  }
}

/** Returns the position and the kind of each caption that the frames contradict. A caption without an event counts. */
const falseCaptionsOf = (run: InteractiveRun, frames = run.frames): readonly string[] =>
  narrate(run, NO_SCRIPT).flatMap(({ caption }, position) => {
    const [before, after] = [frames[position - 1], frames[position]]
    if (caption === undefined || before === undefined || after === undefined) return []
    return caption.event !== undefined && isTrue(caption.event, before, after)
      ? []
      : [`${position} ${caption.event?.kind}`]
  })

const kindsOf = (run: InteractiveRun): readonly string[] =>
  narrate(run, NO_SCRIPT).flatMap(({ caption }) => caption?.event?.kind ?? [])

/** Checks the last fate of each write against the client's response and against the last leader's history. */
const expectTrueFates = (run: InteractiveRun): void => {
  const moments = narrate(run, NO_SCRIPT)
  const last = run.frames.at(-1)
  const history = last && serverIn(last, last.leader?.id ?? 0)?.state?.peer.history
  for (const write of last?.writes ?? []) {
    const kinds = moments.map(({ fates }) => fates[write.id]?.kind)
    const fate = moments.at(-1)?.fates[write.id]
    if (write.outcome === 'acknowledged') expect(fate?.kind).toBe('committed')
    expect(kinds).not.toContain('lost')
    if (kinds.includes('unproposed')) expect(write.proposal).toBeUndefined()
    if (fate?.kind === 'committed') {
      expect([kinds.includes('doomed'), kinds.includes('dropped')]).toEqual([false, false])
      expect(kinds.indexOf('committed')).toBe(fate.committedAt)
    }
    if (fate?.kind === 'dropped' && history !== undefined)
      expect(Sequences.toArray(history.entries).map(({ zxid }) => zxid)).not.toContainEqual(fate.proposal.zxid)
    if (fate?.kind === 'proposed' && history !== undefined)
      expect(Zxids.isAfter(fate.proposal.zxid, Histories.committedZxid(history))).toBe(true)
  }
}

describe('the narration of a report', () => {
  it('agrees with the states before and after each step of generated runs', { tags: 'gate' }, async () => {
    const generated = schedules({ voters: 3, observers: 1, clients: 2, faults: faultNames })
    const seen = new Set<string>()
    for (const { options, commands } of await fc.sample(generated, { seed: 1, numRuns: sized(2, 40) })) {
      const run = unwrap(play({ options: plainOptions(options), commands }))
      run.finish()
      expect(falseCaptionsOf(run)).toEqual([])
      expectTrueFates(run)
      for (const kind of kindsOf(run)) seen.add(kind)
    }
    const rare = sized([], ['Dropped', 'Frozen', 'Resumed', 'Isolated'])
    expect([...seen]).toEqual(expect.arrayContaining(['Crashed', 'Restarted', 'LinksHealed', 'Established', ...rare]))
  })

  it('says nothing of commands that have no effect', () => {
    const from = playHealthy({ kind: 'crash', server: 2 }).frames.length
    const idle = [
      { kind: 'restart', server: 1 },
      { kind: 'crash', server: 2 },
      { kind: 'pause', server: 2, ms: 10 },
      { kind: 'heal' },
    ] as const
    const moments = narrate(playHealthy({ kind: 'crash', server: 2 }, ...idle), NO_SCRIPT).slice(from)
    expect(moments.map(({ caption }) => caption)).toEqual(idle.map(() => undefined))
    for (const command of idle)
      expect(moments.map(({ view }) => view.title)).not.toContain(describeCommand(command, undefined))
  })

  it('reports a crash that a command has only planned, once it happens', () => {
    const write = { kind: 'request', client: 0, action: { op: 'create', path: '/a', value: 0 } } as const
    const planned = { kind: 'crash', server: 2, at: 'synced' } as const
    expect(kindsOf(playHealthy(planned))).not.toContain('Crashed')
    expect(kindsOf(playHealthy(planned, write, { kind: 'advance', ms: 100 }))).toContain('Crashed')
  })

  it('is found false if the restart that it reports has not happened', () => {
    const crash = { kind: 'crash', server: 2 } as const
    const run = playHealthy(crash, { kind: 'restart', server: 2 })
    const withoutRestart = [...run.frames.slice(0, -1), ...run.frames.slice(-2, -1)]
    expect([falseCaptionsOf(run), falseCaptionsOf(run, withoutRestart)]).toEqual([
      [],
      [`${run.frames.length - 1} Restarted`],
    ])
  })
})
