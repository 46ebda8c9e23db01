/** Creates a client over TCP or TLS. */
import { isLeft } from 'fp-ts/lib/Either.js'
import type { Client } from '../api/client.js'
import { parseConnectString } from '../connect-string.js'
import { ZooKeeperError } from '../error.js'
import { establish } from '../shell/transport.js'
import { checkArguments, text } from '../validation.js'
import { clientNetwork, plaintext } from '../../transport/node/network.js'
import { nodeTransport } from './node-transport.js'
import type { ConnectOptions } from './options.js'
import { connectOptions } from './options.js'
import { dialByTls } from './tls.js'

/**
 * Connects to the first server that responds. Resolves once the session is established.
 *
 * @param hosts a connect string, such as `127.0.0.1:2181,127.0.0.1:2182/app`
 * @throws ZooKeeperError BADARGUMENTS for invalid hosts or options, CONNECTIONLOSS if no server responds in time,
 * AUTHFAILED if a server rejects a credential, or ABORTED
 */
export const connect = async (hosts: string, options: ConnectOptions = {}): Promise<Client> => {
  checkArguments('connect', { hosts: text, options: connectOptions }, [hosts, options])
  const { tls, signal, credentials = [] } = options
  const parsed = parseConnectString(hosts)
  if (isLeft(parsed)) throw new ZooKeeperError('BADARGUMENTS', 'unsent', { reason: parsed.left })
  if (new Set(credentials.filter(({ scheme }) => scheme === 'sasl').map(({ auth }) => auth)).size > 1)
    throw new ZooKeeperError('BADARGUMENTS', 'unsent', {
      reason: 'a session has one SASL login. Pass one sasl credential',
    })
  if (signal?.aborted === true) throw new ZooKeeperError('ABORTED', 'unsent', { cause: signal.reason })
  const { servers, chroot } = parsed.right
  const network = clientNetwork(tls === undefined ? plaintext.dial : dialByTls(tls))
  // A random order spreads clients over the servers.
  return establish(nodeTransport(shuffled(servers), options, network), chroot, options)
}

const shuffled = <A>(items: readonly A[]): readonly A[] =>
  items
    .map((item) => ({ item, rank: Math.random() }))
    .sort((one, other) => one.rank - other.rank)
    .map(({ item }) => item)
