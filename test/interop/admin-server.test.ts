/**
 * Checks that admin responses have the same JSON shape as in Apache ZooKeeper 3.9.6, for every server role. The
 * expected shapes are in golden/admin-server.json. Set `ZAB_GOLDEN=write` to record them again.
 */
import { readFileSync, writeFileSync } from 'node:fs'
import { fileURLToPath } from 'node:url'
import { expect, it } from 'vitest'
import { COMMANDS } from '../../src/admin/commands.js'
import type { Client } from '../support/client.js'
import { connect } from '../support/client.js'
import { makeEnsemble } from '../support/ensemble.js'
import { get, withHttp } from '../support/http.js'
import type { Kind } from '../support/server-process.js'

const golden = fileURLToPath(new URL('./golden/admin-server.json', import.meta.url))

type Shapes = Readonly<Record<string, Readonly<Record<string, unknown>>>>

/** `monitor` is covered by the `mntr` comparison, and `system_properties` is specific to Java. */
const EXCLUDED_COMMANDS = ['monitor', 'system_properties']

/** Commands that change state run last. */
const commands = COMMANDS.filter(({ names: [name] }) => !EXCLUDED_COMMANDS.includes(name)).toSorted(
  (one, other) => Number(one.isMutating ?? false) - Number(other.isMutating ?? false),
)

/** The fields excluded from the comparison, by command. */
const EXCLUDED_FIELDS: Readonly<Record<string, readonly string[]>> = {
  observers: ['queued_packets', 'requests', 'last_zxid'],
  zabstate: [
    ...['all_reachable_addresses', 'reachable_address', 'wildcard_addresses', 'all_reachable_addresses_or_all'],
    'reachable_or_one',
  ],
  // Apache ZooKeeper returns the file contents only in standalone mode.
  initial_configuration: ['initial_configuration'],
}

/**
 * Returns the field names and value types, with ids and paths replaced by `*`. The field order is preserved only if
 * `isTop` is set.
 */
const shapeOf = (value: unknown, without: readonly string[], isTop = false): unknown => {
  if (Array.isArray(value)) return value.length === 0 ? [] : [shapeOf(value[0], without)]
  if (typeof value !== 'object' || value === null) return value === null ? null : typeof value
  const fields = Object.entries(value)
    .filter(([name]) => !without.includes(name))
    .map(([name, field]) => [/^(?:-?\d+|\/.*)$/.test(name) ? '*' : name, shapeOf(field, without)] as const)
  return Object.fromEntries(isTop ? fields : fields.toSorted(([one], [other]) => (one < other ? -1 : 1)))
}

/** Replaces decimals with strings, because JSON.parse cannot distinguish `0.0` from `0`. */
const parse = (text: string): unknown => JSON.parse(text.replace(/(?<= : )-?\d+\.\d+(?=,?\n)/g, '"decimal"'))

const shapesOf = async (port: number): Promise<Readonly<Record<string, unknown>>> => {
  const shapes: Record<string, unknown> = {}
  for (const { names } of commands) {
    const [name] = names
    const path = `/commands/${names.at(-1) ?? ''}${name === 'set_trace_mask' ? '?traceMask=306' : ''}`
    const { status, text } = await get(port, path)
    expect([name, status]).toEqual([name, 200])
    shapes[name] = shapeOf(parse(text), EXCLUDED_FIELDS[name] ?? [], true)
  }
  return shapes
}

const noop = (): void => undefined

/** Creates nodes and a watch, so that the lists in the responses are not empty. */
const populate = async (client: Client, path: string): Promise<void> => {
  await client.create(path, 'data')
  await client.create(`${path}/lock`, '', 'EPHEMERAL')
  await client.get(path, noop)
}

const observe = async (kind: Kind): Promise<Shapes> => {
  const ensemble = await makeEnsemble({ kinds: [kind, kind, kind, kind], observers: 1 })
  const ports = await withHttp(ensemble.servers)
  await ensemble.start()
  const writer = await connect((await ensemble.leader()).address)
  await Promise.all(Array.from({ length: 130 }, (_, index) => writer.create(`/${index}`, '')))
  const shapes: Record<string, Readonly<Record<string, unknown>>> = {}
  for (const server of ensemble.servers) {
    await populate(await connect(server.address), `/of-${server.id}`)
    shapes[(await server.mode()) ?? 'silent'] = await shapesOf(ports.get(server)?.admin ?? 0)
  }
  return shapes
}

it('responds with the same JSON structure as Apache ZooKeeper in every server role', async () => {
  if (process.env['ZAB_GOLDEN'] === 'write')
    writeFileSync(golden, `${JSON.stringify(await observe('apache'), undefined, 2)}\n`)
  const theirs = JSON.parse(readFileSync(golden, 'utf8')) as Shapes
  const ours = await observe('zab')
  expect(Object.keys(theirs).toSorted()).toEqual(['follower', 'leader', 'observer'])
  for (const role of Object.keys(theirs))
    for (const { names } of commands) {
      const [name] = names
      expect({ role, name, shape: ours[role]?.[name] }).toEqual({ role, name, shape: theirs[role]?.[name] })
      const order = (shapes: Shapes): readonly string[] => Object.keys(shapes[role]?.[name] ?? {})
      expect([role, name, ...order(ours)]).toEqual([role, name, ...order(theirs)])
    }
})

it('distinguishes responses whose JSON structure differs', () => {
  const shape = shapeOf(parse('{\n  "a" : 0.0,\n  "b" : { "7" : [ 1 ] }\n}'), [])
  expect(shape).toEqual({ a: 'string', b: { '*': ['number'] } })
  expect(shape).not.toEqual(shapeOf(parse('{\n  "a" : 0,\n  "b" : { "7" : [ 1 ] }\n}'), []))
})
