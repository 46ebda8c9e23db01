/** Runs `zab member` against scripted reports. test/simulation/host/member-operator.test.ts has whole servers. */
import { isLeft } from 'fp-ts/lib/Either.js'
import { expect, it } from 'vitest'
import { changeMembers, type Progress } from '../../../src/operator/members/change-members.js'
import type { Change } from '../../../src/operator/members/next-step.js'
import { showRefusal } from '../../../src/operator/members/refusal.js'
import { readReplacements } from '../../../src/operator/members/replacements.js'
import { messageWith, type Value } from '../../support/messages.js'
import { created, OUT, Workstation } from '../folders/workstation.js'
import { networkOf, timed } from '../scripted-ensemble.js'
import { reportsIn, type Situation } from './reports.js'

const add = (host: string, replaces?: number): Change => ({
  kind: 'Add',
  address: { host, port: 2281 },
  role: 'participant',
  replaces,
})

const show = (progress: Progress): string => {
  if (progress.kind === 'Issued') return `Issued ${progress.member.id}`
  if (progress.kind !== 'Request') return progress.kind
  const { joining, leaving } = progress.request
  return joining === undefined ? `-${leaving}` : `+${joining.id} ${joining.role}`
}

/** No response to a request arrives, but each request leads to the next situation while there is one. */
const run = async (workstation: Workstation, change: Change, ...situations: Situation[]) => {
  const seen: string[] = []
  const keys = workstation.live([1]).sessionKeyIds.map((id) => ({ id, logins: '' }))
  const reports = () => reportsIn(situations[0] ?? {}).map((report) => ({ ...report, keys }))
  const host = { ...workstation.host, ...networkOf(reports) }
  const observe = (progress: Progress): void => {
    if (progress.kind !== 'Step') seen.push(show(progress))
    if (progress.kind === 'Request' && situations.length > 1) situations.shift()
  }
  const [result, seconds] = await timed(() => changeMembers(host, { change, out: OUT, credentials: [] }, observe))
  return { result, seconds, seen }
}

it('replaces a live voter after its successor votes, and keeps the folders up to date', async () => {
  const workstation = await created()
  const { result, seen } = await run(
    workstation,
    add('h4', 2),
    {},
    { version: 6, observers: [4] },
    { version: 7, voters: [1, 2, 3, 4] },
    { version: 8, voters: [1, 3, 4] },
  )
  expect(seen.join()).toBe('Inspected,Issued 4,+4 observer,Refreshed,+4 participant,Refreshed,-2,Refreshed')
  expect(result).toMatchObject({ right: { missed: [], directory: { lastId: 4 } } })
  expect(workstation.linesOf(4)).toEqual({ members: '1@h1,3@h3,4@h4', removed: '2@h2' })
  expect(await readReplacements(workstation.host.files, OUT)).toEqual([])
  // The next command adds a server, because there is nothing left to replace.
  const next = await run(workstation, add('h5', 2), { version: 8, voters: [1, 3, 4] })
  expect(next.seen).toContain('+5 observer')
})

it('gives up after ten requests for one folder, and keeps the record of the replacement', async () => {
  const workstation = await created()
  const { result, seen } = await run(workstation, add('h4', 2), {})
  expect(result).toMatchObject({ left: { code: 'request-failed' } })
  expect(seen.filter((each) => each !== 'Inspected')).toEqual(['Issued 4', ...Array<string>(10).fill('+4 observer')])
  expect(await readReplacements(workstation.host.files, OUT)).toEqual([{ old: 2, successor: 4 }])
})

it.each<[string, Change, Situation, seconds: number, readonly Value[]]>([
  ['unknown-server', { kind: 'Remove', id: 4 }, {}, 0, [4, 'member refresh']],
  ['too-few-voters', { kind: 'Remove', id: 3 }, {}, 0, [3, 'h3', 'member add']],
  ['already-member', add('h2', 3), {}, 0, [2, 'h2']],
  ['other-role', add('h4', 3), { voters: [1, 2], observers: [3] }, 0, ['member remove 3']],
  ['voter-down', add('h4'), { down: [2] }, 6, ['--replace 2']],
  ['voter-silent', add('h4'), { silent: [2] }, 6, [2, 'h2']],
  ['no-leader', { kind: 'Refresh' }, { down: [1, 2, 3] }, 6, ['npx zab status']],
])('refuses with %s, and changes no file', async (code, change, situation, waited, values) => {
  const workstation = await created()
  const contents = () => workstation.disk.paths().map((path) => Buffer.from(workstation.disk.read(path)).toString())
  const before = contents()
  const { result, seconds } = await run(workstation, change, situation)
  if (!isLeft(result)) expect.unreachable()
  expect([result.left.code, seconds, showRefusal(result.left, 'npx zab')]).toEqual([
    code,
    waited,
    messageWith(...values),
  ])
  expect(contents()).toEqual(before)
})

it('refuses without a directory', async () => {
  expect((await run(new Workstation(), add('h4'))).result).toMatchObject({ left: { code: 'no-directory' } })
})

it.each<[string, Change, (workstation: Workstation) => unknown, part: string]>([
  ['issue a certificate', add('h4'), (mine) => mine.remove('authority'), 'authority'],
  ['write a folder', { kind: 'Refresh' }, ({ disk }) => disk.refuse('write', 'server.2', 'EIO'), 'server.2'],
  ['record a replacement', add('h4', 2), ({ disk }) => disk.refuse('open', 'replacing', 'EIO'), 'replacing-2-by-4'],
])('sends no request if it cannot %s', async (_, change, inject, part) => {
  const workstation = await created()
  await inject(workstation)
  const { result, seen } = await run(workstation, change, {})
  expect(result).toMatchObject({ left: { code: 'no-folder', problem: messageWith(part) } })
  expect(seen).not.toContain('+4 observer')
})
