/** Handles the requests that add identities to a connection: `auth` and the SASL exchange. */
import { isLeft } from 'fp-ts/lib/Either.js'
import type { RequestResult } from '../../service/apply.js'
import { authenticate, withIds, withSuper } from '../../service/authentication.js'
import { errorCode } from '../../service/error.js'
import * as Sasl from '../../service/sasl/server.js'
import type { ServiceSettings } from '../../service/settings.js'
import { MAX_ID_LENGTH_PER_CONNECTION, MAX_IDS_PER_CONNECTION } from '../limits.js'
import type { AuthenticationRequest, Connection } from '../state.js'

/** The result for the client, and the connection with its new identities. After an error, the caller closes it. */
interface AuthenticationResult extends RequestResult {
  readonly connection: Connection
}

/** Checks the credentials or the SASL token of a request. */
export const authenticateConnection = (
  settings: ServiceSettings,
  connection: Connection,
  request: AuthenticationRequest,
): AuthenticationResult => {
  if (request.op === 'sasl') return continueSasl(settings, connection, request.token)
  // Every connection has an `ip` identity, which holds the client's address.
  const address = connection.ids.find((id) => id.scheme === 'ip')?.id ?? ''
  const newIds = authenticate(settings, address, request.scheme, request.auth)
  const ids = newIds && withIds(connection.ids, newIds)
  return ids !== undefined && isWithinIdLimits(ids)
    ? { connection: { ...connection, ids }, error: errorCode.OK, body: undefined }
    : { connection, error: errorCode.AUTHFAILED, body: undefined }
}

/** Limits the identities per connection, because the server keeps them in memory and forwards them with every write. */
const isWithinIdLimits = (ids: Connection['ids']): boolean =>
  ids.length <= MAX_IDS_PER_CONNECTION &&
  ids.reduce((length, { id }) => length + id.length, 0) <= MAX_ID_LENGTH_PER_CONNECTION

/** Handles one SASL token. If SASL is not configured, the reply has a null token, as in Apache ZooKeeper. */
const continueSasl = (
  settings: ServiceSettings,
  connection: Connection,
  token: Uint8Array | null,
): AuthenticationResult => {
  const { sasl } = settings
  if (sasl === undefined) return { connection, error: errorCode.OK, body: { op: 'sasl', token: null } }
  const state = connection.authentication ?? Sasl.begin(sasl.nonceOf(connection.id))
  const next = Sasl.respond(sasl.users, state, token ?? new Uint8Array(0))
  if (isLeft(next)) return { connection, error: errorCode.AUTHFAILED, body: { op: 'sasl', token: null } }
  const { state: authentication, token: response, user } = next.right
  // `user` is set only when the exchange completes. `withSuper` adds superuser rights if that user has them.
  const ids = withIds(connection.ids, user === undefined ? [] : withSuper(settings, { scheme: 'sasl', id: user }))
  return {
    connection: { ...connection, authentication, ids },
    error: errorCode.OK,
    body: { op: 'sasl', token: response },
  }
}
