/**
 * Saves the V8 code cache next to the server bundle, which speeds up startup (tools/cli/serve.bundled.ts). V8 compiles a
 * function on its first call, so this script runs an in-process ensemble and sends it requests.
 */
import { writeFileSync } from 'node:fs'
import path from 'node:path'

import { compiledCode, serve } from '../dist/tools/cli/serve.js'
import { zooCfgFile } from '../dist/tools/local/child.js'
import { prepareDirectory } from '../dist/tools/local/directories.js'
import { planEnsemble } from '../dist/tools/local/layout.js'
import { choosePorts, isPortFree } from '../dist/tools/local/ports.js'
import { connect } from '../dist/src/shell/client/index.js'

/** Three servers exercise both the leader code and the follower code. */
const SERVERS = 3
/** Concurrent builds search different port ranges. */
const FIRST_PORT = 20_000 + 10 * (process.pid % 1000)

/** The data directory of the servers. The caller creates and removes it. */
const [, , directory] = process.argv

const ports = await choosePorts(FIRST_PORT, 3 * SERVERS, new Set(), isPortFree)
const [client, quorum, election] = [0, 1, 2].map((kind) => ports.slice(kind * SERVERS, (kind + 1) * SERVERS))
const plans = planEnsemble(SERVERS, { client, quorum, election }, directory, path.join)
for (const plan of plans) {
  prepareDirectory(plan)
  // `serve` resolves only if the server fails to start.
  void serve(zooCfgFile(plan)).then(() => process.exit(1))
}

for (const { client: address } of plans) {
  const session = await connect(`${address.host}:${address.port}`)
  const node = await session.create('/built', 'here')
  await session.get(node)
  await session.delete(node)
  await session.close()
}

writeFileSync(path.resolve(import.meta.dirname, '../dist/tools/cli/serve.bundle.code'), compiledCode())
process.exit()
