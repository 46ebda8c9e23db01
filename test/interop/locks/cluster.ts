/** Three real servers whose links and disks a test can disturb. */
import { readFileSync, writeFileSync } from 'node:fs'
import { onTestFinished } from 'vitest'
import type { LinkFault } from '../../../oracle/runners/peer/gate.js'
import type { Relay } from '../../../oracle/runners/peer/relay.js'
import { openRelay } from '../../../oracle/runners/peer/relay.js'
import { zooCfgFile } from '../../../src/launcher/node/directory.js'
import { HOST } from '../../../src/launcher/plan.js'
import { hangDisk, ONE_DISK_THREAD } from '../../hostile/processes/support/hang-disk.js'
import { connect } from '../../support/client.js'
import type { Ensemble, Options } from '../../support/ensemble.js'
import { makeEnsemble } from '../../support/ensemble.js'
import { get, withHttp } from '../../support/http.js'
import { freePort } from '../../support/ports.js'
import type { ServerProcess } from '../../support/server-process.js'
import { untilTrue } from '../../support/wait.js'

export interface Link extends Relay {
  readonly port: number
  /** Redirects later connections when its port changes. */
  readonly target: { port: number }
  /** The bytes that each side has sent so far. */
  readonly sent: { dialler: string; listener: string }
}

/** Opens a relay to a loopback port until the test ends. */
export const openLink = async (targetPort: number): Promise<Link> => {
  const [port, target, sent] = [await freePort(), { host: HOST, port: targetPort }, { dialler: '', listener: '' }]
  const record = (side: keyof typeof sent, bytes: Uint8Array): void => {
    sent[side] += Buffer.from(bytes).toString('latin1')
  }
  const relay = await openRelay({ host: HOST, port, target, open: () => record })
  onTestFinished(relay.close)
  return { ...relay, port, target, sent }
}

export interface Cluster {
  readonly ensemble: Ensemble
  readonly links: readonly Link[]
  /** Blocks the traffic between a server and its peers. Its clients still reach it. Returns a function that heals. */
  readonly partition: (server: ServerProcess, blocked: 'both' | 'sending' | 'receiving') => () => void
  /** Resolves once at least two of the disks are blocked. Returns a function that ends the stall. */
  readonly stallDisks: (servers: readonly ServerProcess[]) => Promise<() => void>
}

/** Starts the servers so that server 3 leads. */
export const startCluster = async (options: Pick<Options, 'checkouts' | 'kinds' | 'settings'>): Promise<Cluster> => {
  const ensemble = await makeEnsemble({ ...options, wrapper: ONE_DISK_THREAD })
  const http = await withHttp(ensemble.servers)
  const links: (Link & { readonly from: number; readonly to: number })[] = []
  for (const { id: from, location } of ensemble.servers) {
    let text = readFileSync(zooCfgFile(location), 'utf8')
    for (const [, to, ...ports] of text.matchAll(/^server\.(\d+)=[\d.]+:(\d+):(\d+)/gm))
      for (const port of Number(to) === from ? [] : ports) {
        const link = await openLink(Number(port))
        links.push({ ...link, from, to: Number(to) })
        text = text.replace(new RegExp(`:${port}\\b`), `:${link.port}`)
      }
    writeFileSync(zooCfgFile(location), text)
  }
  await ensemble.startLedByThird()

  const partition: Cluster['partition'] = ({ id }, blocked) => {
    const affected = links.filter(({ from, to }) => from === id || to === id)
    for (const { from, setFault } of affected) {
      const direction = (from === id) === (blocked === 'sending') ? 'inbound' : 'outbound'
      const fault: LinkFault = blocked === 'both' ? { kind: 'hold' } : { kind: 'drop', direction }
      setFault(fault)
    }
    return () => {
      for (const { setFault } of affected) setFault(undefined)
    }
  }
  const stallDisks: Cluster['stallDisks'] = async (servers) => {
    const client = await connect(ensemble.connectString)
    const releases = await Promise.all(servers.map(hangDisk))
    // A disk blocks after the next commit. If it is already blocked, this write completes after the stall.
    client.create('/commit-', '', 'PERSISTENT_SEQUENTIAL').catch(() => undefined)
    const isBlocked = async (server: ServerProcess): Promise<boolean> => {
      const { text } = await get(http.get(server)?.metrics ?? 0, '/metrics')
      return Number(/^zab_disk_operation_age_seconds (.*)$/m.exec(text)?.[1]) > 0.5
    }
    // If two disks were already blocked, that write cannot commit, so the third server has nothing to record.
    await untilTrue('two disks are blocked', async () => {
      const blocked = await Promise.all(servers.map(isBlocked))
      return blocked.filter(Boolean).length >= 2
    })
    return () => {
      for (const release of releases) release()
    }
  }
  return { ensemble, links, partition, stallDisks }
}
