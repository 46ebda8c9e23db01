/**
 * Client libraries, unmodified, against three servers: `npm run test:interop`. First Apache's servers, which say whether what was
 * recorded still holds (`--record` writes it anew), then ours.
 *
 * Exit codes: 0 all clients see the same, 1 they do not, 2 something is missing.
 */
import { spawnSync } from 'node:child_process'
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { EXIT } from '../../../cli/exit-code.js'
import type { Kind } from '../../support/server-process.js'
import { build, ROOT } from '../../support/server-process.js'
import { buildNativeClient } from './native-client.js'
import { missingPackages } from './packages.js'

const VITEST = join(ROOT, 'node_modules/vitest/vitest.mjs')

const passes = (kind: Kind, isRecording: boolean): boolean => {
  const { status } = spawnSync(process.execPath, [VITEST, 'run', 'test/interop/clients/clients.test.ts'], {
    cwd: ROOT,
    stdio: 'inherit',
    env: { ...process.env, ZAB_CLIENTS: kind, ZAB_GOLDEN: isRecording ? 'write' : '' },
  })
  return status === 0
}

const main = (): number => {
  const { values } = parseArgs({ options: { record: { type: 'boolean', default: false } } })
  const missing = missingPackages()
  if (missing.length > 0) {
    process.stderr.write(`error: the clients need more than is installed: apt-get install ${missing.join(' ')}\n`)
    return EXIT.usage
  }
  build()
  buildNativeClient()
  const kinds = ['apache', 'zab'] as const
  return kinds.map((kind) => passes(kind, values.record)).every((isSame) => isSame) ? EXIT.held : EXIT.violated
}

process.exit(main())
