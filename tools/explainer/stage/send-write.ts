/** Adds a write of the user to the run. */
import type { ServerId } from '../../../src/core/configuration.js'
import type { Player } from './player.js'
import { act, invitedServerOf, pastOf, seek, stepForward } from './player.js'
import { addUserWrite, isDue } from './user-writes.js'

/**
 * Asks for a write to `server` at the step on the screen, and takes at most one step. A paused run stays paused, unless
 * the page has paused it to invite this write.
 */
export const sendWrite = (player: Player, server: ServerId): Player => {
  // Playback may be moving towards the timeout that ends an isolated leader's term, so that step is discarded.
  const changed = act(seek(player, player.position), [])
  const { run, position } = changed
  const userWrites = addUserWrite(changed.userWrites, run.frames.at(-1)?.writes ?? [], { server, askedAt: position })
  const asked = { ...changed, userWrites }
  const canStart = userWrites.slice(-1).some((write) => isDue(write, pastOf(asked), position))
  return {
    ...(canStart ? stepForward(asked, false) : asked),
    isPlaying: player.isPlaying || invitedServerOf(player) === server,
  }
}
