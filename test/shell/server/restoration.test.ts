// A backup comes back by the writes of one client: what is told when all are done, when others are in the way, and when it ends early.
import { isLeft, left, right } from 'fp-ts/lib/Either.js'
import { describe, expect, it } from 'vitest'
import { zxid } from '../../../src/core/zxid.js'
import type { Acl } from '../../../src/service/acl.js'
import { OPEN, permission, SUPER } from '../../../src/service/acl.js'
import type { Database } from '../../../src/service/database.js'
import { empty } from '../../../src/service/database.js'
import { errorCode } from '../../../src/service/error.js'
import { prepare } from '../../../src/service/prepare/prepare.js'
import type { Request, WriteRequest } from '../../../src/service/request.js'
import type { Reply } from '../../../src/service/response.js'
import { find } from '../../../src/service/tree.js'
import { limits } from '../../../src/shell/runtime/limits.js'
import type { Applicant, InProcessClient } from '../../../src/shell/server/in-process-clients.js'
import { restoreFor } from '../../../src/shell/server/restoration.js'
import { contextAt } from '../../service/histories.js'
import { lineWith } from '../../support/messages.js'

const APPLICANT: Applicant = {
  address: '10.0.0.1',
  subject: undefined,
  credential: { scheme: 'digest', proof: new TextEncoder().encode('super:secret') },
}
const IDS = [SUPER, { scheme: 'digest', id: 'super:hash' }, { scheme: 'ip', id: APPLICANT.address }]
const READERS: readonly Acl[] = [{ permissions: permission.READ, id: { scheme: 'digest', id: 'bob:hash' } }]

const create = (path: string, acl = OPEN, text = path): WriteRequest => ({
  op: 'create',
  path,
  data: new TextEncoder().encode(text),
  acl,
  flags: 0,
})

type Answer = (request: Request, done: () => Reply) => Reply | undefined

/** An ensemble of one state, which anybody may write to. `answer` may do without what is asked for, or more. */
const make = (answer: Answer = (_, done) => done(), start: readonly WriteRequest[] = []) => {
  let database: Database = empty
  let counter = 0
  const lines: string[] = []
  const write = (request: WriteRequest): Reply => {
    counter += 1
    const { applied } = prepare(database, { ...contextAt(counter, 7n), ids: IDS }, request)
    database = applied.database
    return { kind: 'Reply', xid: counter, zxid: zxid(1, counter), ...applied.result }
  }
  for (const request of start) write(request)
  const replyTo = (request: Request): Reply =>
    isWrite(request) ? write(request) : { kind: 'Reply', xid: 0, zxid: zxid(1, counter), error: 0, body: undefined }
  let isClosed = false
  const client: InProcessClient = {
    ask: (request) => Promise.resolve(answer(request, () => replyTo(request))),
    close: () => {
      isClosed = true
    },
  }
  const keep = (_text: string, id?: string): void => void lines.push(id ?? '')
  const host = {
    inProcess: { connect: () => Promise.resolve(right(client)) },
    database: () => database,
    turn: { later: (slice: () => void) => setImmediate(slice) },
    maxBufferBytes: 1_000_000,
    log: { error: keep, info: keep, warn: keep },
  }
  return { database: () => database, host, isClosed: () => isClosed, lines, write }
}

const isWrite = (request: Request): request is WriteRequest =>
  request.op === 'multi' || request.op === 'create' || request.op === 'setACL' || request.op === 'setData'

const treeWith = (...requests: readonly WriteRequest[]) => make(undefined, requests).database().tree

const WANTED = treeWith(create('/a'), create('/b'))

describe('a restore', () => {
  it('answers with its own last transaction, whatever others write after it', async () => {
    const ensemble = make((request, done) => {
      const reply = done()
      if (request.op === 'multi') ensemble.write({ op: 'setData', path: '/a', data: null, version: -1 })
      return reply
    })
    expect(await restoreFor(APPLICANT, WANTED, ensemble.host)).toEqual(right(zxid(1, 1)))
    expect(ensemble.lines).toEqual(['restore.begins', 'restore.ends'])
    expect(ensemble.isClosed()).toBe(true)
  })

  it('answers with what it has compared when there is nothing to write', async () => {
    const { host } = make(undefined, [create('/a'), create('/b')])
    expect(await restoreFor(APPLICANT, WANTED, host)).toEqual(right(zxid(1, 2)))
  })

  it('compares nothing when it does not know that it is up to date', async () => {
    for (const error of [undefined, errorCode.SESSIONEXPIRED]) {
      const { database, host, lines } = make((request, done) => {
        const reply = done()
        return request.op === 'sync' ? error && { ...reply, error } : reply
      })
      expect(isLeft(await restoreFor(APPLICANT, WANTED, host))).toBe(true)
      expect(database()).toBe(empty)
      expect(lines).toEqual(['restore.begins', 'restore.failed'])
    }
  })

  it('compares again when others were in the way, and gives up when they always are', async () => {
    // Somebody makes one of the two nodes first.
    let isFirst = true
    const contested = make((request, done) => {
      if (request.op === 'multi' && isFirst) {
        isFirst = false
        contested.write(create('/a'))
      }
      return done()
    })
    expect(await restoreFor(APPLICANT, WANTED, contested.host)).toEqual(right(zxid(1, 3)))
    let attempts = 0
    const always = make((request, done) => {
      if (request.op === 'sync') return done()
      attempts += 1
      return { ...SYNCED, error: errorCode.NODEEXISTS }
    })
    const given = await restoreFor(APPLICANT, WANTED, always.host)
    expect(given).toEqual(left(expect.stringMatching(/NODEEXISTS/i)))
    expect(attempts).toBe(limits.restoreAttempts)
  })

  it('ends at once when it is refused, or when nobody answers', async () => {
    let asked = 0
    const refusing = make((request, done) => {
      if (request.op === 'sync') return done()
      asked += 1
      return { ...SYNCED, error: errorCode.NOAUTH }
    })
    expect(await restoreFor(APPLICANT, WANTED, refusing.host)).toEqual(left(expect.stringMatching(/NOAUTH/i)))
    expect(asked).toBe(1)
    const silent = make((request, done) => (request.op === 'sync' ? done() : undefined))
    expect(await restoreFor(APPLICANT, WANTED, silent.host)).toEqual(left(expect.stringMatching(lineWith(0))))
  })

  it('says that it has failed when a defect ends it', async () => {
    const { host, lines } = make()
    const defect = (): never => {
      throw new Error('planted')
    }
    await expect(restoreFor(APPLICANT, WANTED, { ...host, database: defect })).rejects.toThrow('planted')
    expect(lines).toEqual(['restore.begins', 'restore.failed'])
  })

  it('shows nobody else the data of one tree under the list of the other, however he has proved who he is', async () => {
    const wanted = treeWith(create('/a', OPEN, 'of the backup'))
    for (const [credential, id] of [
      [APPLICANT.credential, 'super:hash'],
      [{ scheme: 'ip', proof: null }, APPLICANT.address],
    ] as const) {
      const lists: (string | undefined)[] = []
      const ensemble = make(
        (_, done) => {
          const reply = done()
          lists.push(
            find(ensemble.database().tree, '/a')
              ?.acl.map((entry) => entry.id.id)
              .join(),
          )
          return reply
        },
        [create('/a', READERS, 'a secret')],
      )
      expect(isLeft(await restoreFor({ ...APPLICANT, credential }, wanted, ensemble.host))).toBe(false)
      expect(lists[0]).toBe('bob:hash')
      expect(lists[1]).toContain(id)
      expect(lists.slice(2)).toEqual([lists[1], 'anyone'])
    }
  })
})

const SYNCED: Reply = { kind: 'Reply', xid: 0, zxid: zxid(1, 0), error: errorCode.OK, body: undefined }
