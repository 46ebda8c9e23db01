// Connects raft.cjs to the simulator: zab fuzz --node 'node adapter.mjs'
import { createRequire } from 'node:module'
import { runLibrary } from 'zab/oracle'

const require = createRequire(import.meta.url)

await runLibrary(async (server) => {
  const { Raft } = require('./raft.cjs')
  const raft = new Raft({
    id: server.id,
    peers: server.servers.filter((id) => id !== server.id),
    storage: { read: server.disk.get, write: server.disk.set },
    call: server.request,
  })
  raft.on('apply', server.deliver)
  await raft.start()
  server.onMessage((message) => raft.handle(message))
  server.onSubmit((value) => raft.propose(value))
})
