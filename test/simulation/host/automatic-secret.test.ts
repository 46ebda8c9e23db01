/** Takes whole servers without `sessionSecrets` through their life (SESS-10). test/interop/rolling adds other releases. */
import { expect, it } from 'vitest'
import { REPORT_WORD } from '../../../src/admin/report.js'
import { passwordOf } from '../../../src/service/session.js'
import { decodeSuperblock } from '../../../src/storage/superblock/superblock.js'
import { type Credentials, type Scenario, simulate } from './scenario.js'

const ALL = [1, 2, 3]
const NEW = 'b'.repeat(32)

/** The sessions of these tests have no client that keeps them alive. */
const settings = 'sessionSecrets= maxSessionTimeout=600000 4lw.commands.whitelist=*'

const open = async (zab: Scenario, id: number): Promise<Credentials> =>
  (await zab.handshake(id)) ?? expect.fail(`server ${id} opens no session`)

const openOn = (zab: Scenario, ids: readonly number[]): Promise<Credentials[]> =>
  Promise.all(ids.map((id) => open(zab, id)))

/** Returns the servers that let a client with these credentials resume the session. */
const serversAccepting = async (zab: Scenario, credentials: Credentials, ids: readonly number[]): Promise<number[]> => {
  const accepting = []
  for (const id of ids) if ((await zab.handshake(id, credentials)) !== undefined) accepting.push(id)
  return accepting
}

const asStranger = ({ sessionId }: Credentials): Credentials => ({ sessionId, password: passwordOf(sessionId) })

const expectProtected = async (zab: Scenario, sessions: readonly Credentials[], ids = ALL): Promise<void> => {
  for (const session of sessions) {
    expect(await serversAccepting(zab, asStranger(session), ids)).toEqual([])
    expect(await serversAccepting(zab, session, ids)).toEqual(ids)
  }
}

const secretOf = (zab: Scenario, id: number): string =>
  decodeSuperblock(zab.dataOf(id).get('superblock') ?? Buffer.alloc(0))?.sessionSecret?.value.reveal() ??
  expect.fail(`server ${id} has stored no secret`)

/** Restarts one server at a time. After each restart, every client reconnects, and keeps the password that it gets. */
const rollTo = async (
  zab: Scenario,
  secrets: string,
  first: readonly Credentials[],
  afterRestart?: (id: number) => Promise<void>,
): Promise<readonly Credentials[]> => {
  let sessions = first
  for (const id of ALL) {
    await zab.stop(id)
    zab.configure(id, ALL, `sessionSecrets=${secrets}`)
    await zab.serve(...ALL)
    const resumed = sessions.map(async (session) => (await zab.handshake(id, session)) ?? expect.fail('session lost'))
    sessions = await Promise.all(resumed)
    await afterRestart?.(id)
  }
  return sessions
}

it('protects the first session of every voter and observer', () =>
  simulate({ settings, observers: 1 }, async (zab) => {
    await zab.serve(1, 2, 3, 4)
    await expectProtected(zab, await openOn(zab, [1, 2, 3, 4]), [1, 2, 3, 4])
  }))

it('protects the sessions of a standalone server, also after a crash', () =>
  simulate({ settings, voters: 1 }, async (zab) => {
    zab.configure(1, [])
    await zab.serve(1)
    const session = await open(zab, 1)
    zab.kill(1)
    await zab.serve(1)
    await expectProtected(zab, [session, await open(zab, 1)], [1])
  }))

it('keeps the secret while each disk is wiped in turn, and uses it while a voter stays down', () =>
  simulate({ settings }, async (zab) => {
    await zab.serve(...ALL)
    const sessions = await openOn(zab, ALL)
    for (const id of ALL) {
      zab.kill(id)
      await zab.wipe(id)
      await zab.serve(...ALL)
      sessions.push(await open(zab, id))
    }
    zab.kill(...ALL)
    await zab.serve(1, 2)
    await expectProtected(zab, [...sessions, ...(await openOn(zab, [1, 2]))], [1, 2])
  }))

it('waits for a voter that it has never seen, and keeps the earlier sessions valid afterwards', () =>
  simulate({ settings }, async (zab) => {
    const reports = (ids: readonly number[]) =>
      Promise.all(ids.map(async (id): Promise<unknown> => JSON.parse(await zab.send(id, REPORT_WORD))))
    zab.initialize(1, 2)
    await zab.serve(1, 2)
    const early = await open(zab, 1)
    expect(early.password).toEqual(passwordOf(early.sessionId))
    expect(await reports([1, 2])).toMatchObject([1, 2].map(() => ({ protectsNewSessions: false })))
    await zab.serve(3)
    expect(await reports(ALL)).toMatchObject(ALL.map(() => ({ protectsNewSessions: true })))
    await expectProtected(zab, await openOn(zab, ALL))
    expect(await serversAccepting(zab, early, ALL)).toEqual(ALL)
  }))

it('moves to a secret in zoo.cfg without exposing a session, and then refuses the passwords of its own', () =>
  simulate({ settings }, async (zab) => {
    await zab.serve(...ALL)
    const first = await openOn(zab, ALL)
    let sessions: readonly Credentials[] = first
    for (const secrets of [`automatic,${NEW}`, `${NEW},automatic`, NEW]) {
      const checkNew = async (id: number) => expectProtected(zab, [await open(zab, id)])
      sessions = [...(await rollTo(zab, secrets, sessions, checkNew)), await open(zab, 1)]
      await expectProtected(zab, sessions)
    }
    for (const session of first) expect(await serversAccepting(zab, session, ALL)).toEqual([])
  }))

it('gives every session the password of Apache ZooKeeper with the entry public, and can undo that', () =>
  simulate({ settings }, async (zab) => {
    await zab.serve(...ALL)
    const exposed = await rollTo(zab, 'public', await openOn(zab, ALL))
    const sessions = [...exposed, await open(zab, 2)]
    expect(sessions).toMatchObject(sessions.map(asStranger))
    await expectProtected(zab, await rollTo(zab, 'automatic', await rollTo(zab, 'automatic,public', exposed)))
  }))

it('shows the secret only in the superblock, and uses another at once after a restore', () =>
  simulate({ settings: `${settings} snapCount=2` }, async (zab) => {
    await zab.serve(...ALL)
    await zab.write(1, ['a', 'b', 'c', 'd'])
    const secret = secretOf(zab, 1)
    expect(ALL.map((id) => secretOf(zab, id))).toEqual(ALL.map(() => secret))
    const words = await Promise.all([REPORT_WORD, 'conf', 'envi', 'mntr', 'dump'].map((word) => zab.send(1, word)))
    expect(JSON.stringify([words, zab.log])).not.toContain(secret)
    expect([...zab.dataOf(1)].flatMap(([name, bytes]) => (bytes.includes(secret) ? [name] : []))).toEqual([
      'superblock',
    ])
    await zab.restore(ALL)
    await zab.serve(1, 2)
    expect(secretOf(zab, 1)).not.toBe(secret)
    await expectProtected(zab, await openOn(zab, [1, 2]), [1, 2])
  }))
