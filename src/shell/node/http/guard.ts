/**
 * Defences against malicious web pages, which can reach loopback ports through a local browser.
 *
 * Checking the Host header prevents DNS rebinding. Checking the origin prevents cross-site request forgery.
 */
import { hostname } from 'node:os'
import { isIP } from 'node:net'
import { isLoopbackHost, isSameHost, splitHost } from '../../../addresses/host-port.js'
import { plainIp } from '../../../transport/listener.js'

/**
 * Checks the Host header. On a loopback address, only IP addresses, `localhost` and this machine's name are allowed.
 *
 * @param localAddress the address on which the request arrived
 */
export const isAllowedHost = (host: string | undefined, localAddress: string): boolean => {
  if (!isLoopbackHost(plainIp(localAddress)) || host === undefined) return true
  const name = splitHost(host)?.host
  return name !== undefined && (isIP(name) !== 0 || ['localhost', hostname()].some((own) => isSameHost(own, name)))
}

/**
 * Returns whether a browser sent the request from another origin. Current browsers send `Sec-Fetch-Site`, older ones
 * send only `Origin`, and other clients send neither.
 */
export const isCrossSite = (headers: Readonly<Record<string, string | readonly string[] | undefined>>): boolean => {
  const site = headers['sec-fetch-site']
  if (site !== undefined) return site !== 'same-origin' && site !== 'none'
  return headers['origin'] !== undefined
}
