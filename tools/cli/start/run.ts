/** Runs a local ensemble for `zab start` and describes its events. */
import { isRight } from 'fp-ts/lib/Either.js'
import { pluralize } from '../../../src/service/format.js'
import { logFile, zooCfgFile } from '../../../oracle/runners/launcher/directory.js'
import { connectString } from '../../../oracle/runners/launcher/plan.js'
import type { EnsembleOptions } from '../../local/ensemble.js'
import { runLocalEnsemble } from '../../local/ensemble.js'
import { DEFAULT_CLIENT_PORT } from '../../local/layout.js'
import type { EnsembleEvent } from '../../local/supervise.js'
import { zabCommand } from '../invocation.js'
import { EXIT } from '../exit-code.js'
import type { Screen } from './screen.js'

interface StartOptions extends Omit<EnsembleOptions, 'onEvent'> {
  readonly screen: Screen
}

/** Runs a local ensemble. Resolves to the exit code after all servers have stopped. */
export const runEnsemble = async (options: StartOptions): Promise<number> => {
  const result = await runLocalEnsemble({ ...options, onEvent: (event) => showEvent(options, event) })
  if (isRight(result)) return result.right === 'stopped' ? EXIT.held : EXIT.violated
  options.screen.report('refused', `error: ${result.left}`)
  return EXIT.usage
}

/** Displays one event of the ensemble. */
const showEvent = (options: StartOptions, event: EnsembleEvent): void => {
  const { screen } = options
  switch (event.kind) {
    case 'Starting':
      return showStart(options, event)
    case 'Polled':
      return screen.show(event.statuses)
    case 'Serving':
      return showServing(screen, event)
    case 'Exited':
      return showExit(screen, event)
    case 'NoQuorum': {
      const count = `${event.running} of ${event.voters} voters are running`
      if (event.running === 0) return screen.report('failed', 'error: all voters have exited')
      if (event.isFatal) return screen.report('failed', `error: cannot form a quorum: ${count}`)
      return screen.report('no-quorum', `no quorum: ${count}. Writes cannot commit until a majority is up`)
    }
    case 'Stopping':
      // Clear the table, which is about to become stale.
      screen.show([])
      return screen.report('stopping', 'stopping …')
    case 'Stopped':
      return screen.report('stopped', 'all servers have stopped, and their data remains on disk')
  }
}

type EventOf<Kind> = Extract<EnsembleEvent, { readonly kind: Kind }>

/** Prints the data directory and how to connect. Also reports if the default ports were in use. */
const showStart = (
  { dataDir, firstPort = DEFAULT_CLIENT_PORT, screen }: StartOptions,
  event: EventOf<'Starting'>,
): void => {
  const { hasData, passwordFile, plans, statusPages } = event
  // The first client port that was actually free.
  const given = plans[0]?.client.port
  if (given !== firstPort) {
    const text = `some ports starting at ${firstPort} are in use, so the servers use ports starting at ${given}`
    screen.report('ports', text, { wanted: firstPort, given })
  }
  const lines = [
    `${pluralize(plans.length, 'server')}; ${hasData ? 'recovering the data in' : 'data in'} ${dataDir}`,
    `connect string: ${connectString(plans)}`,
    ...(statusPages.length === 0 ? [] : [`status pages: ${statusPages.join(' ')}`]),
    `superuser: admin, password in ${passwordFile}`,
  ]
  screen.report('starting', lines.join('\n'), {
    dataDir,
    connectString: connectString(plans),
    statusPages,
    passwordFile,
  })
}

/** Announces that the ensemble is ready. `first` is the status of the leader or the standalone server. */
const showServing = (screen: Screen, { first, plans }: EventOf<'Serving'>): void => {
  const leader = first.role === 'leader' ? first.id : undefined
  const command = zabCommand('status', first.address, '--send', 'srvr')
  const text =
    `the ensemble is ready${leader === undefined ? '' : `, led by server ${leader}`}. ` +
    `Connect any ZooKeeper client to ${connectString(plans)}\ntry: ${command}`
  screen.report('serving', text, { leader, connectString: connectString(plans), try: command })
}

/** Reports that a server exited, with its last log lines and how to restart it. */
const showExit = (screen: Screen, { how, isRestarted, server }: EventOf<'Exited'>): void => {
  const { location } = server
  const log = server.lastLogLines()
  const again = zabCommand('server', zooCfgFile(location))
  screen.report(
    'ended',
    [
      `server ${location.id} exited (${how}). Last lines of ${logFile(location)}:`,
      ...log.map((line) => `  | ${line}`),
      isRestarted
        ? 'The server will be restarted.'
        : `Use --restart for automatic restarts. To restart this server now, run: ${again}`,
    ].join('\n'),
    { server: location.id, how, log, again, isRestarted },
  )
}
