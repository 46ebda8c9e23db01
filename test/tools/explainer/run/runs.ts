/** Helpers that play scenarios and presets. */
import type { Either } from 'fp-ts/lib/Either.js'
import type { InteractiveRun } from '../../../../tools/explainer/run/play.js'
import { play } from '../../../../tools/explainer/run/play.js'
import type { View } from '../../../../tools/explainer/run/view.js'
import { viewAt } from '../../../../tools/explainer/run/view.js'
import type { Command } from '../../../../simulation/world/command.js'

/** Returns the value of a Right, and throws the message of a Left. */
export const unwrap = <A>(result: Either<string, A>): A => {
  if (result._tag === 'Left') throw new Error(result.left)
  return result.right
}

/** Runs the commands after server 3 has become the leader of three servers. Client 0 is connected to server 1. */
export const playHealthy = (...commands: readonly Command[]): InteractiveRun =>
  unwrap(
    play({
      options: { seed: 1, voters: 3, observers: 0, clients: 1 },
      commands: [
        { kind: 'advance', ms: 400 },
        { kind: 'move', client: 0, server: 1 },
        { kind: 'advance', ms: 200 },
        ...commands,
      ],
    }),
  )

/** Returns the view of every frame. */
export const viewsOf = ({ frames }: InteractiveRun): readonly View[] =>
  frames.flatMap((_, position) => viewAt(frames, position) ?? [])
