/** Simulates separate hosts with network namespaces that share one bridge. They are removed when the test ends. */
import { execFileSync, spawnSync } from 'node:child_process'
import { onTestFinished } from 'vitest'

export interface Host {
  readonly address: string
  /** Replaces the host's IP address. */
  readonly moveTo: (address: string) => void
  /** A command prefix that runs a program on this host. */
  readonly wrapper: readonly string[]
  readonly unplug: () => void
  readonly plugIn: () => void
}

/** Returns a command prefix that mounts `file` over /etc/hosts. The program also sees later writes to the file. */
export const withHosts = (file: string): readonly string[] => [
  ...['unshare', '--map-root-user', '--mount'],
  ...['sh', '-c', 'mount --bind "$0" /etc/hosts && exec "$@"', file],
]

/** A rarely used private subnet. The test process uses the bridge, which has the last address. */
const NETWORK = '10.213.77'
const SWITCH = `${NETWORK}.254`

const ip = (args: string): void => void execFileSync('ip', args.split(' '))

/** Creates `count` hosts. Call it inside a test, and do not run such tests concurrently. */
export const makeHosts = (count: number): readonly Host[] => {
  const name = (prefix: string): string => `zab${prefix}${process.pid % 1_000_000}`
  const hub = 'zabswitch'
  // An interrupted test leaves its bridge behind, which would take the route to the subnet.
  spawnSync('ip', ['link', 'del', hub])
  ip(`link add ${hub} type bridge`)
  onTestFinished(() => ip(`link del ${hub}`))
  ip(`addr add ${SWITCH}/24 dev ${hub}`)
  ip(`link set ${hub} up`)
  return Array.from({ length: count }, (_, index) => {
    const [host, cable, plug] = [name(`h${index}`), name(`c${index}`), `eth${index}`]
    const address = `${NETWORK}.${index + 1}`
    ip(`netns add ${host}`)
    onTestFinished(() => ip(`netns del ${host}`))
    ip(`link add ${cable} type veth peer name ${plug} netns ${host}`)
    // A namespace can outlive its name, and the next test reuses the name of this link.
    onTestFinished(() => ip(`link del ${cable}`))
    ip(`link set ${cable} master ${hub}`)
    ip(`link set ${cable} up`)
    for (const args of [`addr add ${address}/24 dev ${plug}`, `link set ${plug} up`, 'link set lo up'])
      ip(`-n ${host} ${args}`)
    return {
      address,
      moveTo: (next) => {
        ip(`-n ${host} addr flush dev ${plug}`)
        ip(`-n ${host} addr add ${next}/24 dev ${plug}`)
      },
      wrapper: ['ip', 'netns', 'exec', host],
      unplug: () => ip(`link set ${cable} down`),
      plugIn: () => ip(`link set ${cable} up`),
    }
  })
}
