/** Why an authentication ends. None of it tells a user that there is from one that there is not, and none holds a secret. */

export type SaslError =
  | { readonly kind: 'TooLong'; readonly length: number }
  /** It is no list of directives, or has one twice. */
  | { readonly kind: 'Malformed' }
  /** The directive is missing, or does not fit what the other side has said. */
  | { readonly kind: 'Unfit'; readonly directive: string }
  /** No such user, or another password. */
  | { readonly kind: 'Denied' }
  /** Nothing was to come at this point. */
  | { readonly kind: 'OutOfTurn' }
