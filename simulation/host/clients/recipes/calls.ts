/** Calls the methods of `Client` without faults, and requires the results and refusals that its TSDoc promises. */
import { type Client, isError, OPEN, operation, permission, READ_ONLY } from '../../../../src/client/api/index.js'
import type { Method } from '../../../../src/client/api/signatures.js'
import { CONTAINER_OWNER, ttlOwner } from '../../../../src/service/stat.js'
import { pick } from '../../../world/random.js'
import { ClientMachine, type Stage } from './stage.js'
import type { Reading } from './tree-history.js'

const { ADMIN, ALL, CREATE, DELETE, READ, WRITE } = permission
const ROOT = '/calls'
const TTL_MS = 3_600_000

/** A call that is valid on a node with the child `old`, and the permissions on that node of which it needs one. */
type Call = readonly [method: Method, needs: number | undefined, ...values: unknown[]]

const callsOn = (path: string): readonly Call[] => [
  ...(['get', 'exists', 'children', 'descendantCount'] as const).map((method): Call => [method, READ, path, {}]),
  ['getAcl', READ | ADMIN, path, {}],
  ['set', WRITE, path, 'data', { version: -1 }],
  ['multi', WRITE, [operation.set(path, 'both')], {}],
  ['create', CREATE, `${path}/new`, 'data', { acl: OPEN }],
  ['mkdirp', CREATE, `${path}/a/b`, { acl: OPEN }],
  ['mkdirp', undefined, `${path}/old`, {}],
  ['update', undefined, `${path}/old`, () => 'updated', {}],
  ['sync', undefined, path, {}],
  ['ephemerals', undefined, path, {}],
  ['whoami', undefined, {}],
  ['delete', DELETE, `${path}/old`, { version: 1 }],
  ['setAcl', ADMIN, path, OPEN, { version: 1 }],
]

/** No parameter accepts any of these. */
const INVALID = [
  7,
  true,
  [7],
  { unknown: 1 },
  { timeoutMs: -1 },
  { signal: {} },
  { version: 0.5 },
  { acl: [{}] },
] as const
const INVALID_PATHS = ['', 'a', '/a/', '//a', '/a/../b', '/a\0'] as const

/** Calls a method as a program without a type checker may. */
const invoke = (client: Client, method: Method, values: readonly unknown[]): Promise<unknown> =>
  Reflect.apply(Reflect.get(client, method) as () => Promise<unknown>, client, values) as Promise<unknown>

/** Requires `OK`, or an error's code and outcome. Only a call that succeeds may change the tree. */
const expect = async ({ history, log }: Stage, name: string, expected: string, call: () => unknown): Promise<void> => {
  const start = history.now
  const show: Reading = (at) =>
    history
      .subtree(ROOT, at)
      .map((path) => history.content(path)(at))
      .join()
  const found = await Promise.try(call).then(
    () => 'OK',
    (error: unknown) => (isError(error) ? `${error.code} ${error.outcome}` : String(error)),
  )
  if (found !== expected) log.report('CLIENT-CALL', `${name} ends with ${found} instead of ${expected}`)
  if (found !== 'OK' && history.now > start && history.changes(show, start).length > 0)
    log.report('CLIENT-CALL', `${name} fails, but changes the tree`)
}

export const tryCalls = async (stage: Stage): Promise<void> => {
  const { random } = stage
  const client = await new ClientMachine(stage).connect({})
  await client.mkdirp(ROOT)
  await tryModes(stage, client)
  // Each permission is missing once.
  const some = random.below(ALL + 1)
  for (const permissions of [some, ALL & ~some]) await tryPermissions(stage, client, permissions)
  for (const [method, , ...values] of callsOn(ROOT))
    for (const [index, value] of [...values, undefined].entries()) {
      const wrong = pick<unknown>(random, index === 0 && typeof value === 'string' ? INVALID_PATHS : INVALID)
      // A prefix may end with a slash.
      if (method === 'ephemerals' && wrong === '/a/') continue
      const name = `${method} with ${JSON.stringify(wrong)} as argument ${index + 1}`
      await expect(stage, name, 'BADARGUMENTS unsent', () => invoke(client, method, values.toSpliced(index, 1, wrong)))
    }
  const isRefused = stage.oneIn(2)
  if (isRefused) await expect(stage, 'a wrong login', 'AUTHFAILED refused', () => client.addAuth('unknown', 'secret'))
  else await client.close()
  const ended = isRefused ? 'AUTHFAILED unsent' : 'SESSIONEXPIRED unsent'
  for (const [method, , ...values] of [
    ...callsOn(ROOT),
    ['lock', undefined, ROOT],
    ['cache', undefined, ROOT],
  ] as const)
    await expect(stage, `${method} in the state ${client.state}`, ended, () => invoke(client, method, values))
}

/** Creates a node with each combination of options, alone or in a multi. */
const tryModes = async (stage: Stage, client: Client): Promise<void> => {
  const { history, log, random } = stage
  for (let bits = 0; bits < 16; bits += 1) {
    const [ephemeral, sequential, container, hasTtl] = [1, 2, 4, 8].map((bit) => (bits & bit) !== 0)
    const options = { ephemeral, sequential, container, ttlMs: hasTtl ? TTL_MS : undefined }
    const isValid = [ephemeral, container, hasTtl].filter(Boolean).length <= 1 && !(container && sequential)
    const [path, data] = [`${ROOT}/mode${bits}-`, pick(random, [null, '', 'é'])]
    const owner = ephemeral ? client.sessionId : container ? CONTAINER_OWNER : hasTtl ? ttlOwner(BigInt(TTL_MS)) : 0n
    const name = `create with ${JSON.stringify(options)}`
    await expect(stage, name, isValid ? 'OK' : 'BADARGUMENTS unsent', async () => {
      const [result] = stage.oneIn(2)
        ? [{ path: await client.create(path, data, options) }]
        : await client.multi([operation.create(path, data, options)])
      const created = result !== undefined && 'path' in result ? result.path : path
      const isNamed = created.startsWith(path) && created.length === path.length + (sequential ? 10 : 0)
      const node = await client.get(created)
      const hasData = node.isNull === (data === null) && node.data.toString() === (data ?? '')
      if (!isNamed || !hasData || history.node(created)?.stat.ephemeralOwner !== owner)
        log.report('CLIENT-CALL', `${name} makes ${created}, which has the wrong name, data or kind`)
    })
  }
}

/** A guest has these permissions on a node, through a credential that must outlast its connection. */
const tryPermissions = async (stage: Stage, owner: Client, permissions: number): Promise<void> => {
  const [path, machine] = [`${ROOT}/shared${permissions}`, new ClientMachine(stage)]
  const [credential, isEarly] = [{ scheme: 'digest', auth: 'guest:password' }, stage.oneIn(2)]
  await using guest = await machine.connect({ credentials: isEarly ? [credential] : [] })
  if (!isEarly) await guest.addAuth(credential.scheme, credential.auth)
  const acl = [{ permissions, id: { scheme: 'auth', id: '' } }]
  const asParent = (permissions & CREATE) === 0 ? 'BADARGUMENTS unsent' : 'OK'
  await expect(stage, `mkdirp with the permissions ${permissions}`, asParent, () =>
    guest.mkdirp(`${path}-tree/a`, { acl: [...READ_ONLY, ...acl] }),
  )
  await guest.create(`${path}/old`, '', { recursive: true })
  await guest.setAcl(path, acl)
  await expect(stage, 'a read without the credential', 'NOAUTH refused', () => owner.get(path))
  machine.tap.dropConnection()
  await new Promise((resolve) => guest.onStateChange((state) => state === 'connected' && resolve(state)))
  for (const [method, needs, ...values] of callsOn(path)) {
    const expected = needs === undefined || (permissions & needs) !== 0 ? 'OK' : 'NOAUTH refused'
    await expect(stage, `${method} with the permissions ${permissions}`, expected, () => invoke(guest, method, values))
  }
}
