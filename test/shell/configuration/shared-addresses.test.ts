/** Two server lines at one place are told of with both lines; the server starts, as one of ZooKeeper's does. */
import { describe, expect, it } from 'vitest'
import { showError } from '../../../src/service/configuration/error.js'
import { parse } from '../../../src/shell/configuration/zoo-cfg.js'
import { problem, summarize } from './problems.js'

const warnings = (...servers: readonly string[]) => {
  const lines = ['dataDir=/d', 'initLimit=1', 'syncLimit=1', 'multiAddress.enabled=true', ...servers]
  const result = parse(lines.join('\n'), 'zoo.cfg')
  if (result._tag === 'Left') throw new Error(result.left.map(showError).join('\n'))
  return result.right.warnings.map(summarize)
}

describe('server lines', () => {
  it.each([
    ['one quorum address', 'a:1:2', 'a:1:3', 'a:1'],
    ['one election address', 'a:1:2', 'a:3:2', 'a:2'],
    ['one for both', 'a:1:2', 'a:2:3', 'a:2'],
    ['one host in two spellings', '[::1]:1:2', '[0:0::1]:1:2', '[0:0::1]:1'],
    ['one of several addresses', 'a:1:2|b:1:2', 'c:1:2|B.:1:2', 'B.:1'],
  ])('with %s are warned of', (_, one, other, address) => {
    const found = warnings(`server.1=${one}`, `server.2=${other}`)
    expect(found).toEqual([problem('Warning zoo.cfg:6 server.2', address, 'server.1', 5)])
  })

  it('are told of by the order of the file, each once', () => {
    const found = warnings('server.3=a:1:2', 'server.1=a:1:2', 'server.2=a:1:2')
    expect(found).toEqual([
      problem('Warning zoo.cfg:6 server.1', 'server.3', 5),
      problem('Warning zoo.cfg:7 server.2', 'server.3', 5),
    ])
  })

  it('at places of their own are not, nor those that name no machine', () => {
    expect(warnings('server.1=a:1:2', 'server.2=b:1:2', 'server.3=a:3:4')).toEqual([])
    expect(warnings('server.1=0.0.0.0:1:2', 'server.2=[::]:1:2', 'server.3=c:1:2')).toEqual([])
  })
})
