/** Tests the file of `reconfig -file`. No slip in it may remove a server. */
import * as fc from 'fast-check'
import { isRight } from 'fp-ts/lib/Either.js'
import { expect, it } from 'vitest'
import { parseMembersFile } from '../../src/configuration/members-file.js'
import { cover } from '../support/cover.js'
import { value } from '../support/decoded.js'
import { errorsIn, problem } from './problems.js'
import { withTypo } from './written-files.js'

const TWO = 'server.1=a:1:2;3\nserver.2=b:1:2;3\n'
const THREE = `${TWO}server.3=c:1:2;3\n`
const read = (text: string) => parseMembersFile(text, 'file')

it.each([
  `${TWO}  server.3 = c:1:2;3`,
  `${TWO}server.3:c:1:\\\n  2;3`,
  THREE.replaceAll('\n', '\r'),
  `tickTime=2000\n# server.4=d:1:2;3\n${THREE}${THREE}version=100000000`,
])('finds three members in %j', (text) => {
  expect(read(text)).toEqual(read(THREE))
  expect(value(read(text)).members).toHaveLength(3)
})

it('keeps groups and weights', () => {
  expect(value(read(`${TWO}group.1=1:2\nweight.2=5`)).quorums).toMatchObject({
    groups: [{ members: [{ weight: 1 }, { weight: 5 }] }],
  })
})

it.each([
  [`${TWO}Server.3=c:1:2;3`, problem('Invalid file:3 Server.3', 'server.3')],
  [`${TWO}server.2=c:1:2;3`, problem('Invalid file:3 server.2', 2)],
  ['server.1=a:1:2;3,server.2=b:1:2;3', problem('Invalid file:1 server.1')],
  ['dynamicConfigFile=other', problem('Missing file:0 server.1', 'dynamicConfigFile')],
])('refuses %j', (text, expected) => {
  expect(errorsIn(read(text))).toEqual([expected])
})

it('keeps every member after a typo, or refuses the file', async () => {
  const classify = cover({ isRead: 10, isRefused: 20 })
  await fc.assert(
    fc.property(withTypo(fc.constant(THREE), Array.from(' \t\n\\=.xS1\u200b\xa0')), (text) => {
      const found = read(text)
      classify({ isRead: isRight(found), isRefused: !isRight(found) })
      if (isRight(found)) expect(found.right.members).toHaveLength(3)
    }),
    { numRuns: 300 },
  )
})
