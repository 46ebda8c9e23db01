// Tests peer admission by membership, source address and certificate.
import { X509Certificate } from 'node:crypto'
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, describe, expect, it } from 'vitest'
import { isSameMachine, makeAdmissionControl, type AdmissionControl } from '../../../src/shell/network/admission.js'
import { limits } from '../../../src/configuration/limits.js'
import { NameCache } from '../../../src/shell/network/name-cache.js'
import { hasHost, isValidForHost } from '../../../src/shell/node/tls/names.js'
import { Authority } from '../../support/certificates.js'
import { recordingLog } from './support.js'
import { hostLimits } from '../../support/limits.js'

interface Setting {
  readonly allowsNonMembers?: boolean
  readonly names?: Map<string, readonly string[]>
}

const hosts = new Map([
  [1, 'one'],
  [2, 'two'],
  [3, '0.0.0.0'],
])

const open = ({ allowsNonMembers = false, names = new Map([['one', ['10.0.0.1']]]) }: Setting = {}) => {
  const clock = { nowMs: 0 }
  const log = recordingLog()
  const lookups: string[] = []
  const { ipsOf } = new NameCache({
    limits: hostLimits,
    hosts: () => [...hosts.values()],
    isOwn: () => false,
    log,
    nowMs: () => clock.nowMs,
    lookup: (host) => {
      lookups.push(host)
      const ips = names.get(host)
      return ips === undefined ? Promise.reject(new Error('ENOTFOUND')) : Promise.resolve(ips)
    },
  })
  const control = makeAdmissionControl({
    addressesOf: (server) => {
      const host = hosts.get(server)
      return host === undefined ? [] : [{ host, port: 1 }]
    },
    allowsNonMembers,
    ipsOf,
  })
  return { control, clock, ipsOf, log, lookups, names }
}

/** Returns the admission result after the DNS lookup has completed. */
const checkResolved = async (
  control: AdmissionControl,
  server: number | undefined,
  remote: string,
): Promise<string> => {
  control.check(server, remote)
  await Promise.resolve().then(() => undefined)
  await new Promise((resolve) => setImmediate(resolve))
  return control.check(server, remote).kind
}

describe('a member', () => {
  it('is admitted only from its configured address', async () => {
    const { control } = open()
    expect(await checkResolved(control, 1, '::ffff:10.0.0.1')).toBe('Member')
    expect(await checkResolved(control, 1, '10.0.0.2')).toBe('Refused')
  })

  it('is admitted with a single warning if its name cannot be resolved', async () => {
    const { control, log, clock } = open()
    for (let attempt = 0; attempt < 5; attempt++) {
      expect(await checkResolved(control, 2, '10.0.0.2')).toBe('Member')
      clock.nowMs += limits.intervalMs
    }
    expect(log.lines.waiting).toHaveLength(1)
  })

  it('is admitted from a new address after the DNS cache is refreshed', async () => {
    const { control, names, clock, lookups } = open()
    expect(await checkResolved(control, 1, '10.0.0.1')).toBe('Member')
    names.set('one', ['10.0.0.9'])
    expect(await checkResolved(control, 1, '10.0.0.9')).toBe('Refused')
    expect(lookups).toEqual(['one'])
    clock.nowMs += limits.intervalMs
    expect(await checkResolved(control, 1, '10.0.0.9')).toBe('Member')
    names.delete('one')
    clock.nowMs += limits.intervalMs
    expect(await checkResolved(control, 1, '10.0.0.9')).toBe('Member')
  })

  it('is admitted from any address if its configured address is a wildcard', () => {
    expect(open().control.check(3, '10.0.0.7').kind).toBe('Member')
  })
})

describe('memberCertificatesMustNameTheirHost', () => {
  const directory = mkdtempSync(join(tmpdir(), 'zab-admission-'))
  afterAll(() => rmSync(directory, { recursive: true, force: true }))

  const authority = new Authority(directory)
  const certificateFor = (names: string) => {
    const certificate = new X509Certificate(readFileSync(authority.issue({ subject: '/CN=one', names })))
    return { hasHost: () => hasHost(certificate), isValidForHost: (host: string) => isValidForHost(certificate, host) }
  }
  const control = makeAdmissionControl({
    allowsNonMembers: true,
    fromAnywhere: true,
    ipsOf: open().ipsOf,
    requiresHostCertificate: true,
    addressesOf: (server) => (server === 1 ? [{ host: 'one', port: 1 }] : []),
  })

  it('admits a member only with a certificate for its host', () => {
    expect(control.check(1, '10.0.0.1', certificateFor('DNS:one')).kind).toBe('Member')
    expect(control.check(1, '10.0.0.1', certificateFor('DNS:two')).kind).toBe('Refused')
    expect(control.check(1, '10.0.0.1').kind).toBe('Refused')
  })

  const UNLISTED_ID = 9

  it.each([UNLISTED_ID, undefined])('admits a non-member only with a certificate for some host (id %s)', (id) => {
    expect(control.check(id, '10.0.0.1', certificateFor('DNS:nine')).kind).toBe('NonMember')
    expect(control.check(id, '10.0.0.1', certificateFor('IP:10.0.0.9')).kind).toBe('NonMember')
    expect(control.check(id, '10.0.0.1', certificateFor('')).kind).toBe('Refused')
    expect(control.check(id, '10.0.0.1').kind).toBe('Refused')
  })
})

describe('a non-member', () => {
  it.each([
    [false, 'Refused'],
    [true, 'NonMember'],
  ])('is admitted only if non-members are allowed (allowed: %s)', (allowsNonMembers, kind) => {
    const { control } = open({ allowsNonMembers })
    expect(control.check(9, '10.0.0.1').kind).toBe(kind)
    expect(control.check(undefined, '10.0.0.1').kind).toBe(kind)
  })
})

describe('the source address check', () => {
  it.each([
    ['127.0.0.1', '::1', true],
    ['127.0.0.1', '127.8.9.1', true],
    ['::ffff:127.0.0.1', '::1', true],
    ['127.0.0.1', '10.0.0.1', false],
    ['10.0.0.1', '10.0.0.1', true],
  ])('treats %s and %s as the same host: %s', (first, second, same) => {
    expect(isSameMachine(first, second)).toBe(same)
  })

  it('checks a literal IP address without a DNS lookup', () => {
    const { ipsOf, lookups } = open()
    const control = makeAdmissionControl({
      addressesOf: () => [{ host: '10.0.0.2', port: 1 }],
      allowsNonMembers: false,
      ipsOf,
    })
    expect(control.check(2, '6.6.6.6').kind).toBe('Refused')
    expect(control.check(2, '10.0.0.2').kind).toBe('Member')
    expect(lookups).toEqual([])
  })

  it('refuses a peer while its DNS lookup is pending, and resolves expected peers in advance', async () => {
    const { control, lookups } = open()
    expect(control.check(1, '6.6.6.6').kind).toBe('Refused')
    expect(lookups).toEqual(['one'])
    control.prefetch([1, 2])
    expect(lookups).toEqual(['one', 'two'])
    await Promise.resolve()
    expect(control.check(1, '10.0.0.1').kind).toBe('Member')
  })

  it('can be disabled, and treats a peer with the wrong address as a non-member if non-members are allowed', async () => {
    const options = {
      addressesOf: () => [{ host: '10.0.0.2', port: 1 }],
      ipsOf: open().ipsOf,
    }
    const anywhere = makeAdmissionControl({ ...options, allowsNonMembers: false, fromAnywhere: true })
    expect(anywhere.check(2, '6.6.6.6').kind).toBe('Member')
    expect(makeAdmissionControl({ ...options, allowsNonMembers: true }).check(2, '6.6.6.6').kind).toBe('NonMember')
    await Promise.resolve()
  })
})
