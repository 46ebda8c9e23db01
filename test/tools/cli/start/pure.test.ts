/** Tests the parts of `zab start` that spawn no process: configuration and status display. */
import { readFileSync, statSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import { left, right } from 'fp-ts/lib/Either.js'
import { describe, expect, it } from 'vitest'
import { planEnsemble } from '../../../../tools/local/layout.js'
import { isChange, makeScreen, renderChange, renderTable } from '../../../../tools/cli/start/screen.js'
import type { Status } from '../../../../tools/cli/start/status.js'
import { firstSample, nextSample } from '../../../../tools/cli/start/status.js'
import { parse } from '../../../../src/configuration/zoo-cfg.js'
import { replaceFile } from '../../../../src/launcher/node/directory.js'
import { connectString, loopbackSpecs } from '../../../../src/launcher/plan.js'
import { temporaryDirectory } from '../../../support/ensemble.js'

describe('planEnsemble', () => {
  const ports = [11, 12, 13, 21, 22, 23, 31, 32, 33]
  const specs = loopbackSpecs(3, ports, (id) => id <= 2)
  const plans = planEnsemble(specs, '/data')

  it('generates one zoo.cfg per server that parses without warnings', () => {
    const parsed = plans.map(({ zooCfg }) => parse(zooCfg, 'zoo.cfg'))
    const ensemble = {
      members: [
        { id: 1, role: 'participant', quorumPort: 21, electionPort: 31 },
        { id: 2, role: 'participant', quorumPort: 22, electionPort: 32 },
        { id: 3, role: 'observer', quorumPort: 23, electionPort: 33 },
      ],
      quorums: { kind: 'Majority', voters: [1, 2] },
    }
    for (const [index, result] of parsed.entries())
      expect(result).toMatchObject({
        right: {
          warnings: [],
          settings: {
            ensemble,
            standalone: false,
            dataDir: `/data/server.${index + 1}`,
            clientAddress: { host: '127.0.0.1', port: 11 + index },
            tickTimeMs: 500,
            initLimit: 40,
            syncLimit: 3,
            leaderSyncLimit: 10,
            minSessionTimeoutMs: 6000,
            maxSessionTimeoutMs: 40_000,
            fourLetterWords: 'all',
          },
        },
      })
    expect(connectString(plans)).toBe('127.0.0.1:11,127.0.0.1:12,127.0.0.1:13')
  })

  it('uses standalone mode only for a single server without observers', () => {
    const standalone = [1, 2].map((count) => {
      const [plan] = planEnsemble(
        loopbackSpecs(count, ports, (id) => id === 1),
        '/data',
      )
      const parsed = parse(plan?.zooCfg ?? '', 'zoo.cfg')
      return parsed._tag === 'Right' && parsed.right.settings.standalone
    })
    expect(standalone).toEqual([true, false])
  })
})

const MNTR = [
  'zk_version\t3.9.0',
  'zk_server_state\tfollower',
  'zk_peer_state\tfollowing - broadcast',
  'zk_num_alive_connections\t4',
  'zk_packets_received\t1500',
  'zk_global_sessions\t3',
  'zk_zab_epoch\t2',
  'zk_last_zxid\t8589934597',
  '',
].join('\n')

const ZOOKEEPER_NOT_SERVING = 'This ZooKeeper instance is not currently serving requests\n'

const FIRST = firstSample(1, '127.0.0.1:2181')

describe('the status of a server', () => {
  it('is parsed from the mntr response', () => {
    const once = nextSample({ ...FIRST, packetsReceived: 500 }, right(MNTR), true, 2000)
    expect(once.status).toEqual({
      id: 1,
      address: '127.0.0.1:2181',
      role: 'follower',
      phase: 'broadcast',
      epoch: 2,
      lastZxid: '2:5',
      sessions: 3,
      requestsPerSecond: 500,
    })
  })

  it('the request rate is unknown after a missed sample, and 0 after a restart', () => {
    expect(nextSample(FIRST, right(MNTR), true, 2000).status.requestsPerSecond).toBeUndefined()
    expect(nextSample({ ...FIRST, packetsReceived: 9999 }, right(MNTR), true, 2000).status.requestsPerSecond).toBe(0)
  })

  it('is "starting", "looking" or "down" when mntr returns no metrics', () => {
    const refused = left('ECONNREFUSED')
    expect(nextSample(FIRST, refused, true, 1).status.role).toBe('starting')
    expect(nextSample(FIRST, right(ZOOKEEPER_NOT_SERVING), true, 1).status.role).toBe('looking')
    const served = nextSample(FIRST, right(MNTR), true, 1)
    expect(nextSample(served, refused, true, 2).status.role).toBe('looking')
    const down = nextSample(served, refused, false, 2)
    expect(down.status.role).toBe('down')
    expect(nextSample(down, refused, true, 3).status.role).toBe('starting')
  })
})

const STATUS: Status = nextSample({ ...FIRST, packetsReceived: 500 }, right(MNTR), true, 2000).status

describe('the status display', () => {
  const [HEADER = ''] = renderTable([])
  const renderRow = (status: Status): string => renderTable([status])[1] ?? ''

  it('prints one aligned column per field', () => {
    expect(HEADER.trim().split(/ {2,}/)).toHaveLength(8)
    expect(HEADER).toHaveLength(renderRow(STATUS).length)
    expect(renderRow(STATUS)).toBe(
      '     1  127.0.0.1:2181   follower    broadcast       2             2:5         3         500',
    )
    expect(renderRow(FIRST.status)).toBe(
      '     1  127.0.0.1:2181   starting    -               -               -         -           -',
    )
  })

  it('prints a line when the role, phase or epoch changes, but not when a counter changes', () => {
    expect(renderChange(STATUS)).toMatch(/\b1\b.*127\.0\.0\.1:2181.*follower.*broadcast.*\b2\b/)
    expect(isChange(undefined, STATUS)).toBe(true)
    expect(isChange(STATUS, { ...STATUS, sessions: 9, lastZxid: '2:6', requestsPerSecond: 1 })).toBe(false)
    expect(isChange(STATUS, { ...STATUS, epoch: 3 })).toBe(true)
  })

  const message = 'server 1 exited'
  const written = (kind: 'terminal' | 'lines' | 'json', columns?: number): readonly string[] => {
    const texts: string[] = []
    const output = { write: (text: string) => texts.push(text) }
    const screen = makeScreen(columns === undefined ? output : { ...output, columns }, kind)
    screen.show([STATUS])
    screen.show([STATUS])
    screen.report('ended', message, { server: 1 })
    screen.show([])
    return texts
  }

  it('prints one line per change if the output is not a terminal', () => {
    expect(written('lines')).toEqual([`${renderChange(STATUS)}\n`, `${message}\n`])
  })

  it('prints one object per line in JSON mode', () => {
    expect(written('json').map((text) => JSON.parse(text) as unknown)).toEqual([
      { event: 'status', ...STATUS },
      { event: 'ended', text: message, server: 1 },
    ])
  })

  it('on a terminal, redraws the table below the messages and truncates it to the terminal width', () => {
    const texts = written('terminal', 20)
    expect(texts[0]).toBe(`\r\u001b[0J\n${HEADER.slice(0, 19)}\n${renderRow(STATUS).slice(0, 19)}\n`)
    expect(texts[1]).toBe(`\u001b[3A${texts[0] ?? ''}`)
    expect(texts[2]).toContain(`\u001b[3A\r\u001b[0J${message}\n\n${HEADER.slice(0, 19)}`)
    expect(texts[3]).toBe('\u001b[3A\r\u001b[0J')
  })
})

it('replaces a world-readable file with one that only its owner can read', () => {
  const directory = temporaryDirectory()
  const file = path.join(directory, 'secret')
  for (const name of [file, `${file}.new`]) writeFileSync(name, 'before', { mode: 0o644 })
  replaceFile(file, 'secret')
  expect([readFileSync(file, 'utf8'), statSync(file).mode & 0o777]).toEqual(['secret', 0o600])
})
