/** Builds the requests and steps of the tables in this directory. ../known.ts lists the cases that they leave out. */
import { OPEN } from '../../../../src/service/acl.js'
import type { CreateOperation, MultiOperation, Request } from '../../../../src/service/request.js'
import { encodeRequestBody, opcodeOf } from '../../../../src/wire/client.js'
import { Writer } from '../../../../src/wire/jute.js'
import type { DifferentialStep } from '../step.js'
import { hexOf, ROOT } from '../step.js'

export const NODE = `${ROOT}/a`

/** This TTL outlasts any run, because expiry times are not compared. */
export const TTL_MS = 36_000_000n

export const text = (value: string): Uint8Array => new TextEncoder().encode(value)

type Fields = Partial<Pick<CreateOperation, 'data' | 'acl' | 'flags'>>
type Write = Extract<MultiOperation, Request>

export const create = (path: string, fields: Fields = {}): CreateOperation => ({
  op: 'create',
  path,
  data: null,
  acl: OPEN,
  flags: 0,
  ...fields,
})
export const setData = (path: string, data = '', version = -1): Write => ({
  op: 'setData',
  path,
  data: text(data),
  version,
})
export const remove = (path: string, version = -1): Write => ({ op: 'delete', path, version })
export const getData = (path: string): Request => ({ op: 'getData', path, watch: true })
export const multi = (...operations: readonly MultiOperation[]): Request => ({ op: 'multi', operations })

/** Returns a request for each create opcode. */
export const creationsOf = (path: string, fields: Fields = {}): readonly CreateOperation[] => [
  create(path, fields),
  { ...create(path, fields), op: 'create2' },
  { ...create(path, { flags: 4, ...fields }), op: 'createContainer' },
  { ...create(path, { flags: 5, ...fields }), op: 'createTTL', ttlMs: TTL_MS },
]

/** Returns requests of all kinds that create, read, change and finally delete a node. */
export const requestsFor = (path: string): readonly Request[] => [
  ...creationsOf(path),
  ...(['exists', 'getData', 'getChildren', 'getChildren2'] as const).map((op) => ({ op, path, watch: true })),
  ...(['getACL', 'getAllChildrenNumber', 'sync'] as const).map((op) => ({ op, path })),
  { op: 'getEphemerals', prefix: path },
  {
    op: 'multiRead',
    operations: [
      { op: 'getData', path },
      { op: 'getChildren', path },
    ],
  },
  setData(path, 'data'),
  multi({ op: 'check', path, version: -1 }, setData(path)),
  multi(remove(path), create(path)),
  { op: 'setACL', path, acl: OPEN, version: -1 },
  remove(path),
]

/** Sends each request in a step of its own. */
export const send = (requests: readonly Request[], on = 0): readonly DifferentialStep[] =>
  requests.map((request) => ({ kind: 'requests', on, requests: [request] }))

export type Frame = Extract<DifferentialStep, { readonly kind: 'frame' }>

export const frame = (opcode: number, body: string): Frame => ({ kind: 'frame', on: 0, opcode, body })

export const frameOf = (request: Request): Frame => {
  const writer = new Writer()
  encodeRequestBody(writer, request)
  return frame(opcodeOf(request), hexOf(writer.written()))
}
