/** Tests which request gets the blame for an outage that several scenarios observed. */
import { expect, it } from 'vitest'
import type { Suspect } from '../../../oracle/api/suspects.js'
import { rankSuspects } from '../../../oracle/api/suspects.js'
import type { Request } from '../../../src/service/request.js'

const COMMON: Request = { op: 'ping' }
const RARE: Request = { op: 'sync', path: '/' }

const suspect = (name: string, request: Request, sentAtMs: number, isAnswered = false): Suspect => ({
  sentAtMs,
  transcript: {
    scenario: { name, steps: [{ on: 1, kind: 'send', request }] },
    entries: isAnswered ? [] : [{ on: 1, kind: 'NoResponse', step: 0, reason: 'timeout' }],
  },
})

it.each<readonly [string, readonly Suspect[]]>([
  ['the first request without a response', [suspect('other', RARE, 1100), suspect('cause', COMMON, 100)]],
  ['no request that has a response', [suspect('other', RARE, 100, true), suspect('cause', COMMON, 500)]],
  ['the rarer of two simultaneous requests', [suspect('other', COMMON, 100), suspect('cause', RARE, 101)]],
  ['no common request that was only slow', [suspect('other', COMMON, 100), suspect('cause', RARE, 300)]],
])('blames %s', (_, suspects) => {
  const scenarios = [...suspects, suspect('earlier', COMMON, 0)].map(({ transcript }) => transcript.scenario)
  expect(rankSuspects(suspects, scenarios).map(({ scenario }) => scenario.name)).toEqual(['cause', 'other'])
})
