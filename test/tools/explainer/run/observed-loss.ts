/** Decides from the frames of a run whether its clients suffered a loss. */
import type { ClientRead, Frame } from '../../../../tools/explainer/run/frame.js'
import type { ClientLoss } from '../../../../tools/explainer/run/presets/client-loss.js'
import type { Server } from '../../../../src/server/state.js'
import { sessionsOf } from '../../../../src/service/database.js'
import * as Trees from '../../../../src/service/tree.js'

/** Returns the completed reads of a path, each with the writes at that time. */
const readsOf = (frames: readonly Frame[], path: string): readonly (ClientRead & Pick<Frame, 'writes'>)[] =>
  frames.flatMap(({ clientChanges, writes }) =>
    clientChanges.flatMap((change) =>
      change.kind === 'read' && change.read.path === path ? [{ ...change.read, writes }] : [],
    ),
  )

/** Returns the time from the last request to the next acknowledgement, or to the end of the run. */
export const lastWaitMs = (frames: readonly Frame[]): number => {
  const waiting = frames.slice(frames.findLastIndex(({ command }) => command?.kind === 'request'))
  const acknowledged = waiting.find(({ clientChanges }) =>
    clientChanges.some((change) => change.kind === 'write' && change.write.outcome === 'acknowledged'),
  )
  return ((acknowledged ?? waiting.at(-1))?.atMs ?? 0) - (waiting[0]?.atMs ?? 0)
}

const ownerOn = ({ database }: Server, path: string) => Trees.find(database.tree, path)?.stat.ephemeralOwner

/** Returns whether the run shows exactly this loss. For `none`, returns whether no write is lost or left waiting. */
export const showsLoss = (frames: readonly Frame[], loss: ClientLoss): boolean => {
  const { writes = [], servers = [] } = frames.at(-1) ?? {}
  const running = servers.flatMap(({ isUp, state }) => (isUp && state !== undefined ? [state] : []))
  const leader = running.find(({ peer }) => peer.service.kind === 'Leader')
  const sessions = leader === undefined ? [] : [...sessionsOf(leader.database)].map(([id]) => id)
  const creates = (path: string, all = writes): string =>
    all.flatMap(({ what, client, outcome }) => (what === `create ${path}` ? [`${client} ${outcome}`] : [])).join()
  switch (loss.kind) {
    case 'writes': {
      const lost = writes.filter(({ outcome }) => outcome === 'lost').map(({ what }) => what.replace('create ', ''))
      return (
        leader !== undefined && lost.length === loss.count && lost.every((path) => ownerOn(leader, path) === undefined)
      )
    }
    case 'missing':
      return readsOf(frames, loss.path).some(
        (read) => read.server === loss.server && !read.isFound && creates(loss.path, read.writes) === '0 acknowledged',
      )
    case 'reverted':
      return (
        readsOf(frames, loss.path)
          .map(({ server, isFound }) => `${server} ${isFound}`)
          .join() === `${loss.first} true,${loss.second} false`
      )
    case 'outage':
      return lastWaitMs(frames) > 1000 * loss.seconds
    case 'orphaned-lock': {
      const owner = leader && ownerOn(leader, loss.path)
      return creates(loss.path) === '0 acknowledged,1 failed' && owner !== undefined && !sessions.includes(owner)
    }
    case 'two-owners': {
      const owners = new Set(running.map((server) => ownerOn(server, loss.path)))
      return creates(loss.path) === '0 lost,1 acknowledged' && sessions.filter((id) => owners.has(id)).length === 2
    }
    case 'none':
      return leader !== undefined && writes.every(({ outcome }) => outcome === 'acknowledged')
  }
}
