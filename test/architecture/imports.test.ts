/** Checks that each import rule detects an injected violation, and that an empty source tree fails the check. */
import { spawnSync } from 'node:child_process'
import { cpSync, mkdirSync, symlinkSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import { fileURLToPath } from 'node:url'
import { beforeEach, describe, expect, it } from 'vitest'
import { lastLine, numbersIn } from '../support/messages.js'
import { temporaryDirectory } from '../support/ensemble.js'

const root = fileURLToPath(new URL('../..', import.meta.url))

/** A tree in which every import is allowed. */
const CLEAN: Readonly<Record<string, string>> = {
  'src/core/zxid.ts': "import { right } from 'fp-ts/lib/Either.js'\nexport const a = right(1)\n",
  'src/service/tree.ts': "import { a } from '../core/zxid.js'\nexport const b = a\n",
  'src/server/server.ts': "import { b } from '../service/tree.js'\nexport const c = b\n",
  'src/wire/jute.ts': "import { c } from '../server/server.js'\nexport const d = c\n",
  'src/client/client.ts': "import { d } from '../wire/jute.js'\nexport const e = d\n",
  'src/shell/node/host.ts': "import 'node:fs'\nimport '../run.js'\n",
  'simulation/host/system/disk.ts': "import 'node:path'\nimport '../../../src/shell/run.js'\n",
  'src/shell/run.ts': "import 'node:stream'\nimport { d } from '../wire/jute.js'\nexport const f = d\n",
  'oracle/verdict.ts': "import { l } from '../simulation/museum.js'\nexport const n = l\n",
  'oracle/runners/probe.ts': "import { f } from '../../src/shell/run.js'\nexport const o = f\n",
  'tools/cli/main.ts': "import { f } from '../../src/shell/run.js'\nexport const g = f\n",
  'src/core/sequence.ts': 'export {}\n',
  'src/core/quorum.ts': 'export const q = 1\nexport type Q = number\n',
  'spec/zab.ts': "import '../src/core/sequence.js'\nimport { a } from '../src/core/zxid.js'\nexport const h = a\n",
  'spec/voters.ts': "import type { Q } from '../src/core/quorum.js'\nexport const v: Q = 1\n",
  'model/service.ts': "import { b } from '../src/service/tree.js'\nexport const i = b\n",
  'model/consistency/order.ts': 'export const j = 1\n',
  'src/wire/transaction.ts': "export { d } from './jute.js'\n",
  'simulation/world/net.ts': "import { d } from '../../src/wire/transaction.js'\nexport const k = d\n",
  // A folder and its subfolders may import each other.
  'simulation/world/world.ts': "import './net/a.js'\nexport {}\n",
  'simulation/world/net/a.ts': "import '../clock.js'\nexport {}\n",
  'simulation/world/clock.ts': 'export {}\n',
  'proofs/proof.ts': "import '../src/core/zxid.js'\nexport {}\n",
  'simulation/museum.ts': "import '../proofs/proof.js'\nimport { k } from './world/net.js'\nexport const l = k\n",
  'simulation/host/system/simulated-time.ts': "import 'node:timers'\nexport {}\n",
  'simulation/testing/index.ts': "import '../host/system/simulated-time.js'\nexport {}\n",
  'test/x.test.ts': "import 'vitest'\nimport { g } from '../tools/cli/main.js'\nexport const m = g\n",
}

let tree: string

const write = (file: string, text: string): void => {
  mkdirSync(path.dirname(path.join(tree, file)), { recursive: true })
  writeFileSync(path.join(tree, file), text)
}

const check = (directory: string) => {
  const { status, stdout, stderr } = spawnSync(process.execPath, [path.join(root, '.ci/imports.mjs'), directory], {
    encoding: 'utf8',
  })
  return { status, text: stdout + stderr }
}

beforeEach(() => {
  tree = temporaryDirectory()
  for (const file of ['package.json', 'tsconfig.json']) cpSync(path.join(root, file), path.join(tree, file))
  symlinkSync(path.join(root, 'node_modules'), path.join(tree, 'node_modules'))
})

describe('import rules', () => {
  it('accept a clean source tree and scan all of its modules', () => {
    for (const [file, text] of Object.entries(CLEAN)) write(file, text)
    const { status, text } = check(tree)
    const [modules, errors, warnings] = numbersIn(lastLine(text))
    expect([errors, warnings]).toEqual([0, 0])
    expect(modules).toBeGreaterThanOrEqual(Object.keys(CLEAN).length)
    expect(status).toBe(0)
  })

  it('fail when they find no modules', () => {
    write('tsconfig.json', '{ "include": ["elsewhere"] }')
    write('elsewhere/a.ts', 'export {}\n')
    const { status, text } = check(tree)
    // Modules, errors, warnings.
    expect(numbersIn(text).slice(-3)).toEqual([0, 0, 0])
    expect(status).toBe(1)
  })

  it('detect every kind of violation', () => {
    for (const [file, text] of Object.entries(CLEAN)) write(file, text)
    const injected: readonly (readonly [rule: string, file: string, text: string])[] = [
      ['core-is-self-contained', 'src/core/p1.ts', "import '../service/tree.js'"],
      ['text-is-self-contained', 'src/text/p51.ts', "import '../core/zxid.js'"],
      ['collections-are-self-contained', 'src/collections/p52.ts', "import '../core/zxid.js'"],
      ['addresses-on-text', 'src/addresses/p53.ts', "import '../core/zxid.js'"],
      ['membership-on-addresses', 'src/membership/p54.ts', "import '../service/tree.js'"],
      ['service-on-core', 'src/service/p2.ts', "import '../server/server.js'"],
      ['server-on-core-and-service', 'src/server/p3.ts', "import '../wire/jute.js'"],
      ['wire-on-values', 'src/wire/p4.ts', "import '../shell/run.js'"],
      ['client-on-wire', 'src/client/p5.ts', "import '../server/server.js'"],
      ['configuration-on-wire', 'src/configuration/p28.ts', "import '../client/client.js'"],
      ['admin-on-configuration', 'src/admin/p29.ts', "import '../client/client.js'"],
      ['pure-code-without-node', 'src/admin/p30.ts', "import 'node:os'"],
      ['src-imports-src', 'src/shell/p6.ts', "import '../../model/service.js'"],
      ['oracle-below-tools', 'oracle/p22.ts', "import '../tools/cli/main.js'"],
      ['spec-stands-alone', 'spec/p7.ts', "import { q } from '../src/core/quorum.js'\nexport const x = q"],
      [
        'spec-stands-alone',
        'spec/p42.ts',
        "import type { Q } from '../src/core/quorum.js'\nimport { q } from '../src/core/quorum.js'\nexport const x: Q = q",
      ],
      ['spec-below-all', 'spec/p43.ts', "import type { b } from '../src/service/tree.js'\nexport type X = typeof b"],
      ['spec-below-all', 'spec/p8.ts', "import '../model/service.js'"],
      ['model-on-pure-code', 'model/p9.ts', "import '../src/wire/jute.js'"],
      ['model-on-pure-code', 'model/p24.ts', "import '../simulation/world/net.js'"],
      ['simulation-below-oracle', 'simulation/p10.ts', "import '../oracle/verdict.js'"],
      ['search-is-generic', 'simulation/exploration/search.ts', "import '../../src/core/zxid.js'"],
      ['schedules-without-bytes', 'simulation/schedules/p41.ts', "import '../../src/wire/jute.js'"],
      ['testing-on-simulation', 'simulation/host/p37.ts', "import '../testing/index.js'"],
      ['testing-without-the-shell', 'simulation/testing/p38.ts', "import '../host/system/disk.js'"],
      ['shell-is-the-edge', 'simulation/world/p39.ts', "import '../../src/shell/run.js'"],
      ['pure-code-without-node', 'simulation/exploration/p40.ts', "import 'node:os'"],
      ['world-without-checkers', 'simulation/world/disks/p27.ts', "import '../p27.js'"],
      ['world-without-bytes', 'simulation/world/p45.ts', "import '../../src/wire/jute.js'"],
      ['proofs-on-pure-code', 'proofs/p11.ts', "import '../simulation/world/net.js'"],
      ['proofs-on-pure-code', 'proofs/p44.ts', "import '../spec/zab.js'"],
      ['proofs-on-pure-code', 'proofs/p25.ts', "import '../model/service.js'"],
      ['shell-is-the-edge', 'src/server/p12.ts', "import '../shell/run.js'"],
      ['shell-is-the-edge', 'src/client/p41.ts', "import '../transport/port.js'"],
      ['operator-without-the-shell', 'src/operator/p50.ts', "import '../shell/run.js'"],
      ['launcher-is-the-top', 'src/shell/p55.ts', "import '../launcher/plan.js'"],
      ['shell-without-the-system', 'src/launcher/plan.ts', "import 'node:fs'"],
      ['host-on-pure-code', 'src/host/host.ts', "import '../storage/log.js'"],
      ['storage-on-host', 'src/storage/log.ts', "import '../transport/port.js'"],
      ['transport-on-host', 'src/transport/port.ts', "import '../shell/run.js'"],
      ['transport-on-host', 'src/transport/node/tls.ts', "import '../../storage/log.js'"],
      ['client-without-the-server', 'src/client/node/connect.ts', "import '../../shell/run.js'"],
      ['node-host-is-injected', 'src/client/shell/session.ts', "import '../node/connect.js'"],
      ['shell-without-the-system', 'src/storage/files.ts', "import 'node:fs'"],
      ['node-host-is-injected', 'src/shell/p31.ts', "import './node/host.js'"],
      ['node-host-is-injected', 'simulation/host/p32.ts', "import '../../src/shell/node/host.js'"],
      [
        'services-on-simulated-time',
        'simulation/host/clients/recipes/services.ts',
        "import '../../../../src/shell/node/host.js'",
      ],
      ['shell-without-the-system', 'src/shell/p33.ts', "import 'node:fs'"],
      ['shell-without-the-system', 'src/shell/p34.ts', "import 'node:stream/promises'"],
      ['pure-code-with-pure-packages', 'src/shell/p35.ts', "import 'pino'"],
      ['simulated-host-without-the-system', 'simulation/host/p36.ts', "import 'node:net'"],
      ['cli-is-the-top', 'src/shell/p13.ts', "import '../../tools/cli/main.js'"],
      ['tests-are-leaves', 'tools/cli/p14.ts', "import '../../test/x.test.js'"],
      ['pure-code-without-node', 'src/core/p15.ts', "import type { Stats } from 'node:fs'\nexport type X = Stats"],
      ['pure-code-with-pure-packages', 'model/p16.ts', "import 'pino'"],
      ['core-with-fp-ts-only', 'src/core/p23.ts', "import 'pino'"],
      ['fast-check-for-schedules', 'simulation/testing/p21.ts', "import 'pino'"],
      ['testing-with-the-users-fast-check', 'simulation/testing/p21b.ts', "import 'fast-check'"],
      ['no-development-packages-at-run-time', 'tools/cli/p17.ts', "import 'yaml'"],
      ['no-cycles', 'src/core/p18.ts', "import { y } from './p18b.js'\nexport const x = (): unknown => y"],
      ['no-type-cycles', 'src/core/p19.ts', "import type { Y } from './p19b.js'\nexport type X = Y[]"],
      ['no-unresolvable', 'src/core/p20.ts', "import './nowhere.js'"],
    ]
    for (const [, file, text] of injected) write(file, `${text}\n`)
    write('simulation/world/p27.ts', "import '../checks/p27.js'\n")
    write('simulation/checks/p27.ts', 'export {}\n')
    write('src/core/p18b.ts', "import { x } from './p18.js'\nexport const y = (): unknown => x\n")
    write('src/core/p19b.ts', "import type { X } from './p19.js'\nexport type Y = X | number\n")
    const { status, text } = check(tree)
    for (const [rule, file] of injected) expect(text).toMatch(new RegExp(` ${rule}: .*${file}`))
    expect(status).toBe(1)
  })

  it('detect a cycle that mixes type imports and value imports', { tags: 'full' }, () => {
    write('src/core/a.ts', "import type { B } from './b.js'\nexport type A = B | 1\n")
    write('src/core/b.ts', "import { c } from './c.js'\nexport type B = typeof c\n")
    write('src/core/c.ts', "import type { A } from './a.js'\nexport const c: A[] = []\n")
    const { status, text } = check(tree)
    expect(text).toMatch(/ no-type-cycles: .*a\.ts/)
    expect(status).toBe(1)
  })

  it('detect a cycle between three folders even if their files form no cycle', () => {
    write('simulation/world/net/a.ts', "import type { B } from '../disks/b.js'\nexport type A = B\n")
    write('simulation/world/disks/b.ts', "import '../clocks/deep/c.js'\nexport type B = 1\n")
    write('simulation/world/clocks/deep/c.ts', "import '../../net/d.js'\n")
    write('simulation/world/net/d.ts', 'export {}\n')
    const { status, text } = check(tree)
    const [clocks, net, disks] = ['clocks', 'net', 'disks'].map((folder) => `simulation/world/${folder}`)
    expect(text).toContain(`no-folder-cycles: ${clocks} → ${net} → ${disks} → ${clocks}`)
    expect(text).toContain('simulation/world/net/a.ts → simulation/world/disks/b.ts')
    expect(status).toBe(1)
  })
})
