/** Writes one node of every kind. */
import { isLeft } from 'fp-ts/lib/Either.js'
import { parseAcls } from '../../../src/client/acl-text.js'
import { type Client, connect, operation } from '../../../src/client/node/index.js'
import type { Acl } from '../../../src/service/acl.js'
import type { ServerProcess } from '../../support/server-process.js'
import { SUPERUSER } from '../state.js'

const aclOf = (text: string): readonly Acl[] => {
  const acl = parseAcls(text)
  if (isLeft(acl)) throw new Error(acl.left)
  return acl.right
}

/** Opens a session of the superuser. */
export const openSession = (server: ServerProcess, sessionTimeoutMs = 600_000): Promise<Client> =>
  connect(server.address, { credentials: [SUPERUSER], sessionTimeoutMs })

/** Fills the new subtree `top`. Returns a client that owns ephemeral nodes in it. */
export const populate = async (server: ServerProcess, top: string, sessionTimeoutMs: number): Promise<Client> => {
  const client = await openSession(server, sessionTimeoutMs)
  await client.create(top, 'first')
  await client.set(top, 'second')
  await client.create(`${top}/null`, null)
  await client.create(`${top}/Zürich`, Uint8Array.of(0, 255, 128))
  await client.create(`${top}/private`, '', {
    acl: aclOf('digest:ann:Fx1S5M4pQTLDgp6zYFxnZ3qkT0o=:cdrwa,ip:10.0.0.0/8:r'),
  })
  await client.setAcl(`${top}/null`, aclOf('world:anyone:ra'))
  await client.create(`${top}/item-`, '', { sequential: true })
  await client.create(`${top}/lock-`, '', { ephemeral: true, sequential: true })
  // Their children keep these two nodes from expiring, whatever the date is.
  await client.create(`${top}/container`, '', { container: true })
  await client.create(`${top}/ttl`, '', { ttlMs: 60_000 })
  await client.multi([
    operation.check(top, 1),
    operation.create(`${top}/container/child`, ''),
    operation.create(`${top}/ttl/child`, ''),
    operation.create(`${top}/deleted`, ''),
  ])
  await client.delete(`${top}/deleted`)
  const brief = await openSession(server)
  await brief.create(`${top}/closed`, '', { ephemeral: true })
  await brief.close()
  return client
}
