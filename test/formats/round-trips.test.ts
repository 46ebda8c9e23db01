/**
 * Each reader returns what its writer wrote, over the full range of values. This file has the text formats. The binary
 * codecs, zoo.cfg and the configuration texts have their properties next to their other tests.
 */
import * as fc from 'fast-check'
import { map } from 'fp-ts/lib/Either.js'
import { describe, expect, it } from 'vitest'
import { drawCommands } from '../../simulation/schedules/workloads/workloads.js'
import type { CheckResult } from '../../oracle/report/results.js'
import { renderJson } from '../../oracle/report/json.js'
import { SequenceGenerator } from '../../oracle/runners/peer/scenarios/generator.js'
import { parseSequence, showSequence } from '../../oracle/runners/peer/scenarios/steps.js'
import { readScript } from '../../oracle/runners/peer/walk.js'
import { readZxid } from '../../oracle/trace/line.js'
import type { Verdict } from '../../oracle/verdict.js'
import { makeRandom } from '../../simulation/world/random.js'
import { parseAcl, showAcl } from '../../src/client/acl-text.js'
import { fromServer, parseConnectString, toServer } from '../../src/client/connect-string.js'
import * as Zxids from '../../src/core/zxid.js'
import { permission } from '../../src/service/acl.js'
import { parseHostAndPort, showAddress } from '../../src/addresses/host-port.js'
import { fromBytes, parseDirectives, quote, renderDirectives } from '../../src/service/sasl/directives.js'
import { parseQuota, showQuota } from '../../tools/cli/client/quota-nodes.js'
import { dynamicFileName, versionOfName } from '../../src/configuration/dynamic-file.js'
import { parseAddress } from '../../src/transport/address.js'
import { fileName, filesOf } from '../../src/storage/files/names.js'
import { BLANK, decodeSuperblock, encodeSuperblock, type Superblock } from '../../src/storage/superblock/superblock.js'
import { packToken, unpackToken } from '../../tools/cli/fuzz/token.js'
import { packInBrowser, unpackInBrowser } from '../../tools/explainer/token.js'
import { readNodeLine, showNodeLine } from '../../tools/transfer/node-line.js'
import { drawSchedule } from '../oracle/runners/schedule.js'
import { address, configuration } from '../membership/arbitraries.js'
import * as Wire from '../wire/arbitraries.js'
import { parseReport } from '../support/json-report.js'

const FEW = { numRuns: 20 }

const roundTrips = <A>(values: fc.Arbitrary<A>, through: (value: A) => unknown, runs = {}): Promise<void> =>
  fc.assert(
    fc.property(values, async (value) => {
      expect(await through(value)).toEqual(value)
    }),
    runs,
  )

/** Like `roundTrips`, for a reader that returns an Either. */
const parsesBack = <A>(values: fc.Arbitrary<A>, through: (value: A) => unknown, runs = {}): Promise<void> =>
  roundTrips(
    values.map((value) => ({ _tag: 'Right', right: value })),
    ({ right: value }) => through(value),
    runs,
  )

const seed = fc.integer({ min: 0, max: 2 ** 32 - 1 })
const anyText = fc.oneof(
  fc.string({ unit: 'binary' }),
  fc.constantFrom('__proto__', '##[', '\ufffd', '\ufeffa', '\u2028'),
)
/** The zxid of a transaction, which has no negative epoch. */
const zxid = Wire.anyZxid.map(({ epoch, counter }) => Zxids.zxid(epoch & Zxids.MAX_EPOCH, counter))
const acl = fc.record({
  permissions: fc.nat(permission.ALL),
  id: fc.record({ scheme: fc.constantFrom('world', 'ip', 'x509'), id: anyText }),
})

describe('a value as text', () => {
  it('zxid', async () => {
    await roundTrips(zxid, (value) => Zxids.parse(Zxids.show(value)))
    await roundTrips(Wire.anyZxid, (value) => Zxids.parse(Zxids.toHex(value)))
    await roundTrips(zxid, (value) => readZxid(Zxids.show(value)))
  })

  it('file name', async () => {
    await roundTrips(Wire.anyZxid, (value) => filesOf('log', [fileName('log', value)])[0]?.zxid)
    await roundTrips(configuration, (value) => ({
      ...value,
      version: versionOfName(dynamicFileName('zoo.cfg', value)),
    }))
  })

  it('address', async () => {
    await roundTrips(address, (value) => parseHostAndPort(showAddress(value)))
    await roundTrips(address, (value) => parseAddress(showAddress(value)))
  })

  it('connect string and chroot', async () => {
    const chroot = fc.constantFrom('', '/a', '/a/grün')
    await parsesBack(fc.record({ servers: fc.array(address, { minLength: 1 }), chroot }), (value) =>
      parseConnectString(value.servers.map(showAddress).join(',') + value.chroot),
    )
    await roundTrips(fc.tuple(chroot, fc.constantFrom('/', '/a', '/a/grün/b')), ([root, path]) => [
      root,
      fromServer(root, toServer(root, path)),
    ])
  })

  it('ACL', () => parsesBack(acl, (value) => parseAcl(showAcl(value))))

  it('quota', () => {
    const limit = fc.oneof(fc.constant(-1), fc.maxSafeNat())
    const quota = fc.record({ count: limit, bytes: limit, countHardLimit: limit, byteHardLimit: limit })
    return roundTrips(quota, (value) => parseQuota(new TextEncoder().encode(showQuota(value))))
  })

  it('SASL directive', () =>
    parsesBack(Wire.bytes.map(fromBytes), (value) =>
      map((read: ReadonlyMap<string, string>) => read.get('realm'))(
        parseDirectives(renderDirectives({ realm: quote(value), charset: 'utf-8' })),
      ),
    ))
})

describe('a file', () => {
  it('JSON report', () => {
    const texts = fc.array(anyText, { maxLength: 2 })
    const counts = fc.array(fc.tuple(anyText, fc.maxSafeNat()), { maxLength: 1 }).map((entries) => new Map(entries))
    const coverage = fc.record({ grain: texts, counts, notChecked: texts }, { requiredKeys: ['grain', 'counts'] })
    const place = fc.record({
      source: anyText,
      unit: fc.constantFrom('line', 'byte', 'event'),
      position: fc.maxSafeNat(),
    })
    const evidence = fc.array(fc.record({ place, text: anyText, from: Wire.serverId }), { maxLength: 2 })
    const verdict = fc.oneof<fc.Arbitrary<Verdict>[]>(
      fc.record({ kind: fc.constant('Consistent'), coverage }),
      fc.record({ kind: fc.constant('Inconclusive'), reasons: texts, coverage }),
      fc.record({
        kind: fc.constant('Violation'),
        property: anyText,
        clauses: texts,
        what: anyText,
        instead: texts,
        evidence,
      }),
    )
    const results: fc.Arbitrary<readonly CheckResult[]> = fc.array(fc.record({ subject: anyText, verdict }), {
      maxLength: 2,
    })
    return roundTrips(results, (value) => parseReport(renderJson(value)).results)
  })

  it('replay token, between the command line and the explainer', async () => {
    const scenario = seed.map((value) => {
      const options = { seed: value, voters: 3, observers: 1, clients: 2 }
      return { options, commands: drawCommands(options, 'random', 20) }
    })
    await parsesBack(scenario, (value) => unpackInBrowser(packToken(value)), FEW)
    await parsesBack(scenario, async (value) => unpackToken(await packInBrowser(value)), FEW)
  })

  it('moves.json and generated scenario', async () => {
    await parsesBack(
      seed.map((value) => drawSchedule(value, 2000)),
      (value) => readScript(JSON.stringify(value)),
      FEW,
    )
    const sequence = seed.map((value) => new SequenceGenerator(makeRandom(value)).next())
    await parsesBack(sequence, (value) => parseSequence(showSequence(value)), { numRuns: 5 })
  })

  it('dump', async () => {
    const data = fc.oneof(
      Wire.data,
      anyText.map((text) => new TextEncoder().encode(text)),
    )
    const node = fc.record({ path: anyText, data, acl: fc.array(acl, { minLength: 2, maxLength: 3 }) })
    await fc.assert(
      fc.property(node, Wire.stat, (value, stat) => {
        const read = readNodeLine(showNodeLine(value.path, value.data, value.acl, stat))
        expect(read).toMatchObject({ right: value })
      }),
    )
  })

  it('the superblock of a data directory', () => {
    const fields = fc.record({
      ...{ acceptedEpoch: Wire.epoch, currentEpoch: Wire.epoch, committed: zxid, differsAt: zxid },
      identity: fc.tuple(fc.string(), fc.nat()).map(([ensemble, server]) => ({ ensemble, server })),
      configuration: configuration.filter((each) => each.members.length > 0),
      isIdRequired: fc.boolean(),
      standing: fc.constantFrom('Empty', 'Complete', 'Damaged', 'Suspect'),
    })
    const superblock = fields.map((each): Superblock => ({ ...BLANK, ...each }))
    return roundTrips(superblock, (value) => decodeSuperblock(encodeSuperblock(value)))
  })
})
