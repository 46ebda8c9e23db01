/** Configuration errors and warnings, with their location, reason and suggested fix. */

export interface FileLocation {
  readonly file: string
  /** The 1-based line number, or 0 if the problem is a missing line. */
  readonly line: number
}

export interface ConfigurationError extends FileLocation {
  readonly kind: 'Unreadable' | 'Unsupported' | 'Malformed' | 'Missing' | 'Invalid' | 'Conflict'
  /** The setting, or the empty string if the error concerns none. */
  readonly key: string
  readonly reason: string
  readonly remedy: string
}

/** A warning about a setting that is ignored or may have an unintended effect. */
export interface ConfigurationWarning extends FileLocation {
  readonly key: string
  readonly reason: string
}

const showLocation = ({ file, line }: FileLocation): string => (line === 0 ? file : `${file}:${line}`)

/** Formats an error as `file:line: key: reason; remedy`. */
export const showError = (error: ConfigurationError): string =>
  `${showLocation(error)}: ${error.key && `${error.key}: `}${error.reason}; ${error.remedy}`

/** Formats a warning as `file:line: key: reason`. */
export const showWarning = (warning: ConfigurationWarning): string =>
  `${showLocation(warning)}: ${warning.key}: ${warning.reason}`
