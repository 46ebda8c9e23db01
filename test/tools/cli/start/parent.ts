/** Runs `zab start` with one fake server, so that a test can kill the parent process. */
import { fileURLToPath } from 'node:url'
import { runEnsemble } from '../../../../tools/cli/start/run-ensemble.js'
import { makeScreen } from '../../../../tools/cli/start/screen.js'
import { freeRange } from '../../../support/ports.js'

await runEnsemble({
  voters: 1,
  observers: 0,
  firstPort: await freeRange(),
  dataDir: process.argv[2] ?? '',
  restart: false,
  pollMs: 20,
  screen: makeScreen(process.stdout, 'json'),
  stop: new AbortController().signal,
  server: [fileURLToPath(new URL('fake-server.mjs', import.meta.url))],
})
