/** The exit codes that all commands share. */
export const EXIT = {
  /** The command succeeded, or the checked property holds. */
  held: 0,
  /** The command failed, or it found a violation. */
  violated: 1,
  /** The command line or the configuration is invalid. */
  usage: 2,
  /** The command reached its time or step limit without a result. */
  budget: 3,
  /** The result is inconclusive. */
  unknown: 4,
} as const
