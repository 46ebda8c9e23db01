/** A server says some weeks before that its certificate ends. */
import { readFileSync } from 'node:fs'
import { describe, expect, it } from 'vitest'
import { expiryWarning, followExpiry } from '../../../../src/shell/network/tls/expiry.js'
import { Authority } from '../../../support/certificates.js'
import { temporaryDirectory } from '../../../support/ensemble.js'
import { eventLine, tagged, lineWith } from '../../../support/messages.js'

const DAY_MS = 86_400_000

describe('the end of a certificate', () => {
  it('is told from a month before on, with the key whose file is to be replaced', () => {
    const cert = readFileSync(new Authority(temporaryDirectory()).issue({ subject: '/CN=one', days: 100 }), 'utf8')
    const warningIn = (days: number) => expiryWarning('ssl.quorum.', { cert }, Date.now() + days * DAY_MS)
    expect(warningIn(0)).toBeUndefined()
    expect(warningIn(69)).toBeUndefined()
    expect(warningIn(80)).toMatch(lineWith('CN=one', 19, 'ssl.quorum.keyStore'))
  })

  it('is told at the start', () => {
    const cert = readFileSync(new Authority(temporaryDirectory()).issue({ days: 2 }), 'utf8')
    const told: string[] = []
    followExpiry('ssl.', () => ({ cert }), { warn: (text, event) => told.push(tagged(text, event)) })()
    expect(told).toEqual([expect.stringMatching(eventLine('tls.expires', 1))])
  })
})
