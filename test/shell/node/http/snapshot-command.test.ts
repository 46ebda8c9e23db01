// Tests the snapshot command's output, authorization and rate limit.
import { right } from 'fp-ts/lib/Either.js'
import { describe, expect, it, vi } from 'vitest'
import { ZERO } from '../../../../src/core/zxid.js'
import type { Acl } from '../../../../src/service/acl.js'
import { permission, SUPER } from '../../../../src/service/acl.js'
import { databaseFold } from '../../../../src/service/snapshot.js'
import { empty } from '../../../../src/service/database.js'
import { ofRoot } from '../../../../src/service/tree.js'
import { makeAdminHandler } from '../../../../src/shell/node/http/admin-server.js'
import type { HttpResponse, HttpRequest } from '../../../../src/shell/node/http/http-port.js'
import type { SnapshotHost } from '../../../../src/shell/node/http/snapshot-command.js'
import { makeSnapshotCommand } from '../../../../src/shell/node/http/snapshot-command.js'
import type { Authenticate } from '../../../../src/shell/node/http/superuser.js'
import { SnapshotFileDecoder } from '../../../../src/wire/snapshot-file.js'
import { view } from '../../../admin/view.js'
import { messageWith } from '../../../support/messages.js'

const ZOOKEEPER_NOT_AUTHORIZED = 'Not authorized'
const ZOOKEEPER_NOT_SERVING = 'This ZooKeeper instance is not currently serving requests'

const SETTINGS = { snapshotEnabled: true, intervalMs: 1000 }

const OTHER = { scheme: 'digest', id: 'other:hash' }

/** Any client can give itself this ACL on a root that is still open. */
const ROOT_ACL: readonly Acl[] = [{ permissions: permission.ALL, id: OTHER }]

const byPassword: Authenticate = (_request, _scheme, proof) =>
  proof === null ? undefined : new TextDecoder().decode(proof) === 'admin:secret' ? [SUPER] : [OTHER]

const make = (changes: Partial<SnapshotHost> = {}, authenticate = byPassword) => {
  const time = { nowMs: 0 }
  const onRateLimited = vi.fn<() => void>()
  const snapshot = makeSnapshotCommand({
    settings: SETTINGS,
    database: () => ({ ...empty, tree: ofRoot({ ...empty.tree.root, acl: ROOT_ACL }) }),
    turn: { later: (slice) => void setImmediate(slice) },
    nowMs: () => time.nowMs,
    onRateLimited,
    ...changes,
  })
  const server = { view: () => view, resetStatistics: vi.fn(), resetConnections: vi.fn(), traceMask: { current: 0n } }
  const command = makeAdminHandler({
    server,
    commandUrl: '/commands',
    rates: () => [],
    whitelist: 'all',
    authenticate,
    snapshot,
  })
  const ask = async (authorization?: string, others: Readonly<Record<string, string>> = {}): Promise<HttpResponse> =>
    command(requestOf(authorization, others))
  return { ask, time, onRateLimited }
}

const requestOf = (authorization?: string, others: Readonly<Record<string, string>> = {}): HttpRequest => ({
  path: '/commands/snapshot',
  query: new URLSearchParams(),
  headers: authorization === undefined ? others : { ...others, authorization },
  remoteAddress: '127.0.0.1',
})

const bodyOf = ({ body }: HttpResponse): Buffer => Buffer.concat(Array.from(body, (piece) => Buffer.from(piece)))

describe('the snapshot command', () => {
  it('returns the whole database with its size and zxid', async () => {
    const response = await make().ask('digest admin:secret')
    const bytes = bodyOf(response)
    expect(response).toMatchObject({ status: 200, headers: { last_zxid: '0x0', snapshot_size: String(bytes.length) } })
    const decoder = new SnapshotFileDecoder(databaseFold, bytes.length)
    expect(decoder.feed(bytes)).toEqual(right(undefined))
    expect(decoder.finish(ZERO)).toMatchObject({
      right: { database: { tree: { root: { acl: ROOT_ACL } } } },
    })
  })

  it('requires the superuser, whatever the ACL of the root', async () => {
    const { ask } = make()
    const statusOf = async (authorization?: string) => (await ask(authorization)).status
    expect(await statusOf()).toBe(401)
    expect(await statusOf('digest')).toBe(401)
    expect(await statusOf('digest admin:secret more')).toBe(403)
    expect(await statusOf(`digest ${'x'.repeat(2000)}`)).toBe(401)
    expect(await statusOf('digest other:secret')).toBe(403)
    expect(await statusOf('digest admin:secret')).toBe(200)
  })

  it('names the superuser setting when it refuses a password', async () => {
    const refusal = bodyOf(await make().ask('digest admin:mistyped')).toString()
    expect(refusal).toEqual(messageWith(ZOOKEEPER_NOT_AUTHORIZED, 'superDigest'))
  })

  it('ignores client addresses in proxy headers', async () => {
    const { ask } = make({}, ({ remoteAddress }) => (remoteAddress === '10.0.0.1' ? [SUPER] : [OTHER]))
    const headers = { 'x-forwarded-for': '10.0.0.1', 'x-real-ip': '10.0.0.1', forwarded: 'for=10.0.0.1' }
    expect((await ask('ip 10.0.0.1', headers)).status).toBe(403)
  })

  it('allows one snapshot per interval and does not count rejected requests', async () => {
    const { ask, time, onRateLimited } = make()
    await ask('digest other:secret')
    expect((await ask('digest admin:secret')).status).toBe(200)
    time.nowMs = 999
    expect((await ask('digest admin:secret')).status).toBe(429)
    time.nowMs = 1000
    expect((await ask('digest admin:secret')).status).toBe(200)
    expect(onRateLimited).toHaveBeenCalledTimes(1)
  })

  it('returns 503 if it is disabled or the server is not serving', async () => {
    expect((await make({ settings: { ...SETTINGS, snapshotEnabled: false } }).ask('digest admin:secret')).status).toBe(
      503,
    )
    const response = await make({ database: () => undefined }).ask('digest admin:secret')
    expect(response.status).toBe(503)
    expect(bodyOf(response).toString()).toContain(ZOOKEEPER_NOT_SERVING)
  })
})
