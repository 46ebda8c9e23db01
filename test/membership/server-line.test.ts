/** Tests that valid server lines round-trip and that errors name the invalid part. */
import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { parseMemberLine, parseServerLine, renderServerLine } from '../../src/membership/server-line.js'
import { messageWith } from '../support/messages.js'
import { ensemble } from './arbitraries.js'

describe('a server line', () => {
  it('keeps the first occurrence of a duplicate address', () => {
    expect(parseServerLine(1, 'a:1:2|b:3:4|a:1:2')).toEqual(parseServerLine(1, 'a:1:2|b:3:4'))
  })

  it('round-trips with and without its server.N key', { tags: 'gate' }, async () => {
    await fc.assert(
      fc.property(ensemble, ({ members }) => {
        for (const member of members) {
          expect(parseServerLine(member.id, renderServerLine(member))).toEqual({ _tag: 'Right', right: member })
          const line = ` server.${member.id} = ${renderServerLine(member)} `
          expect(parseMemberLine(line)).toEqual({ _tag: 'Right', right: member })
        }
      }),
    )
  })

  it('defaults to the participant role and the wildcard client host', () => {
    expect(parseMemberLine('server.4=h:1:2;2181')).toMatchObject({
      right: { id: 4, role: 'participant', host: 'h', clientAddress: { host: '0.0.0.0', port: 2181 } },
    })
  })

  it.each([' ', ','])('does not take a second server after %j for a third field', (separator) => {
    const parsed = parseServerLine(1, `a:1:2;3${separator}server.2=b:1:2;3`)
    expect(parsed).toMatchObject({ left: { remedy: expect.not.stringContaining('secureClientPort') } })
  })

  it.each(['h:1:2;3;4', 'h:1:2;;h:4'])('names secureClientPort for the third field of %s', (line) => {
    expect(parseServerLine(1, line)).toMatchObject({ left: { remedy: messageWith('secureClientPort') } })
  })

  it.each([
    ['server=h:1:2', ['server=h:1:2']],
    ['server.x=h:1:2', ['server.x']],
    ['server.99999999999999999=h:1:2', ['server.99999999999999999']],
    ['group.1=1', ['group.1']],
    ['server.1', ['server.1']],
    ['server.1=h:1', ['"h:1"']],
    ['server.1=h:1:2;3;4', ['"h:1:2;3;4"']],
    ['server.1=h:1:2||i:1:2', ['""']],
    [`server.1=${'h:1:2|'.repeat(17)}`, [16]],
    ['server.1=h:7:7', [7]],
    ['server.1=h:1:2:leader', ['"leader"']],
    ['server.1=h:1:2;0', ['"0"']],
    ['server.1=h:1:70000', [1, 65535]],
  ])('%s is rejected', (line, values) => {
    expect(parseMemberLine(line)).toMatchObject({ left: { reason: messageWith(...values) } })
  })
})
