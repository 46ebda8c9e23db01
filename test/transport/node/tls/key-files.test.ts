// Tests reloading certificates while a server runs.
import { appendFileSync, copyFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { isLeft } from 'fp-ts/lib/Either.js'
import { beforeAll, expect, it, onTestFinished, vi } from 'vitest'
import { watchKeyFiles, readKeyFiles } from '../../../../src/transport/node/tls/key-files.js'
import { Authority, storeAt } from '../../../support/certificates.js'
import { value } from '../../../support/decoded.js'
import { endTurns, useFakeClock } from '../../fake-socket.js'
import { Mailbox, recordingLog } from '../../support.js'
import { settingsFor } from './support.js'
import type { LogEvent } from '../../../../src/server/log-event.js'
import { eventLine, tagged } from '../../../support/messages.js'
import { sharedDirectory } from '../../../support/ensemble.js'

const directory = sharedDirectory()
let authority: Authority
beforeAll(() => {
  authority = new Authority(directory)
})

it('reloads a changed key store and rejects an invalid one', async () => {
  const store = join(directory, 'store.pem')
  const [first, second] = [authority.issue({ subject: '/CN=first' }), authority.issue({ subject: '/CN=second' })]
  copyFileSync(first, store)
  const events = new Mailbox<string>()
  const put = (text: string, event: LogEvent): void => events.put(tagged(text, event))
  const log = { info: put, error: put }
  const settings = settingsFor({ keyStore: storeAt(store), trustStore: storeAt(authority.file) })
  const read = await readKeyFiles(settings)
  if (isLeft(read)) throw new Error(read.left.reason)
  const stop = watchKeyFiles(
    settings,
    read.right.fingerprint,
    ({ cert }) => events.put(String(cert).slice(0, 10)),
    log,
    5,
  )
  copyFileSync(second, store)
  expect(await events.next()).toBe('-----BEGIN')
  expect(await events.next()).toMatch(eventLine('tls.renewed', 'ssl.quorum.'))
  writeFileSync(store, 'half')
  expect(await events.next()).toMatch(
    eventLine('tls.not-renewed', store, 'ssl.quorum.keyStore.location', 'PEM', 'PKCS#12'),
  )
  copyFileSync(first, store)
  expect(await events.next()).toBe('-----BEGIN')
  stop()
})

it.each([-10, 10])('rejects a certificate while the clock is off by %i days, then loads it', async (days) => {
  const settings = settingsFor({ keyStore: storeAt(authority.issue()) })
  const events = new Mailbox<LogEvent>()
  const put = (_: string, event: LogEvent): void => events.put(event)
  vi.setSystemTime(Date.now() + days * 86_400_000)
  onTestFinished(watchKeyFiles(settings, '', () => undefined, { info: put, error: put }, 5))
  const first = await events.next()
  vi.useRealTimers()
  expect([first, await events.next()]).toEqual(['tls.not-renewed', 'tls.renewed'])
})

it.each([
  ['is unchanged', 'valid', []],
  ['stays invalid', 'invalid', ['tls.not-renewed']],
  ['stays missing', 'missing', ['tls.not-renewed']],
])('logs nothing further while a key store %s, and stops polling on request', async (_, state, events) => {
  const store = authority.issue()
  const settings = settingsFor({ keyStore: storeAt(store) })
  const { fingerprint } = value(await readKeyFiles(settings))
  if (state === 'invalid') writeFileSync(store, 'half')
  if (state === 'missing') rmSync(store)
  useFakeClock()
  const log = recordingLog()
  const stop = watchKeyFiles(settings, fingerprint, () => undefined, log)
  for (const _poll of [1, 2]) {
    vi.runOnlyPendingTimers()
    while (vi.getTimerCount() === 0) await endTurns()
  }
  stop()
  expect([log.events, vi.getTimerCount()]).toEqual([events, 0])
})

it.each(['trust store', 'password file'])('reloads a changed %s, and starts no poll after a stop', async (changed) => {
  const [trusted, passwordPath] = [authority.issue(), join(directory, 'password')]
  writeFileSync(passwordPath, 'unused')
  const settings = settingsFor({ trustStore: { ...storeAt(trusted), passwordPath } })
  const { fingerprint } = value(await readKeyFiles(settings))
  appendFileSync(changed === 'trust store' ? trusted : passwordPath, '\n')
  useFakeClock()
  await new Promise((renew) => watchKeyFiles(settings, fingerprint, renew, recordingLog())())
  await endTurns()
  expect(vi.getTimerCount()).toBe(0)
})
