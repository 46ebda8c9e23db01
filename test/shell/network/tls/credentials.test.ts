// Key stores as operators have them: PEM and PKCS#12, made by openssl and by Java, and what is said of those that cannot be used.
import { execFileSync } from 'node:child_process'
import { appendFileSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { mkdtempSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { Either } from 'fp-ts/lib/Either.js'
import { isLeft } from 'fp-ts/lib/Either.js'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { readCredentials } from '../../../../src/shell/network/tls/credentials.js'
import type { TlsSettings } from '../../../../src/shell/network/tls/settings.js'
import { Authority, openssl, storeAt } from '../../../support/certificates.js'
import { settingsFor } from './support.js'
import { secret } from '../../../../src/service/secret.js'
import { withValues } from '../../../support/log-lines.js'

const directory = mkdtempSync(join(tmpdir(), 'zab-stores-'))
const at = (name: string): string => join(directory, name)
let authority: Authority
let own: string

beforeAll(() => {
  authority = new Authority(directory)
  own = authority.issue({ subject: '/CN=own' })
})
afterAll(() => rmSync(directory, { recursive: true, force: true }))

const settingsWith = (choices: Partial<TlsSettings>): TlsSettings =>
  settingsFor({ prefix: 'ssl.', keyStore: storeAt(own), trustStore: storeAt(authority.file), ...choices })

const right = <A>(either: Either<unknown, A>): A => {
  if (isLeft(either)) throw new Error(JSON.stringify(either.left))
  return either.right
}

const problemWith = async (stores: Partial<TlsSettings>) => {
  const read = await readCredentials(settingsWith(stores))
  return isLeft(read) ? read.left : undefined
}

const pkcs12 = (name: string, ...words: readonly string[]): string => {
  openssl('pkcs12', '-export', ...words, '-out', at(name))
  return at(name)
}

describe('credentials', () => {
  it('are the same from PEM and from PKCS#12, whatever the files are called', async () => {
    const pem = right(await readCredentials(settingsWith({})))
    expect(pem.ca).toHaveLength(1)
    const store = pkcs12('own.jks', '-in', own, '-certfile', authority.file, '-passout', 'pass:secret')
    const password = secret('secret')
    const read = await readCredentials(settingsWith({ keyStore: { ...storeAt(store), password } }))
    // What comes with the key vouches for it, and for nobody else.
    expect(right(read)).toEqual({ ...pem, cert: `${String(pem.cert)}${String(pem.ca)}` })
    writeFileSync(at('password'), 'secret\n')
    const byFile = await readCredentials(
      settingsWith({ keyStore: { ...storeAt(store), passwordPath: at('password') } }),
    )
    expect(byFile).toEqual(read)
  })

  it.runIf(hasKeytool())(
    'are read from the trust store that Java writes, and JKS is refused with the way out',
    async () => {
      const imported = (name: string, type: string): string => {
        const words = ['-importcert', '-noprompt', '-alias', 'a', '-file', authority.file, '-storepass', 'secret']
        execFileSync('keytool', [...words, '-keystore', at(name), '-storetype', type], { stdio: 'ignore' })
        return at(name)
      }
      const password = secret('secret')
      const trustStore = { ...storeAt(imported('trust.p12', 'PKCS12')), password }
      expect(right(await readCredentials(settingsWith({ trustStore })))).toEqual(
        right(await readCredentials(settingsWith({}))),
      )
      expect(await problemWith({ trustStore: storeAt(imported('trust.jks', 'JKS')) })).toMatchObject({
        code: 'UnsupportedFormat',
        key: 'ssl.trustStore.location',
        remedy: expect.stringContaining(
          `keytool -importkeystore -srckeystore ${at('trust.jks')} -destkeystore ${at('trust.p12')} -deststoretype PKCS12`,
        ),
      })
    },
  )

  it('of lists of revoked certificates are in the trust store', async () => {
    expect(await problemWith({ usesRevocationLists: true })).toMatchObject({ code: 'NoRevocationList' })
    const list = authority.revoke()
    writeFileSync(at('trust-and-list.pem'), readFileSync(authority.file))
    appendFileSync(at('trust-and-list.pem'), list)
    const trustStore = storeAt(at('trust-and-list.pem'))
    const read = right(await readCredentials(settingsWith({ trustStore, usesRevocationLists: true })))
    expect(read.crl).toHaveLength(1)
    const damaged = at('trust-and-damaged-list.pem')
    writeFileSync(damaged, readFileSync(authority.file))
    appendFileSync(damaged, list.replace(/\n[^-\n]+\n/, '\n'))
    expect(await problemWith({ trustStore: storeAt(damaged), usesRevocationLists: true })).toMatchObject({
      code: 'RejectedByOpenSsl',
      key: 'ssl.trustStore.location',
      reason: expect.stringContaining('CRL'),
    })
  })

  it('that cannot be used say why, and what to do', async () => {
    const locked = pkcs12('locked.p12', '-in', own, '-passout', 'pass:secret')
    const key = readFileSync(own.replace('.pem', '.key'))
    writeFileSync(at('key-only.pem'), key)
    writeFileSync(at('others-key.pem'), readFileSync(authority.file))
    appendFileSync(at('others-key.pem'), key)
    writeFileSync(at('cut.pem'), readFileSync(own).subarray(0, 300))
    writeFileSync(at('text'), 'hello')
    const expired = authority.issue({ subject: '/O=example/CN=late', days: -1 })
    for (const [file, code, ...values] of [
      [at('missing'), 'Unreadable', 'ENOENT'],
      [locked, 'NoPassword'],
      [at('key-only.pem'), 'NoCertificate'],
      [at('others-key.pem'), 'NoCertificate'],
      [authority.file, 'NoKey'],
      [at('cut.pem'), 'Damaged'],
      [at('text'), 'UnsupportedFormat'],
      [expired, 'Expired', 'O=example, CN=late'],
    ] as const)
      expect(await problemWith({ keyStore: storeAt(file) })).toMatchObject({
        code,
        file,
        key: 'ssl.keyStore.location',
        reason: expect.stringMatching(withValues(...values)),
      })
    expect(await problemWith({ keyStore: { ...storeAt(locked), password: secret('Secret') } })).toMatchObject({
      code: 'WrongPassword',
    })
    expect(await problemWith({ trustStore: storeAt(own.replace('.pem', '.key')) })).toMatchObject({
      code: 'NoCertificate',
    })
  })
})

function hasKeytool(): boolean {
  try {
    execFileSync('keytool', ['-help'], { stdio: 'ignore' })
    return true
  } catch {
    return false
  }
}
