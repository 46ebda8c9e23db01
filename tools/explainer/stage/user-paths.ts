/** Tells the user's writes from all others by their paths, because a replay token has nothing else. */
import type { ClientWrite } from '../run/frame.js'

/** Returns the path that the user's write with this number creates. */
export const pathOf = (number: number): string => `/yours${number}`

/** Returns the number of a write of the user, or undefined for any other write. */
export const numberOf = ({ what }: ClientWrite): number | undefined => {
  const [, digits] = /^create \/yours(\d{1,9})$/.exec(what) ?? []
  return digits === undefined ? undefined : Number(digits)
}

export const isUsers = (write: ClientWrite): boolean => numberOf(write) !== undefined
