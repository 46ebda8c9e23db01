/**
 * An ensemble goes from an older version of ours to this one and back, under load: `npm run upgrade -- [--from VERSION] [--rounds N]`.
 *
 * Exit codes: 0 nothing was lost, 1 something was, 2 wrong usage, or the older version cannot be had.
 */
import { spawnSync } from 'node:child_process'
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { isLeft } from 'fp-ts/lib/Either.js'
import { EXIT } from '../../../cli/exit-code.js'
import { ROOT } from '../../support/server-process.js'
import { buildOlder, OLDER } from './older.js'

const main = (): number => {
  const { from, rounds } = parseArgs({
    options: { from: { type: 'string', default: OLDER }, rounds: { type: 'string', default: '1' } },
  }).values
  const older = /^[1-9]\d{0,3}$/.test(rounds) ? buildOlder(from) : undefined
  if (older === undefined || isLeft(older)) {
    process.stderr.write(`error: ${older?.left ?? '--rounds: it must be a whole number from 1 to 9999'}\n`)
    return EXIT.usage
  }
  const vitest = join(ROOT, 'node_modules/vitest/vitest.mjs')
  const words = ['run', 'test/interop/rolling/upgrade.test.ts']
  for (let round = 0; round < Number(rounds); round += 1) {
    const env = { ...process.env, ZAB_OLDER: older.right }
    const { status } = spawnSync(process.execPath, [vitest, ...words], { cwd: ROOT, stdio: 'inherit', env })
    if (status !== 0) return EXIT.violated
  }
  return EXIT.held
}

process.exitCode = main()
