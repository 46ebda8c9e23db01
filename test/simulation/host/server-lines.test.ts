/**
 * Whole servers keep the server lines of a generated zoo.cfg current, and report outdated ones (RECFG-9).
 *
 * @module-tag gate
 */
import { isRight } from 'fp-ts/lib/Either.js'
import { describe, expect, it } from 'vitest'
import { ADMIN, serverLinesOf, ZOO_CFG } from '../../../simulation/host/ensemble/installation.js'
import { type Report, REPORT_WORD, reportCodec } from '../../../src/admin/report.js'
import { GENERATED_HEADER } from '../../../src/configuration/generated.js'
import { membersIn, removedMembersIn } from '../../../src/configuration/server-lines.js'
import { UNTRUSTED } from '../../../src/core/zxid.js'
import { alarmsIn, type Scenario, simulate } from './scenario.js'

const ALL = [1, 2, 3]
/** Longer than the interval at which a server reads its file. */
const CHECK_MS = 6000

const textOf = (zab: Scenario, id: number): string => Buffer.from(zab.server(id).machine.disk.read(ZOO_CFG)).toString()

const put = (zab: Scenario, id: number, text: string): void =>
  zab.server(id).machine.disk.put(ZOO_CFG, Buffer.from(text))

/** Returns the ids of the server lines, and those of the comments about removed servers. */
const idsIn = (zab: Scenario, id: number) => ({
  listed: membersIn(textOf(zab, id))?.members.map((member) => member.id),
  removed: removedMembersIn(textOf(zab, id)).map((member) => member.id),
})

const observerLine = (id: number): string => serverLinesOf({ voters: [], observers: [id] }, 'example').join()

const reportOf = async (zab: Scenario, id: number): Promise<Report> => {
  const report = reportCodec.decode(JSON.parse(await zab.send(id, REPORT_WORD)))
  return isRight(report) ? report.right : expect.fail(`server ${id} sends no report`)
}

const hasProblem = async (zab: Scenario, id: number): Promise<boolean> =>
  (await reportOf(zab, id)).linesProblem !== undefined

/** Sends a request to server 1, and expects it to succeed. */
const reconfig = async (zab: Scenario, joining: string | null, leaving: string | null = null): Promise<void> => {
  const client = zab.connect(1)
  void client.request({ op: 'auth', scheme: 'digest', auth: Buffer.from(ADMIN) })
  const reply = await client.request({ op: 'reconfig', joining, leaving, newMembers: null, fromConfig: UNTRUSTED })
  client.close()
  expect(reply?.error).toBe(0)
}

/** Runs a script on three serving voters and the observer 4. Their zoo.cfg begins with `header`. */
const withEnsemble = (header: string, script: (zab: Scenario, readOnly: Set<number>) => Promise<void>) => {
  const readOnly = new Set<number>()
  return simulate({ observers: 1, settings: 'reconfigEnabled=true' }, async (zab) => {
    for (const id of [...ALL, 4]) {
      put(zab, id, header + textOf(zab, id))
      const { machine } = zab.server(id)
      const hostOf = machine.hostOf.bind(machine)
      const resolveWritable = (path: string): Promise<string> =>
        readOnly.has(id) ? Promise.reject(new Error('EROFS')) : Promise.resolve(path)
      machine.hostOf = (...args) => {
        const host = hostOf(...args)
        return { ...host, files: { ...host.files, resolveWritable } }
      }
    }
    await zab.serve(...ALL, 4)
    await zab.loop.sleep(1000)
    await script(zab, readOnly)
  })
}

describe('a zoo.cfg from zab init', () => {
  it('is repaired if its server was killed between a snapshot and the rewrite', () =>
    withEnsemble(GENERATED_HEADER, async (zab) => {
      await zab.stop(2)
      await zab.wipe(2)
      await reconfig(zab, observerLine(5), '4')
      const { onOperation } = zab.server(2).machine
      const kill = (): void => {
        if (zab.find(2, 'election.follows').length > 0) zab.kill(2)
      }
      zab.start(2)
      onOperation.add(kill)
      await zab.exitCodeOf(2)
      onOperation.delete(kill)
      expect(idsIn(zab, 2)).toEqual({ listed: [...ALL, 4], removed: [] })
      await zab.serve(2)
      await zab.loop.sleep(1000)
      expect(idsIn(zab, 2)).toEqual({ listed: [...ALL, 5], removed: [4] })
    }))

  it.each([
    ['is stopped', [4]],
    ['runs', [4, 5]],
  ])('is repaired after a reinstall from an outdated folder while its server %s', (state, removed) =>
    withEnsemble(GENERATED_HEADER, async (zab) => {
      const original = textOf(zab, 2)
      await reconfig(zab, observerLine(5), '4')
      await reconfig(zab, observerLine(6), '5')
      await zab.loop.sleep(1000)
      if (state === 'is stopped') await zab.stop(2)
      put(zab, 2, original)
      await zab.serve(2)
      await zab.loop.sleep(CHECK_MS)
      expect(idsIn(zab, 2)).toEqual({ listed: [...ALL, 6], removed })
      expect(await hasProblem(zab, 2)).toBe(false)
      expect(zab.find(2, 'configuration.outdated').join()).not.toContain('reconfig ')
    }),
  )

  it('is written as soon as that is possible, after one warning per change', () =>
    withEnsemble(GENERATED_HEADER, async (zab, readOnly) => {
      readOnly.add(2)
      await reconfig(zab, observerLine(5), '4')
      await zab.loop.sleep(100)
      expect(await hasProblem(zab, 2)).toBe(true)
      await reconfig(zab, null, '5')
      await zab.loop.sleep(10 * CHECK_MS)
      expect(zab.find(2, 'configuration.unwritten')).toHaveLength(2)
      readOnly.clear()
      await zab.loop.sleep(CHECK_MS)
      expect(idsIn(zab, 2)).toEqual({ listed: ALL, removed: [4, 5] })
      expect(await hasProblem(zab, 2)).toBe(false)
    }))

  it('is reported while it is read-only, although no change is due', () =>
    withEnsemble(GENERATED_HEADER, async (zab, readOnly) => {
      readOnly.add(2)
      await zab.loop.sleep(CHECK_MS)
      expect([await hasProblem(zab, 1), await hasProblem(zab, 2)]).toEqual([false, true])
      readOnly.clear()
      await zab.loop.sleep(CHECK_MS)
      expect(await hasProblem(zab, 2)).toBe(false)
    }))

  it('is reported as being written, and with no problem, between a commit and the write', () =>
    withEnsemble(GENERATED_HEADER, async (zab) => {
      zab.server(2).machine.diskSlowdown = 20
      await reconfig(zab, null, '4')
      await zab.logs(2, 'configuration.committed', /servers 1, 2, 3 \[/)
      const report = await reportOf(zab, 2)
      expect([report.isWritingLines, report.linesProblem]).toEqual([true, undefined])
      await zab.logs(2, 'configuration.written', /servers 1, 2, 3 to/)
      expect((await reportOf(zab, 2)).isWritingLines).toBe(false)
    }))

  it('causes no alarm on a removed server whose folder is deleted', () =>
    withEnsemble(GENERATED_HEADER, async (zab) => {
      await zab.server(4).machine.disk.remove(ZOO_CFG)
      await reconfig(zab, null, '4')
      await zab.loop.sleep(3 * CHECK_MS)
      expect(alarmsIn(zab.linesOf(4)).filter(({ event }) => event?.startsWith('configuration.'))).toEqual([])
      expect(await hasProblem(zab, 4)).toBe(false)
    }))
})

describe('a hand-written zoo.cfg', () => {
  it('keeps an edit, which is reported until the operator undoes it', () =>
    withEnsemble('', async (zab) => {
      const original = textOf(zab, 2)
      put(zab, 2, original.replace(/^server\.3=.*\n/m, ''))
      await zab.loop.sleep(CHECK_MS)
      expect([idsIn(zab, 2).listed, await hasProblem(zab, 2)]).toEqual([[1, 2, 4], true])
      put(zab, 2, original)
      await zab.loop.sleep(CHECK_MS)
      expect(await hasProblem(zab, 2)).toBe(false)
    }))

  it('may be read-only, until it misses a change', () =>
    withEnsemble('', async (zab, readOnly) => {
      readOnly.add(2)
      await zab.loop.sleep(CHECK_MS)
      expect(await hasProblem(zab, 2)).toBe(false)
      await reconfig(zab, null, '4')
      await zab.loop.sleep(100)
      expect(await hasProblem(zab, 2)).toBe(true)
      put(zab, 2, textOf(zab, 2).replace('server.4=', '# removed: server.4='))
      await zab.loop.sleep(CHECK_MS)
      expect(await hasProblem(zab, 2)).toBe(false)
    }))

  it('may list the next server before its request, as the chart does', () =>
    withEnsemble('', async (zab) => {
      await zab.stop(2)
      put(zab, 2, `${textOf(zab, 2)}${serverLinesOf({ voters: [5], observers: [] }, 'example').join()}\n`)
      await zab.serve(2)
      await zab.loop.sleep(CHECK_MS)
      expect([idsIn(zab, 2).listed, await hasProblem(zab, 2)]).toEqual([[...ALL, 4, 5], false])
    }))
})
