// Connects raft.cjs to the simulator: zab fuzz --node 'node adapter.mjs'
import { createRequire } from 'node:module'
import { runLibrary } from 'zab/oracle'

const require = createRequire(import.meta.url)

await runLibrary(async (server) => {
  server.declare('reordering', 'duplication', 'loss')
  const { Raft } = require('./raft.cjs')
  const raft = new Raft({
    id: server.id,
    peers: server.servers.filter((id) => id !== server.id),
    storage: { read: server.disk.get, write: server.disk.set },
    call: server.request,
  })
  let count = 0
  raft.on('apply', server.deliver).on('apply', () => count++)
  raft.on('lead', server.lead)
  await raft.start()
  server.onMessage((message) => raft.handle(message))
  server.onSubmit((value) =>
    raft.propose(value).then(
      () => server.acknowledge(value),
      (error) => error.code === 'REFUSED' && server.refuse(value),
    ),
  )
  server.onRead(() => raft.read().then(() => count))
})
