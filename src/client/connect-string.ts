/** Parses ZooKeeper connect strings, such as `host:port,host:port/app`. */
import type { Either } from 'fp-ts/lib/Either.js'
import { isLeft, left, map, right, traverseArray } from 'fp-ts/lib/Either.js'
import type { Address } from '../addresses/host-port.js'
import { isSameHost, parsePort, showAddress } from '../addresses/host-port.js'
import { isUrl, parseTypedAddress, type TypedAddress } from '../addresses/typed-address.js'
import { isValid } from '../service/path.js'

export interface ConnectString {
  /** Never empty. */
  readonly servers: readonly Address[]
  /** The prefix of all paths that the client uses. Empty if there is no chroot. */
  readonly chroot: string
}

/** ZooKeeper's default client port on this machine. */
export const LOCAL_SERVER: Address = { host: '127.0.0.1', port: 2181 }

const SYNTAX = 'host:port, with commas between servers'

/**
 * Returns the servers and the chroot, or Left with a message that shows the expected syntax. As in ZooKeeper, spaces
 * around commas and empty entries do not count. Ports without any host are on this machine.
 *
 * @param known the servers of a client file. A host without a port gets its port there, or else that of the first.
 */
export const parseConnectString = (text: string, known: readonly Address[] = []): Either<string, ConnectString> => {
  // The slashes of a URL start no chroot.
  const slash = text.split(',').some(isUrl) ? -1 : text.indexOf('/')
  const chroot = slash < 0 || slash === text.length - 1 ? '' : text.slice(slash)
  if (chroot !== '' && !isValid(chroot)) return left(`invalid chroot ${chroot}. Use the form host:port/app`)
  // ZooKeeper would silently use only the first server of `a:2181/app,b:2181/app`, with the rest as the chroot.
  if (chroot.split(',').slice(1).some(hasPort))
    return left(`the chroot ${chroot} contains a server. Write the chroot once, at the end, as in a:2181,b:2181/app`)
  const entries = (slash < 0 ? text : text.slice(0, slash)).split(',').filter((entry) => entry.trim() !== '')
  if (entries.length === 0) return left(`"${text}" names no server. Use ${SYNTAX}`)
  const ports = entries.flatMap((entry) => parsePort(entry) ?? [])
  if (ports.length === entries.length)
    return right({ servers: ports.map((port) => ({ ...LOCAL_SERVER, port })), chroot })
  if (ports.length > 0) return left(`the port ${ports[0]} has no host. Use ${SYNTAX}`)
  const servers = traverseArray((entry: string) => serverIn(entry, known))(entries)
  return isLeft(servers) ? servers : right({ servers: servers.right, chroot })
}

/** Formats a connect string, with every port. */
export const showConnectString = ({ chroot, servers }: ConnectString): string =>
  servers.map(showAddress).join(',') + chroot

const hasPort = (text: string): boolean => /^[^/]+:\d+(?:\/|$)/.test(text)

const serverIn = (entry: string, known: readonly Address[]): Either<string, Address> =>
  map(({ host, ports: [port] }: TypedAddress) => ({
    host,
    port: port ?? (known.find((server) => isSameHost(server.host, host)) ?? known[0] ?? LOCAL_SERVER).port,
  }))(parseTypedAddress(entry, 1, SYNTAX))

/** Converts a client path to a server path by adding the chroot. */
export const toServer = (chroot: string, path: string): string =>
  chroot === '' ? path : path === '/' ? chroot : chroot + path

/** Converts a server path to a client path. Returns undefined if the path is outside the chroot. */
export const fromServer = (chroot: string, path: string): string | undefined => {
  if (chroot === '') return path
  if (path === chroot) return '/'
  return path.startsWith(`${chroot}/`) ? path.slice(chroot.length) : undefined
}
