/** The audit log says of the same requests what Apache's says, line by line. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { connect, operation, permission } from '../../src/shell/client/index.js'
import { makeEnsemble } from '../support/ensemble.js'
import type { Kind, ServerProcess } from '../support/server-process.js'
import { untilTrue } from '../support/wait.js'

/** Apache's goes where its log goes, unless its logger is told otherwise. */
const auditLogOf = (server: ServerProcess): string =>
  server.kind === 'apache' ? server.log() : readFileSync(join(server.dataDirectory, 'audit.log'), 'utf8')

const ignoringFailure = async (asked: Promise<unknown>): Promise<void> => {
  await asked.catch(() => undefined)
}

/** What the server has written of all that a client can change, without its session. */
const auditedBy = async (kind: Kind): Promise<readonly string[]> => {
  const ensemble = await makeEnsemble({ kinds: [kind], settings: { 'audit.enable': 'true' } })
  await ensemble.start()
  const server = ensemble.server(1)
  const client = await connect(server.address)
  const acl = [{ permissions: permission.READ | permission.WRITE, id: { scheme: 'world', id: 'anyone' } }]
  await client.create('/a', 'x')
  await ignoringFailure(client.create('/a', 'x'))
  await client.set('/a', 'y')
  await ignoringFailure(client.set('/none', 'y'))
  await client.setAcl('/a', acl)
  await ignoringFailure(client.setAcl('/none', acl))
  await client.create('/sequential-', '', { sequential: true })
  await client.create('/ephemeral', '', { ephemeral: true })
  await client.multi([operation.create('/m'), operation.check('/m', 0), operation.set('/m', 'x')])
  await ignoringFailure(client.multi([operation.delete('/m'), operation.delete('/none')]))
  await client.delete('/a')
  await ignoringFailure(client.delete('/none'))
  await client.close()
  await untilTrue('the end of the session is written', () => auditLogOf(server).includes('operation=ephemeralZNode'))
  await server.stop()
  return [...auditLogOf(server).matchAll(/AuditLogger(?: -|:) (.*)$/gm)].map(([, line = '']) =>
    line.replace(/session=0x[0-9a-f]+/, 'session='),
  )
}

it('has the lines that Apache’s server writes', async () => {
  const [ours, theirs] = await Promise.all([auditedBy('zab'), auditedBy('apache')])
  expect(ours).toEqual(theirs)
  expect(ours.length).toBe(16)
})
