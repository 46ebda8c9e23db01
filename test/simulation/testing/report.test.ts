// Tests the report with which every failed run ends.
import { describe, expect, it } from 'vitest'
import type { Client, Ensemble } from '../../../simulation/testing/index.js'
import { createEnsemble } from '../../../simulation/testing/index.js'
import { operation } from '../../../src/client/api/index.js'
import { sized } from '../../support/campaign.js'

const ignore = (): undefined => undefined

/** Runs a program that must fail, and returns the error's message. */
const failureOf = async (program: (ensemble: Ensemble, client: Client) => Promise<unknown>): Promise<string> => {
  const ensemble = createEnsemble()
  const run = ensemble.run(() => program(ensemble, ensemble.client()).then(() => Promise.reject(new Error())), 60_000)
  return run.catch((error: unknown) => (error instanceof Error ? error.message : ''))
}

/** Returns the indented lines below the heading that starts with `word`. */
const section = (report: string, word: string): readonly string[] => {
  const [first = ''] = report.slice(report.indexOf(`\n${word} `) + 1).split(/\n(?! )/)
  return first.split('\n').slice(1)
}

const linesWith = (report: string, text: string): readonly string[] =>
  section(report, 'Requests').filter((line) => line.includes(text))

it('explains a deadlock by the lost create, the watch on its node and the tree', async () => {
  const report = await failureOf(async (ensemble, client) => {
    await ensemble.inject({ kind: 'loseResponse' })
    const create = () => client.create('/n-', 'me', { ephemeral: true, sequential: true })
    await create().catch(create)
    await new Promise((wake) => void client.exists('/n-0000000000', wake))
  })
  expect(linesWith(report, 'NO RESPONSE')).toEqual([expect.stringMatching(/client 0 .*TOOK EFFECT: \/n-0000000000$/)])
  expect(section(report, 'Still')).toEqual([expect.stringMatching(/client 0 .*\/n-0000000000 .*client 0/)])
  expect(section(report, 'Final')).toEqual(
    [0, 1].map((n): unknown => expect.stringContaining(`/n-000000000${n} ("me"`)),
  )
  expect(report).not.toContain('ensemble.listen')
})

describe('the diagnosis', () => {
  const create = (client: Client) => client.create('/n-', '', { ephemeral: true, sequential: true })
  const diagnosisOf = async (program: Parameters<typeof failureOf>[0]): Promise<readonly string[]> => {
    const [, ...lines] = (await failureOf(program))
      .trim()
      .split(/\n(?! )/, 1)
      .join()
      .split('\n')
    return lines
  }

  it('opens the report with the duplicate node, and then the client that waits for it', async () => {
    const lines = await diagnosisOf(async (ensemble, client) => {
      await ensemble.inject({ kind: 'loseResponse' })
      await create(client).catch(() => create(client))
      await ensemble.client().exists('/n-0000000000', ignore)
    })
    expect(lines).toEqual([
      expect.stringMatching(/client 0 owns .* \/n-0000000000$/),
      expect.stringMatching(/client 1 .* \/n-0000000000, .*client 0/),
    ])
  })

  it.each([
    ['/other-', [expect.stringMatching(/client 0 owns .* \/n-0000000001$/)]],
    ['/elsewhere/n-', []],
  ])('counts a later node %s as a duplicate only if it has the same parent', async (path, expected) => {
    const lines = await diagnosisOf(async (ensemble, client) => {
      await client.create('/elsewhere')
      await ensemble.inject({ kind: 'loseResponse' })
      await create(client).catch(() => client.create(path, '', { ephemeral: true, sequential: true }))
    })
    expect(lines).toEqual(expected)
  })

  it('keeps a late duplicate after its session has closed, and names the finding and the option', async () => {
    const lines = await diagnosisOf(async (ensemble, client) => {
      await ensemble.inject({ kind: 'delayRequest' })
      await create(client).catch(() => create(client))
      await client.close()
    })
    expect(lines.join()).toMatch(/client 0 created .*\/n-0000000000.*docs\/findings.*--without delayRequest/)
  })

  it('names a retry that fails because the first attempt took effect', async () => {
    const lines = await diagnosisOf(async (ensemble, client) => {
      await ensemble.inject({ kind: 'loseResponse' })
      await client.create('/a').catch(() => client.create('/a').catch(ignore))
    })
    expect(lines).toEqual([expect.stringMatching(/client 0 .*create \/a.*NODEEXISTS/)])
  })

  it('names a setData that the client followed with another, although it had taken effect', async () => {
    const lines = await diagnosisOf(async (ensemble, client) => {
      await client.create('/counter', '0')
      await ensemble.inject({ kind: 'loseResponse' })
      await client.set('/counter', '1').catch(() => client.set('/counter', '2'))
    })
    expect(lines).toEqual([expect.stringMatching(/client 0 .*setData \/counter "1"/)])
  })

  it.each([
    ['isolateFollower', /client 1 .*\/n-0000000000 .*server \d/],
    ['expireSession', /client 1 .*\/n-0000000000 (?!.*server)/],
  ] as const)('names the node that %s takes away, and any server that hides the expiry', async (kind, line) => {
    const lines = await diagnosisOf(async (ensemble, client) => {
      await client.sync()
      await create(ensemble.client({ server: ensemble.servers.findLast((id) => id !== ensemble.leader()) }))
      await ensemble.inject({ kind })
      await ensemble.sleep(10_000)
    })
    expect(lines).toEqual([expect.stringMatching(line)])
  })

  it('is empty if the client retries a lost request, or deletes the node of a lost response', async () => {
    const lines = await diagnosisOf(async (ensemble, client) => {
      await ensemble.inject({ kind: 'loseResponse' })
      await create(client).catch(() => client.delete('/n-0000000000'))
      await ensemble.inject({ kind: 'loseRequest' })
      await create(client).catch(() => create(client))
      await client.close()
    })
    expect(lines).toEqual([])
  })
})

it('keeps the lost write of a program that then polls for a long time', { tags: 'gate' }, async () => {
  const report = await failureOf(async (ensemble, client) => {
    const poll = (count: number) => Promise.all(Array.from({ length: count }, () => client.exists('/')))
    await poll(2000)
    await ensemble.inject({ kind: 'loseResponse' })
    await client.create('/orphan').catch(ignore)
    for (let round = 0; round < 20; round += 1) await poll(1000)
  })
  expect(section(report, 'Writes')).toEqual([expect.stringContaining('/orphan')])
})

it('names a write that has taken effect while its response is delayed, and a restored watch', async () => {
  const report = await failureOf(async (ensemble, client) => {
    await Promise.all(['/a', '/b'].map((path) => client.exists(path, ignore)))
    await ensemble.inject([{ kind: 'dropClient' }, { kind: 'delayWatchEvent' }])
    await ensemble.sleep(500)
    await Promise.race([client.create('/a'), ensemble.sleep(100)])
  })
  expect(section(report, 'Writes')).toEqual([expect.stringContaining('/a')])
  expect(section(report, 'Still')).toContainEqual(expect.stringContaining('/b'))
})

it('names the watch of a client whose session has expired', async () => {
  const report = await failureOf(async (ensemble, client) => {
    await client.exists('/never', ignore)
    await ensemble.inject({ kind: 'expireSession' })
  })
  expect(section(report, 'Still')).toEqual([expect.stringMatching(/expired.*\/never/)])
})

it('lists only the lost writes that succeeded as having taken effect', async () => {
  const report = await failureOf(async (ensemble, client) => {
    await client.create('/exists')
    const faults = { '/exists': 'loseResponse', '/lost': 'loseRequest', '/late': 'delayRequest' } as const
    for (const [path, kind] of Object.entries(faults)) {
      await ensemble.inject({ kind })
      await client.create(path).catch(ignore)
    }
    await client.sync()
    await Promise.all([client.create('/unsent').catch(ignore), ensemble.inject({ kind: 'dropClient' })])
    // The broken connection can be reported while its last request is still in flight.
    await ensemble.sleep(10)
  })
  const lost = ['/exists .*NODEEXISTS', '/lost', '/late .*TOOK EFFECT', '/unsent']
  expect(linesWith(report, 'NO RESPONSE')).toEqual(lost.map((pattern): unknown => expect.stringMatching(pattern)))
  expect(section(report, 'Writes')).toEqual([expect.stringContaining('/late')])
})

it('keeps an early lost write and its retry when it shortens a long timeline', async () => {
  const report = await failureOf(async (ensemble, client) => {
    await ensemble.inject({ kind: 'loseResponse', path: '/7' })
    for (let count = 0; count < 200; count += 1) await client.create(`/${count}`).catch(() => client.exists('/7'))
  })
  expect(linesWith(report, '/7 ')).toHaveLength(2)
  expect(linesWith(report, '/199 ')).toHaveLength(1)
  expect(report.split('\n').length).toBeLessThan(70)
})

describe('a long timeline', () => {
  /** Returns a distinct name without digits. */
  const nameOf = (index: number): string => `${index}`.replaceAll(/\d/g, (digit) => 'abcdefghij'.charAt(Number(digit)))
  const times = (count: number, send: (name: string) => Promise<unknown>) =>
    Promise.allSettled(Array.from({ length: count }, (_, index) => send(nameOf(index))))

  it.each<readonly [string, (client: Client) => Promise<unknown>, string]>([
    ['a refused write', (client) => client.create('/users'), 'create /users → NODEEXISTS'],
    ['a failed multi', (client) => client.multi([operation.check('/users', 7)]), 'BADVERSION'],
    ['a write to another folder', (client) => client.create('/other'), '/other'],
    ['another kind of node', (client) => client.create('/users/me', '', { ephemeral: true }), '/users/me'],
    ['a read with another result', (client) => client.exists('/users/absent'), '/users/absent'],
  ])('keeps %s among hundreds of similar steps', async (_name, send, text) => {
    const report = await failureOf(async (_ensemble, client) => {
      const work = async (round: string): Promise<void> => {
        await times(50, (name) => client.create(`/users/${round}${name}`))
        await times(50, (name) => client.exists(`/users/${round}${name}`))
        await times(5, () => client.multi([operation.check('/users', 0)]))
      }
      await client.create('/users')
      await work('x')
      await send(client).catch(ignore)
      await work('y')
    })
    expect(linesWith(report, text)).toHaveLength(1)
    expect(section(report, 'Requests').length).toBeLessThan(30)
  })

  it('keeps the steps at a path that the error names', async () => {
    const report = await failureOf(async (_ensemble, client) => {
      await times(100, (name) => client.create(`/${name}`))
      throw new Error('a second owner has taken /fa.')
    })
    expect(linesWith(report, 'create /fa ')).toHaveLength(1)
  })

  // The full run exceeds the number of steps that the sandbox keeps.
  it('is complete in steps()', async () => {
    const [ensemble, batches, size] = [createEnsemble({ servers: 1 }), sized(1, 210), 100]
    const client = ensemble.client()
    await ensemble.run(async () => {
      for (let count = 0; count < batches; count += 1) await times(size, (name) => client.exists(`/${name}`))
    })
    expect(ensemble.steps().filter((line) => line.includes('NONODE'))).toHaveLength(batches * size)
  })
})

it('lists only the faults that took effect', async () => {
  const ensemble = createEnsemble({ servers: 1 })
  const client = ensemble.client()
  const atMs = await ensemble.run(async () => {
    await client.create('/a')
    // No watch fires, the ensemble has no follower, the server runs, and the second drop finds no connection.
    await ensemble.inject([{ kind: 'delayWatchEvent' }, { kind: 'isolateFollower' }, { kind: 'restart', server: 1 }])
    await ensemble.inject([{ kind: 'dropClient' }, { kind: 'dropClient' }, { kind: 'loseRequest', after: 300 }])
    return ensemble.nowMs()
  })
  expect(ensemble.faults()).toEqual([{ fault: { kind: 'dropClient' }, atMs }])
  expect(ensemble.summary()).toMatch(/^[^:\n]*: dropClient\n[^:\n]*: delayWatchEvent, loseRequest$/m)
})

it('names a pending request and a fault that never started, but no password', async () => {
  const report = await failureOf(async (ensemble, client) => {
    await client.addAuth('digest', 'user:secret')
    await ensemble.inject([{ kind: 'delayWatchEvent' }, { kind: 'cutClient', client: 0 }])
    await Promise.race([client.create('/pending'), ensemble.sleep(100)])
  })
  expect(section(report, 'Still')).toEqual([expect.stringContaining('/pending')])
  expect(report).toContain('delayWatchEvent')
  expect(report).not.toContain('secret')
})

it('is added once to the message and the stack of the error that the program throws', async () => {
  const error = new RangeError('injected')
  for (const path of ['/first', '/second']) {
    const ensemble = createEnsemble()
    const run = ensemble.run(() =>
      ensemble
        .client()
        .create(path)
        .then(() => Promise.reject(error)),
    )
    await expect(run).rejects.toBe(error)
  }
  for (const text of [error.message, error.stack])
    expect([text?.includes('injected'), text?.includes('/first'), text?.includes('/second')]).toEqual([
      true,
      false,
      true,
    ])
})

it("makes a library's own kind of error look native to a test runner", async () => {
  const error: unknown = Object.create(Error.prototype)
  const run = createEnsemble().run(() => {
    throw error
  })
  await expect(run).rejects.toBe(error)
  expect(Object.prototype.toString.call(error)).toBe('[object Error]')
})

it.each([Object.freeze(new Error()), new DOMException(), 7])('wraps %s, which cannot carry it', async (cause) => {
  const ensemble = createEnsemble()
  const run = ensemble.run(async () => {
    await ensemble.client().create('/a')
    const thrown: unknown = cause
    throw thrown
  })
  await expect(run).rejects.toMatchObject({ cause, message: expect.stringContaining('/a') })
})
