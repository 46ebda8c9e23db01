/** Tests addresses as users type them, and that an error points to the mistake. */
import { expect, it } from 'vitest'
import { isUrl, parseTypedAddress } from '../../src/addresses/typed-address.js'
import { messageWith } from '../support/messages.js'

const SYNTAX = 'HOST:PORT'
const parse = (text: string) => parseTypedAddress(text, 2, SYNTAX)

it.each([
  [' host ', 'host', []],
  ['host:1', 'host', [1]],
  ['host:1:65535', 'host', [1, 65_535]],
  ['[fd00::1]:2181', 'fd00::1', [2181]],
  ['server.example:1', 'server.example', [1]],
  ['a=b', 'a=b', []],
])('accepts %j', (text, host, ports) => {
  expect(parse(text)).toMatchObject({ right: { host, ports } })
})

it.each(['', 'a b', 'host:0', 'host:1:x', 'host:1:2:3', '[::1', 'host:1;'])('shows the valid forms for %j', (text) => {
  expect(parse(text)).toMatchObject({ left: messageWith(`"${text}"`, SYNTAX) })
})

it.each([
  ['zk+tls://host:1', / zk\+tls:\/\/,/],
  ['host:2181/app/a', / \/app\/a,/],
  ['server.1=host:1:2', 'server.N='],
  ['fd00::1', '[::1]:2181'],
  ['1:2:3:4:5:6:7:8:2181', '[::1]:2181'],
  ['a:2181 b:2181', '"a:2181 b:2181"'],
  ['a:1; b', '"a:1; b"'],
])('gives specific advice for %j instead', (text, fact) => {
  expect(parse(text)).toMatchObject({ left: messageWith(fact) })
  expect(parse(text)).toMatchObject({ left: expect.not.stringContaining(SYNTAX) })
})

it('takes only a text that starts with a scheme for a URL', () => {
  const urls = [' HTTP://a', 'z://a', 'zk-2.x://a']
  expect([...urls, '2k://a', 'a b://c', 'a:/b', '://a'].filter(isUrl)).toEqual(urls)
})
