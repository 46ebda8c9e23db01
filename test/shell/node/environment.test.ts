/** Tests the properties of the `envi` command on imitated machines. */
import { syncBuiltinESMExports } from 'node:module'
import os from 'node:os'
import v8 from 'node:v8'
import { afterEach, expect, it, vi } from 'vitest'
import { environmentProperties } from '../../../src/shell/node/environment.js'

afterEach(() => {
  vi.restoreAllMocks()
  syncBuiltinESMExports()
})

const properties = (): Readonly<Record<string, string>> => {
  syncBuiltinESMExports()
  return Object.fromEntries(environmentProperties())
}

it.each([
  ['x64', 'amd64'],
  ['arm64', 'arm64'],
] as const)('shows the architecture %s as %s', (arch, shown) => {
  vi.spyOn(os, 'arch').mockReturnValue(arch)
  expect(properties()['os.arch']).toBe(shown)
})

it('shows the machine and the user, and the heap in whole mebibytes', () => {
  const sizes = { used_heap_size: 2.25 * 2 ** 20, total_heap_size: 7 * 2 ** 20, heap_size_limit: 2 ** 30 }
  const [heap, user] = [v8.getHeapStatistics(), { username: 'zab', uid: 1, gid: 1, shell: null, homedir: '' }]
  vi.spyOn(v8, 'getHeapStatistics').mockReturnValue({ ...heap, ...sizes })
  vi.spyOn(os, 'userInfo').mockReturnValue(user)
  vi.spyOn(os, 'homedir').mockReturnValue('/home/zab')
  expect(properties()).toMatchObject({
    ...{ 'host.name': os.hostname(), 'os.name': os.type(), 'os.version': os.release() },
    ...{ 'user.name': 'zab', 'user.home': '/home/zab', 'java.io.tmpdir': os.tmpdir(), 'java.compiler': '<NA>' },
    ...{ 'os.memory.free': '4MB', 'os.memory.total': '7MB', 'os.memory.max': '1024MB' },
  })
})

it('shows the uid of a user without a name or a home', () => {
  for (const name of ['userInfo', 'homedir'] as const) vi.spyOn(os, name).mockImplementation(() => expect.unreachable())
  expect(properties()).toMatchObject({ 'user.name': String(process.getuid?.()), 'user.home': '<NA>' })
})
