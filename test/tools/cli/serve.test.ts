/** systemd retries every failed start, unless zoo.cfg is missing or invalid. */
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterEach, beforeEach, expect, it, vi } from 'vitest'
import { serveOnHost } from '../../../tools/cli/serve.js'
import { exitCode } from '../../../src/configuration/limits.js'
import { Authority } from '../../support/certificates.js'
import { temporaryDirectory } from '../../support/ensemble.js'
import { ROOT } from '../../support/server-process.js'
import { runZab } from '../../support/zab-process.js'

// The server ignores errors of the standard streams. Its listeners must not accumulate in the test process.
beforeEach(() => {
  for (const stream of [process.stdout, process.stderr]) vi.spyOn(stream, 'on').mockReturnThis()
})

afterEach(() => {
  vi.useRealTimers()
  vi.restoreAllMocks()
})

const MEMBERS = 'initLimit=5\nsyncLimit=2\nserver.1=a:1:2\nserver.2=b:1:2'
const TLS = 'secureClientPort=2281\nssl.clientAuth=none\nssl.keyStore.location='

const exitCodeWith = (lines: string): Promise<number> => {
  vi.spyOn(process.stderr, 'write').mockReturnValue(true)
  const directory = temporaryDirectory()
  const file = join(directory, 'zoo.cfg')
  writeFileSync(file, `dataDir=${directory}\n${lines}`)
  return serveOnHost(file)
}

it.each(['/nowhere/zoo.cfg', '/dev/null/zoo.cfg', '/'])('treats the path %s as a usage error', async (file) => {
  vi.spyOn(process.stderr, 'write').mockReturnValue(true)
  expect(await serveOnHost(file)).toBe(exitCode.misconfigured)
})

it.each([
  ['an empty mount point', MEMBERS],
  ['an empty mount point and an unknown key', `${MEMBERS}\nunknown=1`],
  ['a missing dataDir', `${MEMBERS}\ndataDir=/nowhere`],
  ['a missing dynamic file', 'dynamicConfigFile=/nowhere'],
  ['an empty dynamic file', 'dynamicConfigFile=/dev/null'],
  ['a missing JAAS file', 'java.security.auth.login.config=/nowhere'],
  ['a missing key store', `${TLS}/nowhere`],
  ['an empty key store', `${TLS}/dev/null`],
])('exits with a retryable code for %s', async (_, lines) => {
  expect(await exitCodeWith(lines)).toBe(exitCode.unavailable)
})

it.each([-10, 10])(
  'exits with a retryable code when a clock error of %i days invalidates the certificate',
  async (days) => {
    const keyStore = new Authority(temporaryDirectory()).issue()
    vi.setSystemTime(Date.now() + days * 86_400_000)
    expect(await exitCodeWith(`${TLS}${keyStore}`)).toBe(exitCode.unavailable)
  },
)

it('systemd always restarts a failed server, unless zoo.cfg is invalid', async () => {
  const unit = readFileSync(join(ROOT, 'deploy/systemd/zab.service'), 'utf8').split('\n')
  expect(unit).toContain(`RestartPreventExitStatus=${await exitCodeWith('tickTime=soon')}`)
  expect(unit).toContain('StartLimitIntervalSec=0')
})

it('lists every exit code in its help', () => {
  expect(
    runZab('server', '--help')
      .stdout.match(/^ {2}\d+/gm)
      ?.map(Number),
  ).toEqual(Object.values(exitCode))
})
