/** A trial of a server that returns to five voters, whose leader lacks followers for a quorum. ELEC-6.5, ELEC-6.6. */
import type { ServerId } from '../../../src/core/configuration.js'
import type { Notification } from '../../../src/core/message.js'
import { DAMAGED_EPOCH } from '../../../src/core/vote.js'
import * as Zxids from '../../../src/core/zxid.js'
import { showValue } from '../../world/differences.js'
import { ensembleOf } from '../../world/options.js'
import { shuffle } from '../../world/random.js'
import type { Trial } from './trial.js'
import { isOneIn } from './trial.js'

const ENSEMBLE = ensembleOf({ seed: 0, voters: 5, observers: 0, clients: 0 })
const IDS = ENSEMBLE.members.map(({ id }) => id)

/** What a third voter does, and whether the leader has a quorum with it and this server. */
const SITUATIONS = [
  ['follows', true],
  ['follows a leader that has stepped down', false],
  ['is looking', true],
  ['abstains', false],
  ['is silent', false],
] as const

export const lateJoin: Trial = {
  isPossible: ({ after, config, event, id }) =>
    event.kind === 'Started' &&
    config.core.reconfiguration === 'Disabled' &&
    after.peer.incomplete === undefined &&
    IDS.includes(id),
  run: ({ copy, expect, random, step: { before, config, event, id: self } }) => {
    const peer = { ...before.peer, configuration: { committed: ENSEMBLE, lastSeen: ENSEMBLE } }
    const started = copy({ ...before, peer }, { core: { ...config.core, ensemble: ENSEMBLE } })
    started.receive(event)
    const [leader = 0, third = 0] = shuffle(random, IDS).filter((id) => id !== self)
    const { currentEpoch, round } = started.server.peer
    const won = { vote: { leader, zxid: Zxids.ZERO, peerEpoch: currentEpoch + 1 }, round: round + 1n }
    for (const [situation, hasQuorum] of SITUATIONS) {
      const server = copy(started.server, started.config)
      const notify = (from: ServerId, change: Partial<Notification>): unknown =>
        server.receive(server.notificationFrom(from, change))
      const look = (from: ServerId, peerEpoch: number): unknown =>
        notify(from, { state: 'LOOKING', vote: { leader: from, zxid: Zxids.ZERO, peerEpoch } })
      notify(leader, { ...won, state: 'LEADING' })
      if (situation === 'follows a leader that has stepped down') look(leader, 0)
      if (situation === 'is looking') look(third, 0)
      if (situation === 'abstains') look(third, DAMAGED_EPOCH)
      const hasResent = !isOneIn(random, 4)
      if (hasResent) server.receive({ kind: 'TimerFired', timer: 'election.resend' })
      if (situation.startsWith('follows')) notify(third, { ...won, state: 'FOLLOWING' })
      else notify(leader, { ...won, state: 'LEADING' })
      const subject = `its role among five voters, of which one leads and one ${situation} ${showValue({ hasResent })}`
      expect('ELEC-6', subject, server.server.peer.role.kind, hasResent && hasQuorum ? 'Following' : 'Looking')
    }
  },
}
