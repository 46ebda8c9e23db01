/** Applications change a small tree with plain requests. The outcome of each must agree with what has happened. */
import { isRight } from 'fp-ts/lib/Either.js'
import { type Client, operation, type RequestOptions, type ZooKeeperError } from '../../../../src/client/api/index.js'
import { pick } from '../../../world/random.js'
import type { Application, Call } from './application.js'
import type { Ending, Exercise, Problem } from './exercise.js'
import { type Stage, USER } from './stage.js'
import { type Instant, showStat } from './tree-history.js'

export const TREE = '/tree'
/** One name is a prefix of another. */
export const PATHS = [`${TREE}/a`, TREE, `${TREE}/a`, `${TREE}/ab`, `${TREE}/a/b`] as const

const CODES = ['NONODE', 'NODEEXISTS', 'NOTEMPTY', 'BADVERSION', 'NOCHILDRENFOREPHEMERALS'] as const

/** A request that writes unique data to a path. */
interface Write {
  readonly name: string
  readonly path: string
  readonly data: string
  readonly start: Instant
  readonly outcome: 'applied' | ZooKeeperError['outcome']
}

/** Sends a write, and resolves to whether the response describes it. */
type Send = (client: Client, options: RequestOptions) => Promise<boolean>

export class Writes implements Exercise {
  private readonly writes: Write[] = []
  private count = 0

  constructor(private readonly stage: Stage) {}

  async play(application: Application): Promise<void> {
    const { stage } = this
    for (let count = stage.random.between(1, 3); count > 0; count -= 1) {
      await stage.pause()
      const path = pick(stage.random, PATHS)
      await (stage.history.node(path) !== undefined && stage.oneIn(3)
        ? this.remove(application, path)
        : this.write(application, path))
    }
  }

  findProblem(): Problem | undefined {
    const { history } = this.stage
    for (const { name, path, data, start, outcome } of this.writes) {
      const count = history.changes(history.content(path), start).filter((at) => history.text(path, at) === data).length
      if (outcome === 'unknown' ? count > 1 : count !== Number(outcome === 'applied'))
        return { clause: 'CLIENT-CALL', what: `${name} has the outcome ${outcome}, and takes effect ${count} times` }
    }
    return undefined
  }

  /** Compares the reads that set no watch with the quiet tree. */
  async finish({ live }: Ending): Promise<void> {
    const { history, isProtected } = this.stage
    const [start, paths] = [history.now, history.subtree(TREE)]
    await this.stage.catchUp()
    for (const application of paths.length > 0 ? live.slice(0, 1) : []) {
      const { client } = application
      const call = {
        name: 'a read of the quiet tree',
        kind: 'requests',
        options: { timeoutMs: Infinity },
        codes: CODES,
      } as const
      const result = await application.call(call, async (options) => [
        await client.descendantCount(TREE, options),
        (await client.ephemerals(TREE, options)).toSorted(),
        (await client.getAcl(TREE, options)).acl,
        (await client.whoami(options)).some(({ user }) => user === USER),
      ])
      const own = paths.filter((path) => history.stat(path)?.ephemeralOwner === client.sessionId)
      const expected = JSON.stringify([paths.length - 1, own.toSorted(), history.node(TREE)?.acl, isProtected])
      if (isRight(result) && history.now === start && JSON.stringify(result.right) !== expected)
        application.report('CLIENT-VIEW', `reads return ${JSON.stringify(result.right)} instead of ${expected}`)
    }
  }

  private async write(application: Application, path: string): Promise<void> {
    const { history, random } = this.stage
    const data = `v${(this.count += 1)}`
    const start = history.now
    const [method, kind, send] = pick(random, this.waysToWrite(path, data))
    const name = `${method}(${path}, ${data})`
    const result = await application.call({ name, kind, codes: CODES }, (options) => send(application.client, options))
    if (isRight(result) && !result.right) application.report('CLIENT-CALL', `${name} returns a wrong result`)
    const outcome = isRight(result) ? 'applied' : result.left.outcome
    this.writes.push({ name: `${application.name}: ${name}`, path, data, start, outcome })
  }

  /** Most ways fit the current tree. A rival may still change it first. */
  private waysToWrite(path: string, data: string): readonly [Way, ...Way[]] {
    const { acl, history } = this.stage
    const [start, stat] = [history.now, history.stat(path)]
    const isWritten = (shown: string): boolean =>
      history.find(start, (at) => history.text(path, at) === data && showStat(history.stat(path, at)) === shown) !==
      undefined
    const create = (recursive: boolean, ephemeral: boolean): Way => [
      'create',
      recursive ? 'requests' : 'request',
      async (client, options) => (await client.create(path, data, { ...options, acl, ephemeral, recursive })) === path,
    ]
    const set = (version: number | undefined): Way => [
      'set',
      'request',
      async (client, options) => {
        const after = await client.set(path, data, { ...options, version })
        return isWritten(showStat(after)) && (version === undefined || after.version === version + 1)
      },
    ]
    const recreate: Send = async (client, options) => {
      const operations = [operation.delete(path), operation.create(path, '', { acl }), operation.set(path, data, 0)]
      const [deleted, created, written] = await client.multi(operations, options)
      const hasPath = created?.op === 'create' && created.path === path
      return deleted?.op === 'delete' && hasPath && written?.op === 'setData' && isWritten(showStat(written.stat))
    }
    if (stat === undefined)
      return [create(true, false), create(true, false), create(true, path !== TREE), create(false, false)]
    return [set(undefined), set(stat.version), set(stat.version + 1), ['multi', 'request', recreate]]
  }

  /** Deletes a node with its descendants. */
  private async remove(application: Application, path: string): Promise<void> {
    const { history } = this.stage
    const { client } = application
    const start = history.now
    const operations = history
      .subtree(path)
      .map((each) => operation.delete(each))
      .toReversed()
    const result = await application.call<unknown>(
      { name: `delete(${path})`, kind: 'request', codes: CODES },
      (options) => (operations.length === 1 ? client.delete(path, options) : client.multi(operations, options)),
    )
    if (isRight(result) && history.find(start, (at) => history.node(path, at) === undefined) === undefined)
      application.report('CLIENT-CALL', `delete(${path}) succeeds without an effect`)
  }
}

type Way = readonly [method: string, kind: Call['kind'], send: Send]
