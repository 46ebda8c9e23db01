/** A decoding failure. Decoders return a WireError and never throw. */

export interface WireError {
  readonly kind: /** The input ends inside the named field. */
    | 'Truncated'
    /** A length or count is negative or does not fit the enclosing record. */
    | 'BadLength'
    /** A well-formed field has an invalid value. */
    | 'BadValue'
    /** A length exceeds the reader's limit. */
    | 'TooLong'
    /** A checksum does not match. */
    | 'BadChecksum'
    /** The input is valid, but this implementation does not support it. */
    | 'Unsupported'
  /** The name of the field in the record's layout. */
  readonly what: string
  /** The position of the field, in bytes from the start of the frame, record or stream buffer. */
  readonly offset: number
  /** The length of an oversized frame. */
  readonly length?: number
}

/** Creates an error for the field named `what` at byte `offset`. */
export const wireError = (kind: WireError['kind'], what: string, offset: number): WireError => ({ kind, what, offset })

/** Formats an error as one log line, such as `BadLength: path at byte 12`. */
export const showWireError = (error: WireError): string => `${error.kind}: ${error.what} at byte ${error.offset}`
