/**
 * Coverage probes for sessions, requests and watches.
 *
 * A *probe* is a named situation that the fuzzer should reach (probes.ts). `hit` records one occurrence.
 */
import type { ServerId } from '../../../src/core/configuration.js'
import * as Zxids from '../../../src/core/zxid.js'
import type { ServerEffect } from '../../../src/server/effect.js'
import type { ConnectionId } from '../../../src/server/event.js'
import type { ClientMessage } from '../../../src/service/response.js'
import type { SessionId } from '../../../src/service/session.js'
import type { WorldStep } from '../../world/world-hooks.js'
import type { Hit } from './probes.js'

/** Returns a listener that records the client probes of one run. */
export const monitorClients = (hit: Hit): ((step: WorldStep) => void) => {
  const sessionServers = new Map<SessionId, ServerId>()
  return ({ id, config, event, before, effects }) => {
    if (event.kind === 'ClientConnect' && Zxids.isAfter(event.request.lastZxidSeen, before.lastProcessed)) {
      if (before.local.isReadOnly) hit('laggingRefusesReadOnly')
      else if (before.service.kind !== 'NotServing' && config.localSessions !== 'Disabled') hit('laggingRefusesLocal')
    }
    for (const effect of effects) if (effect.kind === 'ClientSend') onMessage(hit, sessionServers, id, effect.message)
    onRestored(hit, effects)
  }
}

/** Records the probes for a message to a client. `sessionServers` holds each session's last server, to detect moves. */
const onMessage = (
  hit: Hit,
  sessionServers: Map<SessionId, ServerId>,
  self: ServerId,
  message: ClientMessage,
): void => {
  switch (message.kind) {
    case 'ConnectResponse': {
      // Session id 0 means that the server rejected the session.
      if (message.sessionId === 0n) return
      const previous = sessionServers.get(message.sessionId)
      if (previous !== undefined && previous !== self) hit('sessionMoved')
      sessionServers.set(message.sessionId, self)
      return
    }
    case 'Reply':
      return
    case 'WatchNotification':
      hit('watchFired')
  }
}

const SET_WATCHES_XID = -8

/**
 * Records each setWatches response, and whether it came with a watch event. A server sends the events for missed
 * changes just before the setWatches response.
 */
const onRestored = (hit: Hit, effects: readonly ServerEffect[]): void => {
  for (const effect of effects) {
    if (effect.kind !== 'ClientSend' || effect.message.kind !== 'Reply' || effect.message.xid !== SET_WATCHES_XID)
      continue
    const { connection } = effect
    hit('watchesRestored')
    if (effects.some((other) => isEventFor(connection, other))) hit('missedChangeReported')
  }
}

const isEventFor = (connection: ConnectionId, effect: ServerEffect): boolean =>
  effect.kind === 'ClientSend' && effect.connection === connection && effect.message.kind === 'WatchNotification'
