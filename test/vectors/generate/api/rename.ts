/**
 * Substitutes the server-chosen values in a message: zxids, times, session ids and passwords. Each value is eight
 * bytes, and a password counts as two values.
 */
import type { Zxid } from '../../../../src/core/zxid.js'
import type { ClientRequest, ConnectRequest } from '../../../../src/service/request.js'
import type { ClientMessage, MultiReadResult, MultiResult, ResponseBody } from '../../../../src/service/response.js'
import type { SessionId } from '../../../../src/service/session.js'
import type { Stat } from '../../../../src/service/stat.js'

export type Message = ConnectRequest | ClientRequest | ClientMessage

/** Returns the eight-byte replacement for a key, or undefined to keep the value. Zxid keys sort in zxid order. */
export type Rename = (key: string) => bigint | undefined

/** The key for the zxid in a reply header, which scenarios never check. */
export const HEADER = 'header'

export const substitute = (message: Message, rename: Rename): Message => {
  if (!('kind' in message)) return 'request' in message ? request(message, rename) : session(message, rename)
  switch (message.kind) {
    case 'ConnectResponse':
      return message.sessionId === 0n ? message : session(message, rename)
    case 'WatchNotification':
      return { ...message, zxid: header(message.zxid, rename) }
    case 'Reply':
      return {
        ...message,
        zxid: header(message.zxid, rename),
        body: message.body === undefined ? undefined : body(message.body, rename),
      }
  }
}

/** Returns all stats in a message. */
export const statsOf = (message: ClientMessage | undefined): readonly Stat[] => {
  const original = message?.kind === 'Reply' ? message.body : undefined
  if (original?.op === 'multi') return original.results.flatMap((result) => ('stat' in result ? [result.stat] : []))
  return original !== undefined && 'stat' in original ? [original.stat] : []
}

const request = (message: ClientRequest, rename: Rename): ClientRequest =>
  message.request.op === 'setWatches'
    ? {
        ...message,
        request: { ...message.request, relativeZxid: zxid(message.request.relativeZxid, rename) },
      }
    : message

const session = <M extends { readonly sessionId: SessionId; readonly password: Uint8Array }>(
  message: M,
  rename: Rename,
): M => ({
  ...message,
  sessionId: owner(message.sessionId, rename),
  password: Buffer.concat(
    [message.password.subarray(0, 8), message.password.subarray(8)].map((half) => passwordHalf(half, rename)),
  ),
})

const body = (original: ResponseBody, rename: Rename): ResponseBody => {
  const renamed = <R extends ResponseBody | MultiResult | MultiReadResult>(result: R): R =>
    'stat' in result ? { ...result, stat: stat(result.stat, rename) } : result
  if (original.op === 'multi') return { ...original, results: original.results.map(renamed) }
  if (original.op === 'multiRead') return { ...original, results: original.results.map(renamed) }
  return renamed(original)
}

/** Times are keyed by their transaction's zxid, because two transactions can have the same timestamp by chance. */
const stat = (original: Stat, rename: Rename): Stat => ({
  ...original,
  czxid: zxid(original.czxid, rename),
  mzxid: zxid(original.mzxid, rename),
  pzxid: zxid(original.pzxid, rename),
  ctimeMs: Number(rename(`time of ${keyOf(original.czxid)}`) ?? original.ctimeMs),
  mtimeMs: Number(rename(`time of ${keyOf(original.mzxid)}`) ?? original.mtimeMs),
  ephemeralOwner: owner(original.ephemeralOwner, rename),
})

const owner = (id: SessionId, rename: Rename): SessionId => (id === 0n ? id : (rename(`session ${id}`) ?? id))

const zxid = (value: Zxid, rename: Rename): Zxid => zxidOf(rename(keyOf(value))) ?? value

const header = (value: Zxid, rename: Rename): Zxid => zxidOf(rename(HEADER)) ?? value

const zxidOf = (value: bigint | undefined): Zxid | undefined =>
  value === undefined
    ? undefined
    : { epoch: Number(BigInt.asIntN(32, value >> 32n)), counter: Number(BigInt.asUintN(32, value)) }

const keyOf = ({ epoch, counter }: Zxid): string =>
  `zxid ${String(epoch).padStart(10, '0')} ${String(counter).padStart(10, '0')}`

const passwordHalf = (half: Uint8Array, rename: Rename): Uint8Array => {
  const hex = Buffer.from(half).toString('hex')
  const other = rename(`password ${hex}`)
  return other === undefined ? half : Buffer.from(other.toString(16).padStart(16, '0'), 'hex')
}
