/** Tests how `zab start` starts, monitors and stops fake servers. */
import { once } from 'node:events'
import { mkdirSync, readdirSync, readFileSync } from 'node:fs'
import { createServer } from 'node:net'
import path from 'node:path'
import { fileURLToPath } from 'node:url'
import { afterEach, beforeEach, describe, expect, it, onTestFinished } from 'vitest'
import { fourLetter } from '../../../../src/client/shell/four-letter.js'
import { plaintext } from '../../../../src/transport/node/network.js'
import { runEnsemble } from '../../../../tools/cli/start/run-ensemble.js'
import type { Screen } from '../../../../tools/cli/start/screen.js'
import { temporaryDirectory } from '../../../support/ensemble.js'
import { freeRange } from '../../../support/ports.js'
import { numbersIn, optionsIn } from '../../../support/messages.js'

const FAKE = fileURLToPath(new URL('fake-server.mjs', import.meta.url))

const FAKE_SERVER_ERROR = 'the disk is full'

interface ScreenEvent {
  readonly event: string
  readonly text: string
  readonly facts: Readonly<Record<string, unknown>>
}

/** Creates a screen that records events and lets a test wait for them. */
const makeRecorder = () => {
  const events: ScreenEvent[] = []
  const waiting: { readonly isMatch: (one: ScreenEvent) => boolean; readonly resolve: (one: ScreenEvent) => void }[] =
    []
  const screen: Screen = {
    report: (event, text, facts = {}) => {
      const one = { event, text, facts }
      events.push(one)
      for (const { isMatch, resolve } of waiting) if (isMatch(one)) resolve(one)
    },
    // Emit `up` once all servers respond, so that tests can connect to any of them.
    show: (statuses) => {
      if (statuses.every(({ role }) => role === 'leader' || role === 'follower')) screen.report('up', '')
    },
  }
  /** Waits for the named event, optionally from a specific server. */
  const event = (name: string, server?: number): Promise<ScreenEvent> =>
    new Promise((resolve) => {
      const isMatch = (one: ScreenEvent): boolean =>
        one.event === name && (server === undefined || one.facts['server'] === server)
      const before = events.find(isMatch)
      if (before === undefined) waiting.push({ isMatch, resolve })
      else resolve(before)
    })
  return { events, screen, event }
}

let dataDir: string
let firstPort: number
let stop: AbortController

beforeEach(async () => {
  firstPort = await freeRange()
  dataDir = temporaryDirectory()
  stop = new AbortController()
})

afterEach(() => {
  stop.abort()
  delete process.env['FAKE_FAIL']
})

const start = (change: { readonly voters?: number; readonly restart?: boolean; readonly dataDir?: string } = {}) => {
  const recorder = makeRecorder()
  const ended = runEnsemble({
    voters: change.voters,
    observers: 0,
    firstPort,
    dataDir: change.dataDir ?? dataDir,
    restart: change.restart ?? false,
    pollMs: 20,
    screen: recorder.screen,
    stop: stop.signal,
    server: [FAKE],
  })
  return { ...recorder, ended }
}

/** Returns the address of the first server in an event's connect string. */
const addressIn = ({ facts }: ScreenEvent) => {
  const [host = '', port] = String(facts['connectString']).split(',')[0]?.split(':') ?? []
  return { host, port: Number(port) }
}

describe('zab start', () => {
  it('starts three servers, prints their connect string and stops them', async () => {
    const { ended, event, events } = start()
    const serving = await event('serving')
    expect(serving.facts).toEqual({
      leader: 1,
      connectString: expect.stringMatching(/^127\.0\.0\.1:\d+,127\.0\.0\.1:\d+,127\.0\.0\.1:\d+$/),
      try: expect.stringMatching(/^npm /),
    })
    for (const fact of ['connectString', 'try']) expect(serving.text).toContain(serving.facts[fact])
    expect(readFileSync(path.join(dataDir, 'server.2/myid'), 'utf8')).toBe('2\n')
    expect(readdirSync(path.join(dataDir, 'server.2'))).not.toContain('initialize')
    stop.abort()
    expect(await ended).toBe(0)
    expect(events.map((one) => one.event).filter((name) => name !== 'up')).toEqual([
      'starting',
      'serving',
      'stopping',
      'stopped',
    ])
    expect((await fourLetter(addressIn(serving), 'mntr', 1000, plaintext.dial))._tag).toBe('Left')
  })

  it('reports a crashed server with a restart command, and keeps running', async () => {
    const { ended, event } = start()
    await fourLetter(addressIn(await event('serving')), 'die!', 1000, plaintext.dial)
    const { text, facts } = await event('ended')
    const logged = `fake server 1 on port ${addressIn(await event('serving')).port}`
    expect(facts).toMatchObject({ server: 1, how: expect.stringMatching(/\b7\b/), log: [logged] })
    for (const value of [facts['how'], 'server.log', logged, 'npm run -s zab -- server']) expect(text).toContain(value)
    stop.abort()
    expect(await ended).toBe(0)
  })

  it('warns when the quorum is lost, and fails when all servers have exited', async () => {
    const { ended, event } = start()
    const { facts } = await event('serving')
    await event('up')
    for (const [index, address] of String(facts['connectString']).split(',').entries()) {
      const [host = '', port] = address.split(':')
      await fourLetter({ host, port: Number(port) }, 'die!', 1000, plaintext.dial)
      await event('ended', index + 1)
    }
    expect(numbersIn((await event('no-quorum')).text)).toEqual([1, 3])
    await event('failed')
    expect(await ended).toBe(1)
  })

  it('restarts a crashed server with --restart', async () => {
    const { ended, event } = start({ voters: 1, restart: true })
    const address = addressIn(await event('serving'))
    await fourLetter(address, 'die!', 1000, plaintext.dial)
    const { text, facts } = await event('ended')
    expect(facts).toMatchObject({ isRestarted: true })
    expect(text).not.toContain(facts['again'])
    stop.abort()
    expect(await ended).toBe(0)
  })

  it('fails with the reason when servers cannot start', async () => {
    process.env['FAKE_FAIL'] = '1'
    const { ended, event } = start({ voters: 1 })
    expect((await event('ended')).text).toContain(FAKE_SERVER_ERROR)
    expect(await ended).toBe(1)
  })

  it('refuses to start if a requested client port is in use', async () => {
    const blocker = createServer().listen(firstPort + 1, '127.0.0.1')
    onTestFinished(() => void blocker.close())
    await once(blocker, 'listening')
    const { ended, event } = start()
    expect(await ended).toBe(2)
    const { text } = await event('refused')
    expect([numbersIn(text), optionsIn(text)]).toEqual([[firstPort + 1], ['--port']])
  })

  it('refuses a data directory while another process holds its lock', async () => {
    const first = start({ voters: 1 })
    await first.event('serving')
    const second = start({ voters: 1 })
    expect(await second.ended).toBe(2)
    const { text } = await second.event('refused')
    expect(text).toContain(dataDir)
    expect(optionsIn(text)).toEqual(['--data'])
    stop.abort()
    expect(await first.ended).toBe(0)

    stop = new AbortController()
    expect(readdirSync(dataDir).filter((name) => name.startsWith('start.lock'))).toEqual(['start.lock.1'])
    const third = start({ voters: 1 })
    await third.event('serving')
    stop.abort()
    expect(await third.ended).toBe(0)
  })

  it('does not create "initialize" files if any server already has data', async () => {
    mkdirSync(path.join(dataDir, 'server.1/version-2'), { recursive: true })
    const { ended, event } = start({ voters: 3 })
    await event('serving')
    stop.abort()
    expect(await ended).toBe(0)
    const marked = [1, 2, 3].filter((id) => readdirSync(path.join(dataDir, `server.${id}`)).includes('initialize'))
    expect(marked).toEqual([])
  })

  it('refuses to change the number of voters when data exists', async () => {
    const first = start({ voters: 3 })
    await first.event('serving')
    stop.abort()
    await first.ended
    mkdirSync(path.join(dataDir, 'server.1/version-2'))
    const second = start({ voters: 5 })
    expect(await second.ended).toBe(2)
    expect((await second.event('refused')).text).toContain('--servers 3')
  })
})
