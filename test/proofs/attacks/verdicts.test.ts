/**
 * Reads each counterexample as a reader does, and checks its verdict against the proposals and deliveries that its
 * numbered lines show. The check uses neither the formulas of the properties nor the state of the system.
 */
import { readFileSync, readdirSync } from 'node:fs'
import { describe, expect, it } from 'vitest'

const folder = new URL('../induction/golden/', import.meta.url)
const read = (file: string): string => readFileSync(new URL(file, folder), 'utf8')

interface Event {
  readonly server: string
  readonly verb: string
  readonly zxid: string
}

const eventsIn = (text: string): readonly Event[] =>
  text.split('\n').flatMap((line) => {
    const server = /^[> ] [ \d]\d\. Server (\d) /.exec(line)?.[1]
    const [, verb = '', zxid] = / (proposes|delivers) (\d:\d)/.exec(line) ?? []
    return server === undefined || zxid === undefined ? [] : [{ server, verb, zxid }]
  })

/** Checks whether the steps shown violate the named property, with the servers and zxids that the verdict cites. */
const isVerdictTrue = (text: string): boolean => {
  const [, property = '', facts = ''] = /^Violated: ([a-z ]+), because (.*)$/m.exec(text) ?? []
  const [n = '', m = ''] = [...facts.matchAll(/server (\d)/g)].map(([, server]) => server)
  const [t = '', u = ''] = facts.match(/\d:\d/g) ?? []
  const events = eventsIn(text)
  const proposals = events.filter(({ verb }) => verb === 'proposes')
  const proposed = proposals.map(({ zxid }) => zxid)
  const deliveredBy = (server: string | undefined, among = events): readonly string[] =>
    among.filter((event) => event.verb === 'delivers' && event.server === server).map(({ zxid }) => zxid)
  const hasOnly = (server: string, one: string, other: string): boolean =>
    deliveredBy(server).includes(one) && !deliveredBy(server).includes(other)
  const isInOrder = (zxids: readonly string[]): boolean => zxids.includes(t) && zxids.indexOf(t) < zxids.lastIndexOf(u)
  const skips = (server: string): boolean => deliveredBy(server).includes(u) && !isInOrder(deliveredBy(server))
  switch (property) {
    case 'integrity':
      return deliveredBy(n).includes(t) && !proposed.includes(t)
    case 'total order':
      return t !== u && isInOrder(deliveredBy(n)) && skips(m)
    case 'agreement':
      return hasOnly(n, t, u) && hasOnly(m, u, t)
    case 'local primary order':
      return isInOrder(proposed) && skips(n)
    case 'primary integrity': {
      const proposal = proposals.find(({ zxid }) => zxid === u)
      if (proposal === undefined || Number.parseInt(u) <= Number.parseInt(t)) return false
      const before = events.slice(0, events.indexOf(proposal))
      return deliveredBy(n).includes(t) && !deliveredBy(proposal.server, before).includes(t)
    }
    default:
      return false
  }
}

describe('the verdict of a counterexample', () => {
  it('follows from the steps shown', () => {
    const files = readdirSync(folder)
    expect(files).not.toEqual([])
    expect(files.filter((file) => !isVerdictTrue(read(file)))).toEqual([])
  })

  it.each([
    ['deliver-the-entry-is-in-the-log', 'Server 1 proposes 1:1'],
    ['deliver-not-delivered-yet', 'Server 2 delivers 1:2'],
    ['crash-loses-nothing-durable', 'Server 2 delivers 1:1'],
    ['deliver-earlier-entries-of-the-log-are-delivered', 'Server 2 delivers 1:1'],
    ['propose-the-epoch-is-established', 'Server 2 delivers 1:1'],
  ])('of %s is false after the extra step "%s", but not after an unrelated one', (name, step) => {
    expect(isVerdictTrue(`   0. ${step}.\n${read(`${name}.txt`)}`)).toBe(false)
    expect(isVerdictTrue(`   0. Server 4 delivers 4:1.\n${read(`${name}.txt`)}`)).toBe(true)
  })
})
