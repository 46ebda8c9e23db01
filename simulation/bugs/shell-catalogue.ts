/** The injected faults of the shell, as patches of its `Host`. Unlike catalogue.ts, this file cannot run in a browser. */
import { PORTS } from '../host/installation.js'
import type { HostPatch } from '../host/server.js'

/** Violates SESS-7.8: heartbeats wait behind all writes on a busy link. */
const omitsPacing: HostPatch = (host) => ({ ...host, limits: { ...host.limits, unpacedBytes: 2 ** 30 } })

/** Violates LIVE-1: votes stay on a connection that a firewall has forgotten. */
const keepsSilentLinks: HostPatch = (host) => ({ ...host, limits: { ...host.limits, voteResponseMs: Infinity } })

/** The client port never subtracts its first socket. Its counts still agree with each other. */
const miscountsSocket: HostPatch = (host) => ({
  ...host,
  listen: (address, accepted, failed) => {
    let isFirst = address.port === PORTS.client
    const accept: typeof accepted = (socket) => {
      accepted(socket)
      if (isFirst) socket.removeAllListeners('close')
      isFirst = false
    }
    return host.listen(address, accept, failed)
  },
})

/** Storage closes no file that it has opened for reading. */
const leaksFiles: HostPatch = (host) => {
  const open: typeof host.files.open = async (path, mode) => {
    const file = await host.files.open(path, mode)
    return mode === 'update' ? { ...file, close: () => Promise.resolve() } : file
  }
  return { ...host, files: { ...host.files, open } }
}

export const shellFaults = {
  'heartbeats wait behind writes on a busy link': omitsPacing,
  'server never replaces a silent election link': keepsSilentLinks,
  'client port keeps counting a closed socket': miscountsSocket,
  'storage leaks the files that it reads': leaksFiles,
} as const
