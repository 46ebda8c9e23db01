/** Tests which differences between two files of zoo.cfg show in the settings that servers compare. */
import { expect, it } from 'vitest'
import { isSecretKey, ROWS } from '../../src/configuration/keys.js'
import { parse } from '../../src/configuration/zoo-cfg.js'
import { value } from '../support/decoded.js'

const sharedIn = (lines: string) =>
  value(parse(`dataDir=/data\nclientPort=2181\ntickTime=2000\n${lines}`, 'zoo.cfg')).settings.shared

it.each([
  ['syncLimit=7', '', ['syncLimit']],
  ['skipACL=yes\njute.maxbuffer=2000000', '', ['jute.maxbuffer', 'skipACL']],
  ['superUser=alice', 'superUser=bob', ['superUser']],
  ['superUser=alice', '', ['superUser']],
  ['maxSessionTimeout=40000\nskipACL=no\nzookeeper.jute.maxbuffer=0xfffff', '', []],
  ['enforce.auth.schemes=ip,digest', 'enforce.auth.schemes=digest, ip', []],
  ['snapCount=5000\ndataLogDir=/log\nadmin.serverPort=8081', '', []],
])('finds between %j and %j a difference in %j', (one, other, keys) => {
  const [first, second] = [sharedIn(one), sharedIn(other)]
  expect(Object.keys(first).filter((key) => first[key] !== second[key])).toEqual(keys)
})

it('has no secret, and no name of a superuser', () => {
  expect(ROWS.filter(({ name, sharing }) => sharing !== undefined && isSecretKey(name))).toEqual([])
  expect(JSON.stringify(sharedIn('superUser=alice\nX509AuthenticationProvider.superUser=CN=alice'))).not.toContain(
    'alice',
  )
})
