/** Tests on which addresses a server listens for its peers. */
import { expect, it } from 'vitest'
import { parse } from '../../src/configuration/zoo-cfg.js'
import { silentLog } from '../../src/host/runtime/log.js'
import { lookUpListenIps } from '../../src/shell/listen-addresses.js'
import { value } from '../support/decoded.js'
import { hostLimits } from '../support/limits.js'
import { configurationIn } from './support.js'

const LOOPBACK = ['127.0.1.1']
const ALL = ['0.0.0.0']
const NETWORK: Readonly<Record<string, readonly string[]>> = {
  one: ['10.0.0.1'],
  second: ['10.1.0.1'],
  both: [...LOOPBACK, '10.0.0.1'],
  remote: ['10.0.0.2'],
}

const lookup = async (name: string): Promise<readonly string[]> =>
  name === 'unknown' ? Promise.reject(new Error(name)) : (NETWORK[name] ?? LOOPBACK)

/** `members` has the hosts of each member, beginning with this server's. */
const listenIpsOf = (members: string, quorumListenOnAllIPs?: boolean): Promise<readonly string[]> => {
  const lines = members.split(' ').map((hosts, index) => {
    const addresses = hosts.split('|').map((host) => `${host}:${2888 + index}:${3888 + index}`)
    return `server.${index + 1}=${addresses.join('|')}`
  })
  const keys = ['dataDir=/d', 'initLimit=1', 'syncLimit=1', 'standaloneEnabled=false', 'multiAddress.enabled=true']
  const { ensemble } = value(parse([...keys, ...lines].join('\n'), 'zoo.cfg')).settings
  const configuration = { ...configurationIn('/d'), ensemble, quorumListenOnAllIPs }
  return lookUpListenIps({ limits: hostLimits, lookup }, configuration, silentLog)
}

it.each([
  ['one remote', ['10.0.0.1']],
  ['both remote', [...LOOPBACK, '10.0.0.1']],
  ['one|second remote', ['10.0.0.1', '10.1.0.1']],
  ['unknown|second remote', ['10.1.0.1']],
  ['debian remote', ALL],
  ['debian alias remote', ALL],
  ['debian unknown', ALL],
  ['debian debian unknown', ALL],
  ['debian', LOOPBACK],
  ['debian alias', LOOPBACK],
  ['debian alias unknown', LOOPBACK],
])('lets the first of the members "%s" listen on %j', async (members, expected) => {
  expect(await listenIpsOf(members)).toEqual(expected)
})

it.each(['localhost', 'LOCALHOST.', 'a.localhost', 'ip6-localhost', '127.0.1.1', '127.1', '0x7f.1', '[::1]'])(
  'never widens %s',
  async (own) => expect(await listenIpsOf(`${own} remote`)).toEqual(LOOPBACK),
)

it('obeys quorumListenOnAllIPs=false', async () => {
  expect(await listenIpsOf('debian remote', false)).toEqual(LOOPBACK)
})

it('does not widen a name that no longer resolves', async () => {
  await expect(listenIpsOf('unknown remote')).rejects.toThrow('unknown')
})
