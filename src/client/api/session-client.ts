/** The only implementation of {@link Client}: it turns calls into requests, and replies into results. */
import { fromBigInt } from '../../core/zxid.js'
import type { Acl } from '../../service/acl.js'
import { permission } from '../../service/acl.js'
import { errorCode, errorNameOf } from '../../service/error.js'
import { CONFIGURATION_PATH, parentOf } from '../../service/path.js'
import type { CreateOperation, MultiOperation, NodeRead } from '../../service/request.js'
import type { MultiResult as ServerMultiResult, ResponseBody } from '../../service/response.js'
import type { SessionId } from '../../service/session.js'
import { addWatchMode, watcherType } from '../../service/watcher-type.js'
import type { Variant } from '../../wire/jute.js'
import { fromServer, toServer } from '../connect-string.js'
import { isError, ZooKeeperError } from '../error.js'
import type { ClientOperation } from '../protocol.js'
import type { Data } from '../requests.js'
import { createRequest, isSequential } from '../requests.js'
import type { Watcher } from '../watches.js'
import { kindsRemovedBy } from '../watches.js'
import type { Client, EnsembleConfiguration, MultiResult, NodeContent, ReadOptions, UpdateOptions } from './client.js'
import { openCache } from './cache/subtree-cache.js'
import { bufferOf } from './content.js'
import { follow } from './follow.js'
import { Contender } from './lock.js'
import { operation } from './operation.js'
import type { ClientState, RequestOptions } from './options.js'
import type { ApplicationSession } from './application-session.js'
import { authRequest } from './application-session.js'
import type { Completion } from './requests.js'
import { validate } from './signatures.js'
import { statOf } from './stat.js'
import { Update } from './update.js'

export class SessionClient implements Client {
  private contenderCount = 0

  constructor(
    private readonly session: ApplicationSession,
    private readonly requests = session.requests,
  ) {}

  /** Returns the session for the recipes that receive a client. A test double has none. */
  static sessionOf(client: Client): ApplicationSession | undefined {
    return client instanceof SessionClient ? client.session : undefined
  }

  get state(): ClientState {
    return this.session.state
  }

  get sessionId(): SessionId {
    return this.session.sessionId
  }

  get server(): string {
    return this.session.server
  }

  /** Omits the private session, which has cycles and holds the credentials. */
  toJSON(): unknown {
    return { state: this.state, sessionId: `${this.sessionId}`, server: this.server }
  }

  async create(...values: Parameters<Client['create']>): ReturnType<Client['create']> {
    const [path, data, options] = validate('create', values)
    const request = this.prepare(createRequest(path, data, options))
    const isRecursive = options?.recursive === true
    if (isRecursive) requireCreate(request, path, `${UNUSABLE_ACL}, and omit recursive`)
    const body = await (isRecursive ? this.createWithParents(request, options) : this.send(request, options)).catch(
      (error: unknown) => {
        throw !isRecursive && isError(error, 'NONODE')
          ? new ZooKeeperError('NONODE', 'refused', { path, reason: MISSING_PARENT })
          : error
      },
    )
    return this.session.clientPath(body?.op === 'create2' ? body.path : bodyOf(body, 'create').path)
  }

  async mkdirp(...values: Parameters<Client['mkdirp']>): ReturnType<Client['mkdirp']> {
    const [path, options] = validate('mkdirp', values)
    const request = this.prepare(createRequest(path, '', options))
    requireCreate(request, path, UNUSABLE_ACL)
    await this.createIfMissing(request, options)
  }

  async get(...values: Parameters<Client['get']>): ReturnType<Client['get']> {
    const [path, options] = validate('get', values)
    return contentOf(bodyOf(await this.read('getData', this.toServer(path), options), 'getData'))
  }

  async set(...values: Parameters<Client['set']>): ReturnType<Client['set']> {
    const [path, data, options] = validate('set', values)
    const body = await this.send(this.prepare(operation.set(path, data, options?.version)), options)
    return statOf(bodyOf(body, 'setData').stat)
  }

  async update<D extends Data>(
    ...values: [path: string, change: (node: NodeContent | undefined) => D, options?: UpdateOptions]
  ): Promise<D> {
    const [path, change, options = {}] = validate('update', values)
    return new Update(this, this.session, path, change, options).run()
  }

  async delete(...values: Parameters<Client['delete']>): ReturnType<Client['delete']> {
    const [path, options] = validate('delete', values)
    await this.send(this.prepare(operation.delete(path, options?.version)), options)
  }

  async exists(...values: Parameters<Client['exists']>): ReturnType<Client['exists']> {
    const [path, options] = validate('exists', values)
    const body = await this.read('exists', this.toServer(path), options)
    return body && statOf(bodyOf(body, 'exists').stat)
  }

  async children(...values: Parameters<Client['children']>): ReturnType<Client['children']> {
    const [path, options] = validate('children', values)
    return [...bodyOf(await this.read('getChildren', this.toServer(path), options), 'getChildren').children]
  }

  follow(...values: Parameters<Client['follow']>): ReturnType<Client['follow']> {
    return follow(this, this.session, values)
  }

  async cache(...values: Parameters<Client['cache']>): ReturnType<Client['cache']> {
    const [path, options] = validate('cache', values)
    return openCache(new SessionClient(this.session, this.session.unlimitedRequests), this.session, path, options)
  }

  async multi(...values: Parameters<Client['multi']>): ReturnType<Client['multi']> {
    const [operations, options] = validate('multi', values)
    const prepared = operations.map((each) => this.prepare(each))
    const { results } = bodyOf(await this.send({ op: 'multi', operations: prepared }, options), 'multi')
    // Operations before the failed one report OK, and operations after it report RUNTIMEINCONSISTENCY.
    const index = results.findIndex((result) => result.op === 'error' && result.error !== errorCode.OK)
    const failed = results[index]
    if (failed?.op === 'error')
      throw new ZooKeeperError(errorNameOf(failed.error), 'refused', { path: operations[index]?.path, index })
    return results.map((result) => this.multiResultOf(result))
  }

  async descendantCount(...values: Parameters<Client['descendantCount']>): ReturnType<Client['descendantCount']> {
    const [path, options] = validate('descendantCount', values)
    const body = await this.send({ op: 'getAllChildrenNumber', path: this.toServer(path) }, options)
    return bodyOf(body, 'getAllChildrenNumber').count
  }

  async sync(...values: Parameters<Client['sync']>): ReturnType<Client['sync']> {
    const [path = '/', options] = validate('sync', values)
    await this.send({ op: 'sync', path: this.toServer(path) }, options)
  }

  async getAcl(...values: Parameters<Client['getAcl']>): ReturnType<Client['getAcl']> {
    const [path, options] = validate('getAcl', values)
    const { acl, stat } = bodyOf(await this.send({ op: 'getACL', path: this.toServer(path) }, options), 'getACL')
    return { acl: copyAcl(acl), stat: statOf(stat) }
  }

  async setAcl(...values: Parameters<Client['setAcl']>): ReturnType<Client['setAcl']> {
    const [path, acl, options] = validate('setAcl', values)
    const version = options?.version ?? -1
    const body = await this.send({ op: 'setACL', path: this.toServer(path), acl: copyAcl(acl), version }, options)
    return statOf(bodyOf(body, 'setData').stat)
  }

  async addAuth(...values: Parameters<Client['addAuth']>): ReturnType<Client['addAuth']> {
    const [scheme, auth, options] = validate('addAuth', values)
    const { error } = await this.requests.send(authRequest({ scheme, auth }), options)
    if (error === errorCode.OK) return
    const reason =
      scheme === 'sasl'
        ? 'SASL authentication happens only while connecting. Pass the credential to connect() instead'
        : `the server rejected the ${scheme} credential`
    throw new ZooKeeperError(errorNameOf(error), 'refused', { reason })
  }

  async whoami(...values: Parameters<Client['whoami']>): ReturnType<Client['whoami']> {
    const [options] = validate('whoami', values)
    return bodyOf(await this.send({ op: 'whoAmI' }, options), 'whoAmI').clients
  }

  async ephemerals(...values: Parameters<Client['ephemerals']>): ReturnType<Client['ephemerals']> {
    const [prefix = '/', options] = validate('ephemerals', values)
    const body = await this.send({ op: 'getEphemerals', prefix: this.toServer(prefix) }, options)
    return [...bodyOf(body, 'getEphemerals').paths].flatMap((path) => fromServer(this.session.chroot, path) ?? [])
  }

  /** Ignores the chroot. */
  async config(...values: Parameters<Client['config']>): ReturnType<Client['config']> {
    const [options] = validate('config', values)
    return configurationOf(bodyOf(await this.read('getData', CONFIGURATION_PATH, options), 'getData'))
  }

  async reconfig(...values: Parameters<Client['reconfig']>): ReturnType<Client['reconfig']> {
    const [{ joining, leaving, members, version = -1n }, options] = validate('reconfig', values)
    const fromConfig = fromBigInt(version)
    const list = (items: readonly (string | number)[] | undefined): string | null => items?.join(',') ?? null
    const body = await this.send(
      { op: 'reconfig', joining: list(joining), leaving: list(leaving), newMembers: list(members), fromConfig },
      options,
    )
    return configurationOf(bodyOf(body, 'reconfig'))
  }

  async addWatch(...values: Parameters<Client['addWatch']>): ReturnType<Client['addWatch']> {
    const [path, watcher, options] = validate('addWatch', values)
    const kind = options?.recursive === true ? 'recursive' : 'persistent'
    const request = { op: 'addWatch', path: this.toServer(path), mode: addWatchMode[kind] } as const
    await this.send(request, options, this.session.watches.register(request, watcher, options?.signal))
  }

  async removeWatches(...values: Parameters<Client['removeWatches']>): ReturnType<Client['removeWatches']> {
    const [path, kind = 'any', options] = validate('removeWatches', values)
    const type = watcherType[kind]
    const kinds = kindsRemovedBy(type)
    const request = { op: 'removeWatches', path: this.toServer(path), watcherType: type } as const
    const { watches } = this.session
    if (!watches.isWatched(kinds, request.path)) throw new ZooKeeperError('NOWATCHER', 'unsent', { path })
    await this.send(request, options, watches.unregister(kinds, request.path))
  }

  async lock(...values: Parameters<Client['lock']>): ReturnType<Client['lock']> {
    const [path, options = {}] = validate('lock', values)
    this.contenderCount += 1
    const client = new SessionClient(this.session, this.session.unlimitedRequests)
    return new Contender(client, this.session, this.contenderCount, path, options).acquire()
  }

  onStateChange(...values: Parameters<Client['onStateChange']>): void {
    const [listener, options] = validate('onStateChange', values)
    this.session.subscribe(listener, options?.signal)
  }

  close(): Promise<void> {
    return this.session.close()
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close()
  }

  /** Starts at the node and works upward, so that one request suffices if the parent exists. */
  private async createWithParents(
    request: CreateOperation,
    options?: RequestOptions,
  ): Promise<ResponseBody | undefined> {
    const { path, acl } = request
    try {
      return await this.send(request, options)
    } catch (error) {
      const parent = parentOf(path) ?? ''
      if (!isError(error, 'NONODE') || parent === '') throw error
      await this.createIfMissing(createRequest(parent, '', { acl: acl ?? undefined }), options)
      return this.send(request, options)
    }
  }

  private async createIfMissing(request: CreateOperation, options?: RequestOptions): Promise<void> {
    try {
      await this.createWithParents(request, options)
    } catch (error) {
      if (isError(error, 'NODEEXISTS')) return
      // A server checks the parent's ACL first, so it may report NOAUTH for a node that exists.
      if (!isError(error, 'NOAUTH') || (await this.read('exists', request.path, options)) === undefined) throw error
    }
  }

  private multiResultOf(result: ServerMultiResult): MultiResult {
    switch (result.op) {
      case 'create':
        return { op: result.op, path: this.session.clientPath(result.path) }
      case 'create2':
        return { op: result.op, path: this.session.clientPath(result.path), stat: statOf(result.stat) }
      case 'setData':
        return { op: result.op, stat: statOf(result.stat) }
      case 'delete':
      case 'check':
        return { op: result.op }
      case 'error':
        throw new Error('unexpected error result in the response to a multi without a failed operation')
    }
  }

  private toServer(path: string): string {
    return toServer(this.session.chroot, path)
  }

  /**
   * Adds the chroot to the path. Copies the data and the ACL, which the caller could modify before the request is sent.
   */
  private prepare<A extends MultiOperation>(request: A): A {
    const given: MultiOperation = request
    // A sequential create of "/" keeps the trailing slash. Otherwise the new node would be a sibling of the chroot.
    const isPrefix = 'flags' in given && isSequential(given.flags)
    return {
      ...request,
      path: isPrefix ? this.session.chroot + given.path : this.toServer(given.path),
      ...('data' in given && { data: given.data && new Uint8Array(given.data) }),
      ...('acl' in given && { acl: given.acl && copyAcl(given.acl) }),
    }
  }

  /**
   * Sends a read of a server path. If a watcher is given, sets a watch and registers the watcher when the reply
   * arrives.
   */
  private read(op: NodeRead['op'], path: string, given: ReadOptions | Watcher = {}): Promise<ResponseBody | undefined> {
    const options: ReadOptions = typeof given === 'function' ? { watch: given } : given
    const { watch, signal } = options
    const request = { op, path, watch: watch !== undefined }
    return this.send(request, options, watch && this.session.watches.register(request, watch, signal))
  }

  /** Returns the response body, or throws if the server reports an error. For `exists`, NONODE is not an error. */
  private async send(
    request: ClientOperation,
    options?: RequestOptions,
    complete?: Completion,
  ): Promise<ResponseBody | undefined> {
    const { error, body } = await this.requests.send(request, options, complete)
    if (error === errorCode.OK || (request.op === 'exists' && error === errorCode.NONODE)) return body
    const path = 'path' in request ? this.session.clientPath(request.path ?? '') : undefined
    throw new ZooKeeperError(errorNameOf(error), 'refused', { path })
  }
}

const MISSING_PARENT = 'the parent does not exist. Create it first, or pass { recursive: true } to client.create'
const UNUSABLE_ACL =
  'new parents would get this ACL, which does not grant CREATE. Create the parents first, with an ACL that does'

/** Throws unless nodes with the request's ACL can be parents. */
const requireCreate = ({ acl }: CreateOperation, path: string, reason: string): void => {
  if (!acl?.some(({ permissions }) => (permissions & permission.CREATE) !== 0))
    throw new ZooKeeperError('BADARGUMENTS', 'unsent', { path, reason })
}

type StoredContent = Pick<Variant<ResponseBody, 'op', 'getData'>, 'data' | 'stat'>

const contentOf = ({ data, stat }: StoredContent): NodeContent => ({
  data: bufferOf(data),
  isNull: data === null,
  stat: statOf(stat),
})

const copyAcl = (acl: readonly Acl[]): readonly Acl[] =>
  acl.map(({ permissions, id: { scheme, id } }) => ({ permissions, id: { scheme, id } }))

const configurationOf = ({ data, stat }: StoredContent): EnsembleConfiguration => ({
  text: new TextDecoder().decode(data ?? undefined),
  stat: statOf(stat),
})

/** Narrows a response body to the type for `op`. Throws if the body is missing or of another type. */
const bodyOf = <O extends ResponseBody['op']>(
  body: ResponseBody | undefined,
  op: O,
): Variant<ResponseBody, 'op', O> => {
  if (body?.op !== op) throw new Error(`unexpected ${body?.op ?? 'empty'} response to a ${op} request`)
  // The check above makes this cast safe. The compiler does not narrow by a type parameter.
  return body as Variant<ResponseBody, 'op', O>
}
