/** Checks that no stranger can derive the password of a session, and that every server accepts it. SESS-4. */
import type { Network } from '../../../src/host/host.js'
import type { ReasonCode } from '../../../src/server/reason.js'
import { passwordOf } from '../../../src/service/session.js'
import { Client } from '../clients/clients.js'
import type { Ensemble } from '../ensemble/ensemble.js'
import type { HostHooks } from '../ensemble/observe.js'
import { recoveryLimitMs } from '../ensemble/promises.js'
import type { Server } from '../ensemble/server.js'

/** Opens a session on each member, and reports a public password. Call it when all members serve. */
export const checkNewPasswords = async (ensemble: Ensemble, network: Network): Promise<void> => {
  const check = async (server: Server): Promise<void> => {
    const received: Uint8Array[] = []
    const dial: Network['dial'] = (...target) =>
      network.dial(...target).on('data', (chunk: Buffer) => received.push(chunk))
    const client = new Client({ ...network, dial }, { servers: [server], sessionTimeoutMs: 10_000 })
    if (!(await ensemble.loop.waitFor(() => client.state === 'connected', recoveryLimitMs(ensemble))))
      ensemble.log.report('NO-RECOVERY', `server ${server.id} opens no session`)
    if (Buffer.concat(received).includes(Buffer.from(passwordOf(client.sessionId))))
      ensemble.log.report('SESS-4', `server ${server.id} issues a password that anyone can derive`)
    client.close()
  }
  await Promise.all(ensemble.members().map(check))
}

const REFUSALS: readonly ReasonCode[] = ['wrong_password', 'unknown_key']

/**
 * Reports a refused password, because every simulated client sends the one that it has received. An import ends the
 * check, since the files of Apache ZooKeeper lack the secret of the sessions in them.
 */
export const checkOldPasswords = ({ log, servers }: Ensemble): HostHooks => {
  let hasImported = false
  return {
    beforeEffect: (id, effect) => {
      hasImported ||= servers.some(({ isImported }) => isImported)
      if (effect.kind === 'ClientClose' && REFUSALS.includes(effect.reason.code) && !hasImported)
        log.report('SESS-4', `server ${id} refuses the password of a live session, with ${effect.reason.code}`)
    },
  }
}
