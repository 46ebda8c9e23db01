/** Decides what the list of writes says, and in which order. */
import type { ServerId } from '../../../src/core/configuration.js'
import type { ClientWrite } from '../run/frame.js'
import { nameWrite } from './describe-writes.js'
import type { Fate, Unsent } from './fates.js'
import type { Player } from './player.js'
import { pastOf } from './player.js'
import { numberOf, pathOf } from './user-paths.js'
import { unsentAt } from './user-writes.js'

export interface WriteRow {
  readonly key: string
  /** The number of a write of the user. Undefined for any other write. */
  readonly number: number | undefined
  readonly name: string
  readonly server: ServerId
  /** What the client knows. Undefined if it has not sent the write. */
  readonly outcome: ClientWrite['outcome'] | undefined
  readonly fate: Fate | Unsent
}

/** Returns whether a leader has been established without a write that its predecessor had proposed. */
export const isGone = ({ fate }: WriteRow): boolean => 'successor' in fate

/** Returns the writes at the current step: the user's, then those that are gone, then the others, each newest first. */
export const writeRowsOf = (player: Player): readonly WriteRow[] => {
  const { position, userWrites } = player
  const past = pastOf(player)
  const { view, fates = [] } = past.moments[position] ?? {}
  const sent = fates.flatMap((fate, id): readonly WriteRow[] => {
    const write = view?.writes[id]
    if (write === undefined) return []
    return [{ ...write, key: String(id), number: numberOf(write), name: nameWrite(write), fate }]
  })
  const unsent = userWrites.flatMap((write): readonly WriteRow[] => {
    const fate = write.askedAt <= position ? unsentAt(write, past, position) : undefined
    if (fate === undefined) return []
    const path = pathOf(write.number)
    return [{ ...write, key: path, name: `create ${path}`, outcome: undefined, fate }]
  })
  const rankOf = (row: WriteRow): number => row.number ?? (isGone(row) ? 0 : -1)
  return [...sent, ...unsent].toReversed().toSorted((one, other) => rankOf(other) - rankOf(one))
}
