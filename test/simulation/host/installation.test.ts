/** Checks that the fuzzer runs the settings that `zab init` generates and that the docs recommend. */
import { readFileSync } from 'node:fs'
import { expect, it } from 'vitest'
import { HOME, PORTS, zooCfgOf } from '../../../simulation/host/ensemble/installation.js'
import { RECOMMENDED_TIMINGS } from '../../../src/configuration/generated.js'
import { emptyEnsemble, serverIssuedHere } from '../../../src/operator/folders/roster.js'
import { initialSettings, serverValuesOf } from '../../../src/operator/folders/settings.js'
import { secret } from '../../../src/service/secret.js'

/** The lines that each schedule chooses, and the keys of TLS, administration and preallocation. */
const OMITTED =
  /^(?:server\.|ssl|secure|plaintext|X509|admin\.|4lw|metricsProvider\.|preAllocSize|ensembleId|reconfig)|cert/i

it('installs the zoo.cfg of zab init, apart from TLS, administration and preallocation', () => {
  const installed = zooCfgOf({ settings: [] })
  const spec = { id: 1, role: 'participant', host: 'zab1.example', ...PORTS } as const
  const superDigest = secret(installed['DigestAuthenticationProvider.superDigest'] ?? '')
  const settings = initialSettings(superDigest, secret(installed['sessionSecrets'] ?? ''))
  const layout = { out: '/ensemble', isForSystemd: true }
  const values = serverValuesOf(settings, serverIssuedHere(spec, layout), emptyEnsemble(layout))
  const generated = [...new Map([...values, ['dataDir', HOME]])].map((pair) => pair.join('='))
  const lines = Object.entries({ serverId: 1, ...installed }).map((pair) => pair.join('='))
  expect(lines.filter((line) => !OMITTED.test(line))).toEqual(generated.filter((line) => !OMITTED.test(line)))
})

it('draws the timeouts from the table in docs/operate.md', () => {
  const page = readFileSync(new URL('../../../docs/operate.md', import.meta.url), 'utf8')
  const [header = '', , ...rows] = /^\| Environment \| `tickTime`.*(?:\n\|.*)+/m.exec(page)?.[0].split('\n') ?? []
  const keys = header.match(/(?<=`)\w+(?=`)/g) ?? []
  const valuesOf = (row: string) => Object.fromEntries(keys.map((key, at) => [key, Number(row.split('|')[at + 2])]))
  expect(rows.map(valuesOf)).toEqual(RECOMMENDED_TIMINGS)
})
