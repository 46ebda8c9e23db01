/** SASL between real servers, ours and Apache's: who proves who it is belongs to the ensemble, and nobody else does. */
import { appendFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, it } from 'vitest'
import { showSaslError } from '../../src/service/sasl/error.js'
import type { Ensemble } from '../support/ensemble.js'
import { makeEnsemble, temporaryDirectory } from '../support/ensemble.js'
import type { Kind } from '../support/server-process.js'
import { expectToServe } from '../support/trees.js'

const jaasWith = (password: string): string => `
QuorumServer { org.apache.zookeeper.server.auth.DigestLoginModule required user_member="right"; };
QuorumLearner { org.apache.zookeeper.server.auth.DigestLoginModule required username="member" password="${password}"; };
`

/** How far a server has been changed over. */
const STAGES = {
  off: [],
  able: ['enableSasl'],
  proving: ['enableSasl', 'learnerRequireSasl'],
  demanding: ['enableSasl', 'learnerRequireSasl', 'serverRequireSasl'],
} as const satisfies Readonly<Record<string, readonly string[]>>

type Stage = keyof typeof STAGES

interface Choices {
  readonly kinds?: readonly Kind[]
  readonly observers?: number
  /** Of server 3. */
  readonly password?: string
}

/** Apache's servers are told of the JAAS file on the command line of Java only. */
const makeProvingEnsemble = async (stages: readonly Stage[], choices: Choices = {}): Promise<Ensemble> => {
  const directory = temporaryDirectory()
  const jaas = join(directory, 'jaas.conf')
  writeFileSync(jaas, jaasWith('right'))
  writeFileSync(join(directory, 'third.conf'), jaasWith(choices.password ?? 'right'))
  const through = ['env', `JAVA_TOOL_OPTIONS=-Djava.security.auth.login.config=${jaas}`]
  const ensemble = await makeEnsemble({
    kinds: stages.map(() => 'zab'),
    ...choices,
    through,
  })
  for (const [index, stage] of stages.entries()) {
    const file = index === 2 ? join(directory, 'third.conf') : jaas
    const lines = STAGES[stage].map((key) => `quorum.auth.${key}=true\n`)
    if (stage !== 'off') lines.push(`java.security.auth.login.config=${file}\n`)
    appendFileSync(join(ensemble.server(index + 1).directory, 'zoo.cfg'), lines.join(''))
  }
  return ensemble
}

describe('an ensemble whose servers prove to each other who they are', () => {
  it('has one of Apache’s servers in it, which follows, and then leads', async () => {
    const ensemble = await makeProvingEnsemble(['demanding', 'demanding', 'demanding'], {
      kinds: ['zab', 'apache', 'zab'],
    })
    await ensemble.start()
    await ensemble.server(3).hasMode('leader')
    await expectToServe(ensemble, 'following')
    await ensemble.server(3).kill()
    await ensemble.server(2).hasMode('leader')
    await expectToServe(ensemble, 'leading')
  })

  it('keeps out who has another password, or none', async () => {
    const stages = ['demanding', 'demanding', 'demanding', 'off'] as const
    const ensemble = await makeProvingEnsemble(stages, {
      observers: 1,
      password: 'wrong',
    })
    for (const server of ensemble.servers) server.start()
    await Promise.all([ensemble.server(1).serves(), ensemble.server(2).serves()])
    await ensemble.server(2).logged(showSaslError({ kind: 'Denied' }))
    await ensemble.server(4).logged(/\[election-link\.(?:ended|closed)\]/)
    expect(await ensemble.server(3).mode()).toBeUndefined()
    expect(await ensemble.server(4).mode()).toBeUndefined()
  })

  it.each<readonly Stage[]>([
    ['off', 'able', 'off'],
    ['able', 'proving', 'able'],
    ['proving', 'demanding', 'proving'],
  ])('serves while it is changed over one by one: %s, %s, %s', async (...stages) => {
    const ensemble = await makeProvingEnsemble(stages)
    await ensemble.start()
    await expectToServe(ensemble, 'each')
  })
})
