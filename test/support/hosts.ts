/** Hosts for real servers, on this machine: network namespaces with a cable each to one switch, gone when the test is over. */
import { execFileSync } from 'node:child_process'
import { onTestFinished } from 'vitest'

export interface Host {
  readonly address: string
  /** It has this address from now on, and not the one before. */
  readonly moveTo: (address: string) => void
  /** Becomes the command that follows it, on that host. */
  readonly through: readonly string[]
  readonly unplug: () => void
  readonly plugIn: () => void
}

/** Becomes the command that follows it, where /etc/hosts is this file, also when it is written anew. */
export const withHosts = (file: string): readonly string[] => [
  ...['unshare', '--map-root-user', '--mount'],
  ...['sh', '-c', 'mount --bind "$0" /etc/hosts && exec "$@"', file],
]

/** Of the networks for private use one that hardly anybody has. The last address is that of the switch, where the test is. */
const NETWORK = '10.213.77'
const SWITCH = `${NETWORK}.254`

const ip = (words: string): void => void execFileSync('ip', words.split(' '))

/** Call it inside a test, one at a time. */
export const makeHosts = (count: number): readonly Host[] => {
  const name = (what: string): string => `zab${what}${process.pid % 1_000_000}`
  const hub = name('s')
  ip(`link add ${hub} type bridge`)
  onTestFinished(() => ip(`link del ${hub}`))
  ip(`addr add ${SWITCH}/24 dev ${hub}`)
  ip(`link set ${hub} up`)
  return Array.from({ length: count }, (_, index) => {
    const [host, cable, plug] = [name(`h${index}`), name(`c${index}`), `eth${index}`]
    const address = `${NETWORK}.${index + 1}`
    ip(`netns add ${host}`)
    // Its end of the cable goes with it, and so does the other.
    onTestFinished(() => ip(`netns del ${host}`))
    ip(`link add ${cable} type veth peer name ${plug} netns ${host}`)
    ip(`link set ${cable} master ${hub}`)
    ip(`link set ${cable} up`)
    for (const words of [`addr add ${address}/24 dev ${plug}`, `link set ${plug} up`, 'link set lo up'])
      ip(`-n ${host} ${words}`)
    return {
      address,
      moveTo: (next) => {
        ip(`-n ${host} addr flush dev ${plug}`)
        ip(`-n ${host} addr add ${next}/24 dev ${plug}`)
      },
      through: ['ip', 'netns', 'exec', host],
      unplug: () => ip(`link set ${cable} down`),
      plugIn: () => ip(`link set ${cable} up`),
    }
  })
}
