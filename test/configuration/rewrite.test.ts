/** Tests how a server updates the server lines in zoo.cfg, and which request it names if they differ (RECFG-9). */
import { right } from 'fp-ts/lib/Either.js'
import { describe, expect, it } from 'vitest'
import { GENERATED_HEADER } from '../../src/configuration/generated.js'
import { describeDifference, isOutdated, rewriteOf } from '../../src/configuration/rewrite.js'
import { value } from '../support/decoded.js'
import { committed, HEAD, line, lines, settingsOf } from './server-lines-fixtures.js'

describe('a committed configuration', () => {
  const rewrite = (text: string, members: string, previous = text) =>
    rewriteOf(
      settingsOf(text),
      { path: 'zoo.cfg', text: HEAD + text, dynamic: undefined },
      committed(previous, 1),
      committed(members),
    )
  const alias = `${line(1)}# why\\\n\n server.2 : alias:\\\n  7:8\n`

  it.each([
    ['keeps comments and addresses', `${alias}snapCount=9`, lines(1, 2, 3), `${alias}${line(3)}snapCount=9\n`],
    [
      'deletes a continued line',
      `${lines(1, 2)}server.3=h3:\\\n 1:2;3\n`,
      lines(1, 2),
      `${lines(1, 2)}# removed: ${line(3)}`,
    ],
    ['deletes a repeated line', lines(1, 2, 3, 3), lines(1, 2), lines(1, 2) + `# removed: ${line(3)}`.repeat(2)],
    ['deletes the comment of a member', `# removed: ${lines(3, 1, 2)}`, lines(1, 2, 3), lines(1, 2, 3)],
    [
      'changes a role',
      `peerType=observer\nserver.1=own:1:2:observer\n${lines(2, 3)}`,
      lines(1, 2, 3),
      `peerType=participant\nserver.1=own:1:2:participant\n${lines(2, 3)}`,
    ],
    [
      'keeps groups',
      `${lines(1, 2)}group.1=1:2\n`,
      `${lines(1, 2)}${line(3, 'observer')}group.1=1:2`,
      `${lines(1, 2)}group.1=1:2\n${line(3, 'observer')}`,
    ],
  ])('%s', (_, before, members, after) => {
    expect(rewrite(before, members)).toEqual(right({ files: { path: 'zoo.cfg', text: HEAD + after } }))
  })

  it.each([
    ['records a removed server whose line is gone', lines(1, 2), `${lines(1, 2)}# removed: ${line(3)}`],
    ['records no server that has never joined', lines(1, 2, 3, 4), `${lines(1, 2)}# removed: ${line(3)}# ${line(4)}`],
  ])('%s', (_, before, after) => {
    expect(rewrite(before, lines(1, 2), lines(1, 2, 3))).toMatchObject(right({ files: { text: HEAD + after } }))
  })

  it('protects the last voter from an empty disk, even if the other line is gone', () => {
    const text = expect.stringContaining('db.autocreate=false')
    expect(rewrite(line(1), line(1), lines(1, 2))).toMatchObject(right({ files: { text } }))
  })

  it.each([
    [`server.1=0.0.0.0:1:2\n${line(2)}`, line(1) + line(2, 'observer')],
    [lines(1, 2), `${lines(1, 2)}server.3=0.0.0.0:1:2`],
    [lines(1, 2), `${lines(1, 2)}server.3=a:1:2|b:1:2`],
  ])('is not written if the server could not start with it: %j, %j', (before, members) => {
    expect(rewrite(before, members)._tag).toBe('Left')
  })
})

describe('the lines of a server that has recorded the committed members', () => {
  const GUARD = 'db.autocreate=false\n'
  const members = committed(lines(1, 2))
  const textAfter = (header: string, text: string, known = members) => {
    const files = { path: 'zoo.cfg', text: header + HEAD + text, dynamic: undefined }
    return value(rewriteOf(settingsOf(text), files, members, members, known.members)).files?.text.split(HEAD)[1]
  }

  it.each([
    ['stay as they are', lines(1, 2) + GUARD, undefined],
    ['forbid another first start', lines(1, 2), lines(1, 2) + GUARD],
    ['regain a deleted member', lines(1) + GUARD, lines(1, 2) + GUARD],
    ['record any other server as removed', lines(1, 2, 3) + GUARD, `${lines(1, 2)}# removed: ${line(3)}${GUARD}`],
  ])('%s in a file from zab init, and never change in another', (_, before, after) => {
    expect([textAfter(GENERATED_HEADER, before), textAfter('', before)]).toEqual([after, undefined])
  })

  it('record each removed server that it remembers once', () => {
    const known = committed(lines(1, 2, 3, 4))
    const after = `${lines(1, 2)}# removed: ${line(3)}# removed: ${line(4)}${GUARD}`
    expect(textAfter(GENERATED_HEADER, lines(1, 2, 3) + GUARD, known)).toBe(after)
    expect(textAfter(GENERATED_HEADER, after, known)).toBeUndefined()
  })
})

describe('the warning about other lines', () => {
  const warningOf = (text: string, members = lines(1, 2, 3)) => describeDifference(settingsOf(text), committed(members))

  it.each([
    [lines(1), '-remove 2'],
    [lines(1, 2, 4), '-remove 3'],
    [lines(1, 2, 3, 4), `-add '${line(4).trim()}'`],
    [`${lines(1, 2)}server.3=alias:1:2:observer`, `-add '${line(3, 'observer').trim()}'`],
  ])('names one conditional request for %j', (text, change) => {
    expect(warningOf(text)).toContain(`"reconfig -v 100000002 ${change}"`)
  })

  it.each([
    [lines(1, 2, 3), line(4, 'observer')],
    [lines(1, 2, 3) + line(4, 'observer'), line(4)],
    [lines(1), line(4)],
  ])('with TLS and the members %j, names a request that adds %j', (members, added) => {
    const listed = members.replace(line(4, 'observer'), '') + line(4)
    const warning = describeDifference({ ...settingsOf(listed), serversSpeakTls: true }, committed(members))
    expect(warning).toContain(`-add '${added.trim()}'`)
  })

  it.each(['group.1=1:2:3', `# removed: server.4=old:1:2\n${line(4)}`])('names no request for %j', (more) => {
    expect(warningOf(lines(1, 2, 3) + more)).not.toMatch('"reconfig')
  })

  it("ignores addresses, and a non-member's lines", () => {
    expect(warningOf(lines(1, 2, 3).replace('h2', 'alias'))).toBeUndefined()
    expect(warningOf(lines(1, 2, 3), lines(2, 4))).toBeUndefined()
  })
})

it.each([
  ['the members', lines(1, 2, 4), [], false],
  ['the next server', lines(1, 2, 4, 5), [], false],
  ['the next server in place of a member', lines(1, 2, 5), [], true],
  ['two more servers', lines(1, 2, 4, 5, 6), [], true],
  ['a server with a lower id', lines(1, 2, 3, 4), [], true],
  ['a removed server', lines(1, 2, 4, 5), [5], true],
  ['another role', lines(1, 2) + line(4, 'observer'), [], true],
])('decides whether hand-written lines are outdated if they list %s', (_, text, removed, expected) => {
  const known = committed(lines(1, 2, 4, ...removed)).members
  expect(isOutdated(committed(text), committed(lines(1, 2, 4)), known)).toBe(expected)
})
