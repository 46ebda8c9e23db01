/** Spells connect strings and ACLs in the ways that docs/client.md allows, and with typical mistakes. */
import { type Either, isRight } from 'fp-ts/lib/Either.js'
import { parseAcls, showAcl } from '../../../../src/client/acl-text.js'
import { parseConnectString, showConnectString } from '../../../../src/client/connect-string.js'
import { permission } from '../../../../src/service/acl.js'
import { isSameValue } from '../../../world/equality.js'
import { pick, shuffle } from '../../../world/random.js'
import type { Stage } from './stage.js'

const { ADMIN, CREATE, DELETE, READ, WRITE } = permission
const LETTERS = Object.entries({ c: CREATE, d: DELETE, r: READ, w: WRITE, a: ADMIN })
const DEFAULT_PORT = 2181

export const tryTexts = ({ log, random }: Stage): void => {
  /** Without a meaning, the text must be refused. */
  const check = <A>(parse: (text: string) => Either<string, A>, text: string, meaning?: A): void => {
    const parsed = parse(text)
    if (!isSameValue(isRight(parsed) ? parsed.right : undefined, meaning))
      log.report('CLIENT-CALL', `the client reads "${text}" as ${JSON.stringify(parsed)}`)
  }
  for (let count = 0; count < 10; count += 1) {
    const hosts = shuffle(random, ['zab1.example', '10.0.0.1', '::1', 'z']).slice(random.below(4))
    const servers = hosts.map((host) => ({ host, port: pick(random, [DEFAULT_PORT, 1, 65_535]) }))
    const entries = servers.map(({ host, port }) => {
      const name = host.includes(':') ? `[${host}]` : host
      return port === DEFAULT_PORT && random.below(2) === 0 ? name : `${name}:${port}`
    })
    const [list, chroot] = [entries.join(pick(random, [',', ' , ', ',,'])), pick(random, ['', '/a', '/app/a,b'])]
    const suffix = chroot || pick(random, ['', '/'])
    for (const text of [list + suffix, showConnectString({ servers, chroot })])
      check(parseConnectString, text, { servers, chroot })
    const local = servers.map(({ port }) => ({ host: '127.0.0.1', port }))
    check(parseConnectString, servers.map(({ port }) => port).join() + suffix, { servers: local, chroot })
    for (const mistake of ['/app/', '//', '/app,z:1/app', ',2181', ',z:0', ',z:65536', ',z:1:2', ',::1', ',zk://z:1'])
      check(parseConnectString, list + mistake)
    check(parseConnectString, suffix)

    const granted = LETTERS.filter(() => random.below(2) === 0)
    const id = { scheme: 'digest', id: pick(random, ['bob:hash=', 'b']) }
    const entry = { permissions: granted.reduce((all, [, bit]) => all | bit, 0), id }
    const text = `digest:${id.id}:${shuffle(random, granted)
      .map(([letter]) => letter)
      .join('')}`
    check(parseAcls, `${text}, ${showAcl(entry)}`, [entry, entry])
    for (const mistake of [`${text}x`, `${text},`, 'world:r']) check(parseAcls, mistake)
  }
}
