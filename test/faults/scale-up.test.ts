/** Scales up in the same order as a StatefulSet. The new, empty servers start first, and then the old ones restart. */
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { connect } from '../support/client.js'
import { makeEnsemble } from '../support/ensemble.js'
import { eventLine } from '../support/messages.js'
import { inFullRun } from '../support/campaign.js'

it.each([
  { from: 1, to: 5, standaloneEnabled: 'true', reconfigEnabled: 'true', event: 'quorum.awaited' },
  { from: 1, to: 3, standaloneEnabled: 'false', reconfigEnabled: 'true', event: 'election.follows' },
  ...inFullRun({ from: 3, to: 7, standaloneEnabled: 'false', reconfigEnabled: 'false', event: 'quorum.awaited' }),
] as const)('keeps the data when scaling from $from to $to servers', async ({ event, from, to, ...settings }) => {
  const ensemble = await makeEnsemble({
    kinds: Array.from({ length: to }, () => 'zab'),
    settings,
    isInitialized: false,
  })
  const added = ensemble.servers.slice(from)
  const isAdded = (line: string): boolean => added.some(({ id }) => line.startsWith(`server.${id}=`))
  const old = ensemble.servers.slice(0, from).map((server) => {
    const file = join(server.directory, 'zoo.cfg')
    return { server, file, lines: readFileSync(file, 'utf8').split('\n') }
  })
  for (const { file, lines, server } of old) {
    writeFileSync(file, lines.filter((line) => !isAdded(line)).join('\n'))
    server.start()
  }
  await ensemble.waitUntilServing()
  const writer = await connect(ensemble.server(1).address)
  await writer.create('/orders', 'paid')
  await writer.close()

  for (const server of added) server.start()
  for (const server of added) await server.waitForLog(eventLine(event))
  for (const { file, lines, server } of old.toReversed()) {
    await server.stop()
    writeFileSync(file, lines.join('\n'))
    server.start()
  }
  await ensemble.waitUntilServing()
  for (const { address } of ensemble.servers) {
    const reader = await connect(address)
    expect(await reader.text('/orders')).toBe('paid')
    await reader.close()
  }
})
