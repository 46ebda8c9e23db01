/** The benchmark over TLS, short and with real servers: it measures both ways, and says what a server lacks. */
import { readdirSync, readFileSync } from 'node:fs'
import { expect, it } from 'vitest'
import type { Contender } from '../../../../cli/bench/options.js'
import { runTlsBench } from '../../../../cli/bench/tls/run.js'
import { programOf } from '../../../support/zab-process.js'
import { ourServer, shortBench, temporaryData } from '../support.js'

const init = [...programOf('main'), 'init']

it('measures servers that speak TLS with everybody, the same in plaintext, and the way from zab init to a write', async () => {
  const dataDir = temporaryData()
  const speaksTls: boolean[] = []
  const ours = ourServer('zab', (zooCfg) => {
    const text = readFileSync(zooCfg, 'utf8')
    speaksTls.push(['sslQuorum=true', 'ssl.quorum.keyStore.location='].every((line) => text.includes(`\n${line}`)))
  })
  const phases = new Set(['start', 'writes'] as const)
  const report = await runTlsBench({ ...shortBench({ ours, dataDir, phases }), init })
  expect(report.written).toEqual([{ acknowledged: expect.any(Number), zxidGrowth: report.written[0]?.acknowledged }])
  const measured = ['writesPerSecond', 'cpuUsPerWrite', 'leaderCpuUsPerWrite', 'clientCpuUsPerWrite', 'startMs']
  expect(Object.keys(report.inPlaintext.ours)).toEqual(measured)
  expect(Object.keys(report.ours)).toEqual([...measured, 'initMs'])
  expect(report.ours.initMs).toEqual([expect.any(Number)])
  expect(speaksTls).toEqual([true, true, true, false, false, false, true, true, true])
  expect(readdirSync(dataDir)).toEqual([])
})

it('says what one of Apache’s servers needs that runs, and cannot speak TLS', async () => {
  const dataDir = temporaryData()
  const says = 'java.lang.NoClassDefFoundError: io/netty/handler/codec/ByteToMessageDecoder'
  const theirs: Contender = {
    name: 'Apache',
    command: () => [process.execPath, '-e', `console.log("${says}"); process.stdin.resume()`],
  }
  const ours = ourServer('zab', () => undefined)
  await expect(runTlsBench({ ...shortBench({ ours, theirs, dataDir, servers: 1 }), init })).rejects.toThrow(
    /io\/netty\/handler\/codec\/ByteToMessageDecoder.*libnetty-java/,
  )
  expect(readdirSync(dataDir)).toEqual([])
})
