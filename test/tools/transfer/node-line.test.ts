/** Tests the line format of `zab cli dump` and `zab cli load`. */
import { isRight, left } from 'fp-ts/lib/Either.js'
import { expect, it } from 'vitest'
import { MAX_NODE_LINE_BYTES, readNodeLine, showNodeLine } from '../../../tools/transfer/node-line.js'
import { LARGEST_MAX_BUFFER_BYTES } from '../../../src/configuration/limits.js'
import type { Acl } from '../../../src/service/acl.js'
import { OPEN } from '../../../src/service/acl.js'
import { clientStat, ttlOwner, ZERO_STAT } from '../../../src/service/stat.js'

const stat = clientStat(ZERO_STAT, 0, 0)
const SECRET: readonly Acl[] = [{ permissions: 5, id: { scheme: 'x509', id: 'CN=a,O=b' } }]

it.each([
  ['/a', null, OPEN, '{"path":"/a","data":null}'],
  ['/a', new TextEncoder().encode('ä\n'), OPEN, '{"path":"/a","data":"ä\\n"}'],
  ['/a', new TextEncoder().encode('\ufffd😀'), OPEN, '{"path":"/a","data":"\\ufffd😀"}'],
  ['/a', new Uint8Array([0, 255]), SECRET, '{"path":"/a","base64":"AP8=","acl":["x509:CN=a,O=b:cr"]}'],
])('round-trips node %s with data %j', (path, data, acl, line) => {
  expect(showNodeLine(path, data, acl, stat)).toBe(line)
  const node = readNodeLine(line)
  expect(isRight(node) && node.right).toMatchObject({ path, data, acl: acl === OPEN ? undefined : acl })
})

it('accepts U+FFFD, which tools such as jq write without an escape', () => {
  expect(readNodeLine('{"path":"/a","data":"\ufffd"}')).toEqual(readNodeLine('{"path":"/a","data":"\\ufffd"}'))
})

it('fits the largest value into a line, even if JSON would escape each of its bytes', { tags: 'gate' }, () => {
  const share = 7
  const line = showNodeLine('/a', new Uint8Array(Math.ceil(LARGEST_MAX_BUFFER_BYTES / share)), OPEN, stat)
  expect(share * line.length).toBeLessThan(MAX_NODE_LINE_BYTES)
})

it('writes and reads an empty ACL as the open ACL, which servers accept', () => {
  expect(showNodeLine('/a', null, [], stat)).toBe(showNodeLine('/a', null, OPEN, stat))
  expect(readNodeLine('{"path":"/a","data":null,"acl":[]}')).toEqual(readNodeLine('{"path":"/a","data":null}'))
})

it('exports the TTL that is encoded in ephemeralOwner', () => {
  expect(showNodeLine('/a', null, OPEN, { ...stat, ephemeralOwner: ttlOwner(7n) })).toContain('"ttlMs":7')
})

it.each([
  ['{"path":"/a"', /JSON/],
  ['{"path":"/a"}', /data.*base64/],
  ['{"path":"/a","data":"","base64":""}', /data.*base64/],
  ['{"path":"/a","data":"\\ud800"}', /^data:/],
  ['{"path":"/a","base64":"a_=="}', /^base64:/],
  ['{"path":"/a","data":"","acl":["x"]}', /^acl:.*\bx\b.*scheme:id:perm/],
  ['{"path":"/a","data":"","kind":"container","ttlMs":5}', /container/],
  ['{"path":"/a","data":"","color":5}', /^color:/],
  ['{"path":5,"data":""}', /^path:.*\b5\b/],
])('rejects the line %s', (line, values) => {
  expect(readNodeLine(line)).toEqual(left(expect.stringMatching(values)))
})
