/** Why a command has not changed the directory of `zab init`. */
import { type Either, left } from 'fp-ts/lib/Either.js'
import { showDamage, StorageFailure } from '../../storage/error.js'

export interface FolderRefusal {
  /**
   * - `bad-request`: the command's arguments are invalid.
   * - `not-empty`: a new ensemble needs another directory.
   * - `unusable`: a file is missing or damaged.
   * - `edited`: a derived file has an edit that the source lacks.
   * - `no-authority`: the command must issue a certificate, and cannot.
   * - `unsettled`: a new server could get settings that the running ones lack.
   * - `still-serves`: a restore must wait until all servers have stopped.
   * - `busy`: another command is writing to the directory.
   * - `io`: a file operation has failed. Only then may the command have written something.
   */
  readonly code:
    | 'bad-request'
    | 'not-empty'
    | 'unusable'
    | 'edited'
    | 'no-authority'
    | 'unsettled'
    | 'still-serves'
    | 'busy'
    | 'io'
  /** The place, the reason and the remedy. */
  readonly message: string
}

/** The result of a step, or the reason why the command stops. */
export type OrRefusal<A> = Either<FolderRefusal, A>

/** Returns a refusal. */
export const refuse = (code: FolderRefusal['code'], message: string): OrRefusal<never> => left({ code, message })

/** Turns a failed file operation into a refusal. Storage's own remedies are about a server's data directory. */
export const refuseFailure = (error: unknown): OrRefusal<never> => {
  if (!(error instanceof StorageFailure) || error.error.kind !== 'Io') throw error
  return refuse(
    'io',
    `${showDamage(error.error)}. Check the path, its permissions and its disk, and repeat this command`,
  )
}
