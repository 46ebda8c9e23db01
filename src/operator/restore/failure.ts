/** The reasons for which a restore fails. With any code but `storage`, it has changed no data. */

export interface RestoreFailure {
  readonly code:
    | 'configuration'
    | 'backup'
    | 'storage'
    /** An old or new server runs. */
    | 'running'
    /** A later host has got no id, or has got one together with `--reached`. */
    | 'missing-id'
    | 'late-epoch'
    /** The id is from another backup, or from other voters. */
    | 'other-id'
    /** The server has run in the restored ensemble. */
    | 'used-id'
    /** The server has reached the epoch of the id. */
    | 'low-epoch'
    | 'exhausted-epochs'
  /** The place, the reason and the remedy. */
  readonly text: string
}

export const RUNBOOK = 'docs/runbook.md#restore'
export const TO_REJOIN = 'To bring one server back into an ensemble that serves, see docs/troubleshooting.md#lost-disk'

/**
 * Returns the refusal for a running server. It does not mention --clone, with which an operator in a hurry could start
 * a second leader for the same clients.
 */
export const stillRunning = (evidence: string): RestoreFailure => ({
  code: 'running',
  text: `${evidence}. A restore replaces a whole ensemble, so all old and new servers must be stopped: see ${RUNBOOK}. ${TO_REJOIN}`,
})
